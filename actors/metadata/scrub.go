package metadata

import (
	"cmp"
	"path"

	"github.com/chronik-go/chronik/storage/scrubio"
)

// VerifySnapshot returns an error unless both copies of the snapshot that a checkpoint names are intact. The
// next checkpoint replaces a damaged one.
func VerifySnapshot(disk *scrubio.Disk, dir string, state []byte) error {
	c, err := decodeCheckpoint(state)
	if err != nil {
		return err
	}
	name := path.Join(dir, c.name())
	return cmp.Or(verifyCopy(disk, name, c), verifyCopy(disk, name+copySuffix, c))
}

func verifyCopy(disk *scrubio.Disk, name string, c checkpoint) error {
	damage := disk.Verify(name, func(data []byte) bool { return checkpointOf(c.index, data) == c })
	if damage == nil {
		return nil
	}
	if file, err := disk.Open(name); err == nil {
		file.Evict()     // A checkpoint would keep a file whose cached pages are intact.
		_ = file.Close() // It was not written.
	}
	return damage
}
