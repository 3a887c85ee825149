package partitionlog

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// suffixDeleted ends the name of a partition directory that is being removed, as in Kafka.
const suffixDeleted = "-delete"

// TopicIDOf returns the topic id that is written in the partition.metadata of a directory.
func TopicIDOf(fs vfs.FS, dir string) ([16]byte, error) {
	text, err := vfs.ReadFile(fs, path.Join(dir, format.NameMetadata), maxMetadataBytes)
	if err != nil {
		return [16]byte{}, err
	}
	return format.ParseMetadata(text)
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
	mark := strayMark(dir, topicID)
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
	return format.SiblingDir(dir, fmt.Sprintf(".%08x%s", mark, suffixDeleted))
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
	return strings.TrimSuffix(strings.TrimSuffix(name, format.FutureSuffixes[0]), format.FutureSuffixes[1])
}

// removeDirectory removes our files and then the directory, if nothing else is in it.
func removeDirectory(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	if err != nil {
		return err
	}
	foreign := false
	for _, name := range names {
		if !format.IsOurs(name) {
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
