package metadata

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/vfs"
)

// StoredImage is what the snapshot files of a stopped node hold.
type StoredImage struct {
	Image *image.Image
	Index uint64 // of the last command in it
	// Lost says that the snapshot of the checkpoint has no intact copy.
	Lost bool
	// Damaged has the paths of the checkpoint's files that cannot be used.
	Damaged []string
}

// ReadStoredImage reads the snapshot of a checkpoint, which may be nil. If that is lost, or with newest, it
// takes the newest intact snapshot. It changes no file.
func ReadStoredImage(fs vfs.FS, dir string, state []byte, newest bool) (stored StoredImage, err error) {
	var c checkpoint
	if state != nil {
		if c, err = decodeCheckpoint(state); err != nil {
			return stored, err
		}
	}
	names, err := fs.List(dir)
	if err != nil && !vfs.IsNotExist(err) {
		return stored, err
	}
	if stored.Image, stored.Lost = image.New(), state != nil; stored.Lost && !slices.Contains(names, c.name()) {
		stored.Damaged = []string{path.Join(dir, c.name())}
	}
	for _, name := range names {
		index, ours := indexOf(name)
		named := state != nil && index == c.index
		if !ours || strings.HasSuffix(name, ".tmp") || !named && !stored.Lost && !newest {
			continue
		}
		data, err := vfs.ReadFile(fs, path.Join(dir, name), maxSnapshotBytes)
		if vfs.IsNoSpace(err) || errors.Is(err, os.ErrPermission) {
			return stored, err
		}
		switch restored, err := decodeImage(data); {
		case named && checkpointOf(index, data) != c:
			stored.Damaged = append(stored.Damaged, path.Join(dir, name))
		case err == nil:
			stored.Image, stored.Index, stored.Lost = restored, index, stored.Lost && !named
		case named:
			return stored, err // A newer version has written it.
		}
	}
	return stored, nil
}

// WriteStoredImage writes a snapshot, and returns the state for its checkpoint.
func WriteStoredImage(fs vfs.FS, dir string, index uint64, i *image.Image) ([]byte, error) {
	c, err := snapshots{fs: fs, dir: dir}.write(index, i)
	return c.encode(), err
}
