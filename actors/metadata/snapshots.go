package metadata

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"strconv"
	"strings"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	checkpointVersion = 1
	checkpointSize    = 1 + 8 + 8 + 4

	snapshotSuffix = ".snapshot"
	copySuffix     = ".copy" // follows snapshotSuffix in the name of the second copy
	snapshotDigits = 20

	// maxSnapshotBytes limits the size of a snapshot that is read into memory: a million partitions take
	// about 30 MB.
	maxSnapshotBytes = 1 << 30
)

var errCheckpoint = errors.New("malformed checkpoint of the metadata")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checkpoint has the name of a snapshot file and the state that it contains.
type checkpoint struct {
	index uint64 // of the last command in it
	size  uint64
	crc   uint32
}

// checkpointOf returns the checkpoint that names the content of a snapshot file.
func checkpointOf(index uint64, data []byte) checkpoint {
	return checkpoint{index: index, size: uint64(len(data)), crc: crc32.Checksum(data, castagnoli)}
}

func (c checkpoint) encode() []byte {
	data := make([]byte, 0, checkpointSize)
	data = append(data, checkpointVersion)
	data = binary.BigEndian.AppendUint64(data, c.index)
	data = binary.BigEndian.AppendUint64(data, c.size)
	return binary.BigEndian.AppendUint32(data, c.crc)
}

func decodeCheckpoint(data []byte) (checkpoint, error) {
	if len(data) != checkpointSize || data[0] != checkpointVersion {
		return checkpoint{}, fmt.Errorf("%w: % x: written by a newer version?",
			errCheckpoint, data[:min(len(data), 32)])
	}
	return checkpoint{
		index: binary.BigEndian.Uint64(data[1:]),
		size:  binary.BigEndian.Uint64(data[9:]),
		crc:   binary.BigEndian.Uint32(data[17:]),
	}, nil
}

func (c checkpoint) name() string {
	return fmt.Sprintf("%0*d%s", snapshotDigits, c.index, snapshotSuffix)
}

// indexOf returns the index in the name of a snapshot file, or of one that was being written.
func indexOf(name string) (uint64, bool) {
	name = strings.TrimSuffix(strings.TrimSuffix(name, ".tmp"), copySuffix)
	digits, found := strings.CutSuffix(name, snapshotSuffix)
	if !found || len(digits) != snapshotDigits {
		return 0, false
	}
	index, err := strconv.ParseUint(digits, 10, 64)
	return index, err == nil
}

// snapshots keeps the snapshot files of one directory.
type snapshots struct {
	fs  vfs.FS
	dir string
}

// write stores an image durably and returns its checkpoint. A crash leaves either the file or none.
func (s snapshots) write(index uint64, i *image.Image) (checkpoint, error) {
	data, err := metadatapb.EncodeSnapshot(i.Snapshot())
	if err != nil {
		return checkpoint{}, err
	}
	c := checkpointOf(index, data)
	if err := vfs.MkdirSync(s.fs, s.dir); err != nil {
		return checkpoint{}, fmt.Errorf("write metadata snapshot: %w", err)
	}
	old, err := vfs.ReadFile(s.fs, path.Join(s.dir, c.name()), maxSnapshotBytes)
	if vfs.IsNoSpace(err) { // after any other error there is no file, or an unusable one
		return checkpoint{}, fmt.Errorf("write metadata snapshot: %w", err)
	}
	if err == nil && sameImage(old, data) {
		c, data = checkpointOf(index, old), old
		err = s.fs.SyncDir(s.dir) // its writer may have ended before that
	} else {
		err = vfs.WriteFileSync(s.fs, path.Join(s.dir, c.name()), data)
	}
	if err != nil {
		return checkpoint{}, fmt.Errorf("write metadata snapshot: %w", err)
	}
	// On a full disk the checkpoint, which frees space, goes without the second copy.
	if err := s.restore(c, c.name()+copySuffix, data); err != nil && !vfs.IsNoSpace(err) {
		return checkpoint{}, fmt.Errorf("write metadata snapshot: %w", err)
	}
	return c, nil
}

// restore writes one copy of a snapshot, unless that is intact.
func (s snapshots) restore(c checkpoint, name string, data []byte) error {
	if _, err := s.readCopy(c, name); err == nil {
		return nil
	}
	return vfs.WriteFileSync(s.fs, path.Join(s.dir, name), data)
}

// readCopy returns the content of one copy of a snapshot.
func (s snapshots) readCopy(c checkpoint, name string) ([]byte, error) {
	name = path.Join(s.dir, name)
	data, err := vfs.ReadFile(s.fs, name, maxSnapshotBytes)
	if err == nil && checkpointOf(c.index, data) != c {
		err = fmt.Errorf("%w: %s is not the file that the checkpoint names", metadatapb.ErrCorrupt, name)
	}
	return data, err
}

// sameImage reports whether an existing snapshot file holds the image in data, in which case the file is
// kept. The checkpoint in the WAL may refer to that file by its checksum. Another version of this program
// may encode the same image differently, and a crash right after overwriting the file would leave the
// checkpoint without a matching file.
func sameImage(old, data []byte) bool {
	restored, err := decodeImage(old)
	if err != nil {
		return false
	}
	again, err := metadatapb.EncodeSnapshot(restored.Snapshot())
	return err == nil && bytes.Equal(again, data)
}

// read loads the image that a checkpoint names from either copy, and restores the other one.
func (s snapshots) read(c checkpoint, log *zerolog.Logger) (*image.Image, error) {
	name, other := c.name(), c.name()+copySuffix
	data, damage := s.readCopy(c, name)
	if damage != nil {
		var err error
		name, other = other, name
		if data, err = s.readCopy(c, name); err != nil {
			return nil, fmt.Errorf("read metadata snapshot: %w", damage)
		}
		log.Warn().Err(damage).Msg("restoring the metadata snapshot from its second copy")
	}
	if err := s.restore(c, other, data); err != nil && !vfs.IsNoSpace(err) {
		log.Warn().Err(err).Msg("cannot keep two copies of the metadata snapshot")
	}
	restored, err := decodeImage(data)
	if err != nil {
		return nil, fmt.Errorf("read metadata snapshot %s: %w", name, err)
	}
	return restored, nil
}

// removeBefore removes the snapshots older than the one a restart begins with, and what an interrupted
// write of one left behind. Files with other names are not ours to remove.
func (s snapshots) removeBefore(c checkpoint) error {
	names, err := s.fs.List(s.dir)
	if err != nil {
		return fmt.Errorf("remove old metadata snapshots: %w", err)
	}
	for _, name := range names {
		if index, ours := indexOf(name); ours && index < c.index {
			if err := s.fs.Remove(path.Join(s.dir, name)); err != nil && !vfs.IsNotExist(err) {
				return fmt.Errorf("remove old metadata snapshot: %w", err)
			}
		}
	}
	return nil
}
