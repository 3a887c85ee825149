package damage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"path"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Survey returns the paths of all files of a data directory by their kind. A kind is a path without its
// numbers and its partition, such as "topics:N.snapshot", so a new kind of file needs no change here. Files
// whose role depends on more than their name are told further apart:
//
//	wal:N.wal@newest, @needed, @kept         only a kept file has an index
//	topics:N.index@active, @closed           the same for the other indexes of a segment
//	topics:N.log@active@TOPIC, @closed@TOPIC
func Survey(disk *vfs.Mem, data string) map[string][]string {
	files, kinds := Files(disk, data), map[string][]string{}
	for _, name := range files {
		parts, topic := strings.Split(strings.TrimPrefix(name, data+"/"), "/"), ""
		if parts[0] == "events" { // Nothing depends on these files, and package eventlog tests their damage.
			continue
		}
		if len(parts) > 2 && parts[0] == "topics" {
			topic, _, _ = strings.Cut(parts[1], "-")
			parts = slices.Delete(parts, 1, 2)
		}
		kind := numbers.ReplaceAllString(strings.Join(parts, ":"), "N") + roleOf(name, topic, files)
		kinds[kind] = append(kinds[kind], name)
	}
	return kinds
}

var numbers = regexp.MustCompile(`\b[0-9a-f]{8,}\b|\d+`)

func roleOf(name, topic string, files []string) (role string) {
	extension := path.Ext(name)
	stem := strings.TrimSuffix(name, extension)
	isLast := func(extension string) bool {
		return !slices.ContainsFunc(files, func(other string) bool {
			return other > stem+extension && path.Ext(other) == extension && path.Dir(other) == path.Dir(name)
		})
	}
	switch {
	case extension == ".wal" && isLast(".wal"):
		return "@newest"
	case extension == ".wal" && slices.Contains(files, stem+".index"):
		return "@kept"
	case extension == ".wal":
		return "@needed"
	case topic == "" || extension != ".log" && !strings.HasSuffix(extension, "index"):
		return ""
	}
	if role = "@closed"; isLast(".log") {
		role = "@active"
	}
	if extension == ".log" {
		role += "@" + topic
	}
	return role
}

// Files returns the paths of all files below a directory.
func Files(disk *vfs.Mem, dir string) (files []string) {
	names, err := disk.List(dir)
	if errors.Is(err, syscall.ENOTDIR) {
		return []string{dir}
	}
	must(err)
	for _, name := range names {
		files = append(files, Files(disk, path.Join(dir, name))...)
	}
	return files
}

// headBytes covers the header of a WAL file, of a frame and of a batch.
const headBytes = 64

// Position returns a random position in a file, either in its head or at any byte that is in use.
func Position(name string, content []byte, head bool, random *rand.Rand) int64 {
	if len(content) == 0 {
		return 0
	}
	isWAL, end := path.Ext(name) == ".wal", len(content)
	if head && (!isWAL || random.IntN(2) == 0) {
		return int64(random.IntN(min(end, headBytes)))
	}
	if isWAL {
		end = endOfFrames(content, head)
	}
	// Holes and padding are zero. So is all of a spare file that has never been used.
	position := random.IntN(end)
	for tries := 0; content[position] == 0 && tries < 1<<16; tries++ {
		position = random.IntN(end)
	}
	return int64(position)
}

// endOfFrames returns where the frames of a WAL file end, or its first one. Bytes of an earlier use may
// follow. Package wal describes the format.
func endOfFrames(content []byte, onlyFirst bool) (end int) {
	incarnation := content[24:32]
	for end = sectorBytes; end+headBytes <= len(content) && bytes.Equal(content[end+8:end+16], incarnation); {
		size := headBytes + int(binary.LittleEndian.Uint64(content[end+32:]))
		if end += (size + sectorBytes - 1) / sectorBytes * sectorBytes; onlyFirst {
			break
		}
	}
	return min(end, len(content))
}
