package partitionlog

import (
	"fmt"
	"hash/crc32"
	"path"
	"strings"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// suffixStray ends the name of the directory of an unknown partition, as in Kafka.
const suffixStray = "-stray"

// SetAside renames the directory of a partition that is not open to <dir>.<id>-stray, and returns the new
// name. An unknown log may mean that the node has lost its metadata, so nothing is deleted. A future log of
// the partition is renamed too.
func SetAside(fs vfs.FS, dir string, topicID [16]byte) (string, error) {
	mark := strayMark(dir, topicID)
	for _, name := range format.FutureSuffixes {
		if _, err := setAside(fs, format.SiblingDir(dir, name), mark); err != nil && !vfs.IsNotExist(err) {
			return "", err
		}
	}
	to, err := setAside(fs, dir, mark)
	if err != nil {
		return "", err
	}
	return to, fs.SyncDir(path.Dir(dir))
}

func setAside(fs vfs.FS, dir string, mark uint32) (string, error) {
	for ; ; mark++ {
		to := strayName(dir, mark)
		if _, err := fs.Stat(to); err == nil {
			continue // from an earlier time
		}
		return to, fs.Rename(dir, to)
	}
}

// strayMark returns the number in the first name that SetAside, or Remove, tries.
func strayMark(dir string, topicID [16]byte) uint32 {
	return crc32.Checksum(append([]byte(path.Base(dir)), topicID[:]...), format.Castagnoli)
}

func strayName(dir string, mark uint32) string {
	return format.SiblingDir(dir, fmt.Sprintf(".%08x%s", mark, suffixStray))
}

// Strays returns how many directories were set aside under the one that holds the partitions.
func Strays(fs vfs.FS, dir string) (int, error) {
	names, err := fs.List(dir)
	if err != nil {
		return 0, err
	}
	count := 0
	for _, name := range names {
		if strings.HasSuffix(name, suffixStray) {
			count++
		}
	}
	return count, nil
}

// Exists reports whether there is a log at dir, or a future log that is about to replace it.
func Exists(fs vfs.FS, dir string) (bool, error) {
	for _, name := range []string{dir, format.FutureID(1).Dir(dir), format.FutureID(2).Dir(dir)} {
		if _, err := fs.Stat(name); err == nil {
			return true, nil
		} else if !vfs.IsNotExist(err) {
			return false, err
		}
	}
	return false, nil
}

// ForeignError says that the directory of a partition contains other data than the write-ahead log knows.
type ForeignError struct{ Reason string }

// Error implements error.
func (e *ForeignError) Error() string { return e.Reason }

func foreign(format string, values ...any) error {
	return &ForeignError{Reason: fmt.Sprintf(format, values...)}
}
