package partitionlog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
)

// suffixDeleted ends the name of a partition directory that is being removed, as in Kafka.
const suffixDeleted = "-delete"

// TopicIDOf returns the topic id that is written in the partition.metadata of a directory.
func TopicIDOf(fs vfs.FS, dir string) ([16]byte, error) {
	text, err := vfs.ReadFile(fs, path.Join(dir, nameMetadata), maxMetadataBytes)
	if err != nil {
		return [16]byte{}, err
	}
	return parseMetadata(text)
}

// Remove removes the directory of a partition, which must not be open. The directory is renamed first, so
// that a partition that is created again never finds half of its predecessor; RemoveDeleted finishes an
// interrupted removal. A directory that contains foreign files stays, under its new name. It is no error if
// the directory does not exist.
//
// The new name is durable before the first file is removed. Otherwise, after a crash in between, the old name
// would have the remaining files without the one that names their topic, and the next topic of that name
// could not tell them from its own.
func Remove(fs vfs.FS, dir string, topicID [16]byte) error {
	if err := removeFutures(fs, dir); err != nil {
		return err
	}
	return removeLog(fs, dir, topicID)
}

// removeLog removes the directory itself.
func removeLog(fs vfs.FS, dir string, topicID [16]byte) error {
	mark := crc32.Checksum(append([]byte(path.Base(dir)), topicID[:]...), castagnoli)
	to := deletedName(dir, mark)
	err := fs.Rename(dir, to)
	for ; vfs.IsExist(err); err = fs.Rename(dir, to) { // what an earlier removal had to leave
		mark++
		to = deletedName(dir, mark)
	}
	if vfs.IsNotExist(err) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := fs.SyncDir(path.Dir(dir)); err != nil {
		return err
	}
	return removeIfPresent(fs, to)
}

func deletedName(dir string, mark uint32) string {
	return siblingDir(dir, fmt.Sprintf(".%08x%s", mark, suffixDeleted))
}

// maxName is how long the name of a file may be, in bytes, on all file systems that matter. That of a
// partition's directory may take all of it, so topics have 249 characters at most.
const maxName = 255

// siblingDir returns dir with suffix appended. A name that would get too long is shortened, with a checksum
// in place of the rest.
func siblingDir(dir, suffix string) string {
	parent, name := path.Split(dir)
	if len(name)+len(suffix) <= maxName {
		return dir + suffix
	}
	sum := fmt.Sprintf(".%08x", crc32.Checksum([]byte(name), castagnoli))
	return parent + name[:maxName-len(suffix)-len(sum)] + sum + suffix
}

// RemoveDeleted removes the remains of deleted partitions under the directory that holds the partitions. It
// may run beside Remove, and goes on after an error.
func RemoveDeleted(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasSuffix(name, suffixDeleted) {
			continue
		}
		if info, err := fs.Stat(path.Join(dir, name)); err != nil || !info.IsDir {
			continue
		}
		failed := fs.SyncDir(dir) // See Remove.
		if failed == nil {
			failed = removeIfPresent(fs, path.Join(dir, name))
		}
		err = errors.Join(err, failed)
	}
	return err
}

// WithoutFutureSuffix returns the name of a partition's directory for that of its future log.
func WithoutFutureSuffix(name string) string {
	return strings.TrimSuffix(strings.TrimSuffix(name, futureSuffixes[0]), futureSuffixes[1])
}

// removeDirectory removes our files and then the directory, if nothing else is in it.
func removeDirectory(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	foreign := false
	for _, name := range names {
		if !isOurs(name) {
			foreign = true
			continue
		}
		if err := fs.Remove(path.Join(dir, name)); err != nil && !vfs.IsNotExist(err) {
			return err
		}
	}
	if foreign {
		return nil
	}
	return fs.Remove(dir)
}

func isOurs(name string) bool {
	if name == nameEpochs || name == nameMetadata || name == nameManifest || name == nameProgress ||
		name == namePurged || name == nameGivenUp || isTemporary(name) {
		return true
	}
	_, _, ok := parseName(name)
	return ok
}
