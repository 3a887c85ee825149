package datadir

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"math/bits"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/textfile"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// checksumPrefix begins the first line of a text file, which a cut leaves in place. The line is a comment,
	// so an older release ignores it, and drops it when it changes the file.
	checksumPrefix = "# crc32c "
	// copySuffix ends the name of the second copy of a file, which is read if the first one is damaged.
	copySuffix = ".copy"
	// textLimit is the size in bytes beyond which a text file is not ours.
	textLimit = 32 << 20
)

var errChecksum = errors.New("its checksum is wrong")

// Damage names a small file of the directory that is changed, unreadable or missing.
type Damage struct{ File, Reason string }

// Damage returns the files that were found damaged when the directory was opened. A start restores them.
func (d *Dir) Damage() []Damage { return d.folder.damage }

func (f *folder) noteDamage(name string, reason error) {
	f.damage = append(f.damage, Damage{f.join(name), reason.Error()})
}

// checksumOf covers only keys and values, so that an editor may change line ends, blanks and comments.
func checksumOf(values map[string]string) string {
	sum := crc32.New(castagnoli)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(sum, "%s=%s\n", key, values[key])
	}
	return fmt.Sprintf("%08x", sum.Sum32())
}

// writeProperties durably replaces a text file, and puts its checksum in front.
func (f *folder) writeProperties(name string, text []byte) error {
	text, err := withChecksum(text)
	if err != nil {
		return err
	}
	return vfs.WriteFileSync(f.fsys, f.join(name), text)
}

func withChecksum(text []byte) ([]byte, error) {
	values, err := parseProperties(string(text))
	return fmt.Appendf(nil, "%s%s\n%s", checksumPrefix, checksumOf(values), text), err
}

// readProperties reads a text file, and compares its checksum if it has one. With errChecksum it still
// returns the values.
func readProperties(fsys vfs.FS, name string) (map[string]string, error) {
	data, err := vfs.ReadFile(fsys, name, textLimit)
	if err != nil {
		return nil, err
	}
	text := textfile.TrimMark(string(data))
	values, err := parseProperties(text)
	if err != nil {
		return nil, err
	}
	if len(values) == 0 || strings.ContainsRune(text, 0) {
		return nil, errors.New("its content is missing")
	}
	_, rest, checked := strings.Cut(text, checksumPrefix)
	if sum, _, _ := strings.Cut(rest, "\n"); checked && strings.TrimSpace(sum) != checksumOf(values) {
		return values, errChecksum
	}
	return values, nil
}

// Property returns a value of the identity of a data directory without locking it, or "".
func Property(fsys vfs.FS, dir, key string) string {
	for _, name := range []string{metaName, metaName + copySuffix} {
		if values, err := readProperties(fsys, path.Join(dir, name)); err == nil {
			return values[key]
		}
	}
	return ""
}

// readTwice reads a file and its copy. It returns the values and the name of the first intact one, and notes
// whether the two have to be written again.
func (f *folder) readTwice(name string) (values map[string]string, from string, err error) {
	values, err = f.read(name)
	second, secondErr := f.read(name + copySuffix)
	switch {
	case err == nil:
		if secondErr != nil && !vfs.IsNotExist(secondErr) {
			f.noteDamage(name+copySuffix, secondErr)
		}
		first := maps.Clone(values)
		delete(first, keyBirth)
		delete(second, keyBirth)
		f.outdated[name] = secondErr != nil || !maps.Equal(first, second) || f.lacksChecksum(name)
	case secondErr == nil && !isOwnFault(err) && !claimsNewerVersion(values):
		f.noteDamage(name, err)
		f.outdated[name] = true
		return second, name + copySuffix, nil
	}
	return values, name, err
}

// lacksChecksum reports whether an older release was the last to write a file.
func (f *folder) lacksChecksum(name string) bool {
	data, _ := vfs.ReadFile(f.fsys, f.join(name), textLimit) // An unreadable file is written again too.
	return !strings.Contains(string(data), checksumPrefix)
}

// isOwnFault reports whether a read has failed because of the process, and not of the file.
func isOwnFault(err error) bool { return vfs.IsNoDescriptor(err) || errors.Is(err, fs.ErrPermission) }

// unlessNoSpace drops the error of a full disk.
func unlessNoSpace(err error) error {
	if vfs.IsNoSpace(err) {
		return nil
	}
	return err
}

// claimsNewerVersion reports whether a file has a version that no flipped bit makes of ours. Such a version
// may compute the checksum differently.
func claimsNewerVersion(values map[string]string) bool {
	version, err := strconv.Atoi(values[keyVersion])
	for ours := 1; ours <= metaVersion; ours++ {
		if version <= 9 && bits.OnesCount(uint(version^ours)) <= 1 {
			return false
		}
	}
	return err == nil && version > metaVersion
}

// restore writes the files again of which a copy is damaged or out of date. On a full disk the next start
// tries again.
func (d *Dir) restore() (err error) {
	if d.folder.outdated[metaName] {
		err = d.folder.writeMeta(d.meta)
	}
	if stored, unreadable := d.Addresses(); err == nil && unreadable == nil && d.folder.outdated[addressesName] {
		err = d.SetAddresses(stored)
	}
	if err == nil {
		err = d.restoreShards()
	}
	return unlessNoSpace(err)
}
