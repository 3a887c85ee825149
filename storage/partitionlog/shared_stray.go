package partitionlog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// StrayCopy saves the records of an unknown partition that are only in the WAL, so that its Raft group can be
// removed. It fills the holes of the segment files in the directory that SetAside has renamed, or in a new
// one. The batches after the checkpoint, committed or not, form a segment of their own.
//
// It does not open the log, which would truncate files, and overwrites nothing but zeros. So it can be
// repeated after a crash, and cannot harm a directory that was set aside earlier.
type StrayCopy struct {
	// Dir is the directory that has the records. It is empty until there are any.
	Dir string

	fs       vfs.FS
	store    *sharedlog.Store
	original string       // the directory before SetAside
	state    format.State // its ranges shrink as they are copied
	batches  []batch.Batch
	base     protocol.Offset // of the segment for batches
	size     SegmentPosition // of that segment
}

// strayStepBytes is about how much one step copies.
const strayStepBytes = 4 << 20

// ErrNotSetAside says that the directory of the partition still has its name. The step can be tried again.
var ErrNotSetAside = errors.New("the directory of the partition is not renamed yet")

// NewStrayCopy prepares the copy for a Raft group with a checkpoint, which may be nil, and later batches.
// parent holds the directories of all partitions. If the checkpoint does not name the partition, the
// directory is named after the group.
func (s *Shared) NewStrayCopy(
	fs vfs.FS, parent string, group wal.GroupID, checkpoint State, batches []batch.Batch,
) *StrayCopy {
	c := &StrayCopy{fs: fs, store: s.store}
	c.state, _ = format.DecodeState(checkpoint) // Bytes that are no State refer to no batches.
	c.original = path.Join(parent, cmp.Or(c.state.Shared.Name, fmt.Sprintf("raft-group-%d", group)))
	for len(batches) > 0 && batches[0].LastOffset() < c.state.End { // A snapshot has brought these.
		batches = batches[1:]
	}
	if c.batches = batches; len(batches) > 0 {
		c.base = batches[0].BaseOffset()
	}
	return c
}

// Done reports whether all records are durable in Dir.
func (c *StrayCopy) Done() bool { return len(c.state.Shared.Ranges) == 0 && len(c.batches) == 0 }

// Step verifies, copies and syncs the next batches. After an error other than ErrNotSetAside the copy is
// over.
func (c *StrayCopy) Step() error {
	if c.Dir == "" {
		if err := c.findDirectory(); err != nil {
			return err
		}
	}
	if len(c.state.Shared.Ranges) > 0 {
		return c.copyRange()
	}
	var data []byte
	for ; len(c.batches) > 0 && len(data) < strayStepBytes; c.batches = c.batches[1:] {
		data = append(data, c.batches[0]...)
	}
	c.size += int64(len(data))
	return c.fill(c.base, c.size-int64(len(data)), data)
}

// findDirectory sets Dir to the last name that SetAside has used for the partition, or creates the first.
func (c *StrayCopy) findDirectory() error {
	topicID := c.state.Shared.TopicID
	if id, err := TopicIDOf(c.fs, c.original); err == nil && id == topicID {
		return ErrNotSetAside
	}
	mark := strayMark(c.original, topicID)
	for ; ; mark++ {
		if _, err := c.fs.Stat(strayName(c.original, mark+1)); err != nil {
			break
		}
	}
	c.Dir = strayName(c.original, mark)
	if err := c.fs.MkdirAll(c.Dir); err != nil {
		return err
	}
	if _, err := TopicIDOf(c.fs, c.Dir); err != nil && topicID != [16]byte{} {
		name := path.Join(c.Dir, format.NameMetadata)
		if err := vfs.WriteFileSync(c.fs, name, format.EncodeMetadata(topicID)); err != nil {
			return err
		}
	}
	return c.fs.SyncDir(path.Dir(c.Dir))
}

// copyRange copies batches from the beginning of the first shared range.
func (c *StrayCopy) copyRange() error {
	shared := &c.state.Shared
	r, segment := &shared.Ranges[0], c.state.Active.Base
	for _, closed := range shared.Closed {
		if closed.Base <= r.Base && r.Base < closed.End {
			segment = closed.Base
		}
	}
	first, err := c.store.Find(r.Group, r.Base)
	if err != nil {
		return fmt.Errorf("find offset %d: %w", r.Base, err)
	}
	pieces := c.store.NewPieces()
	defer pieces.Close()
	limit := first.At + min(strayStepBytes, r.To-r.From)
	err = c.store.Each(r.Group, first.At, limit, func(b sharedlog.Batch) error {
		if b.Next > c.state.Start && b.Epoch != c.state.Epochs.At(b.Next-1) {
			return fmt.Errorf("the file with the committed batch at offset %d is missing", b.Base)
		}
		err := pieces.Add(r.Group, b.At, b.At+int64(b.Size))
		if err == nil {
			r.Base = b.Next
		}
		return err
	})
	if err != nil && !errors.Is(err, sharedlog.ErrManyPieces) {
		return err
	}
	data, position := make([]byte, pieces.Len()), r.From
	if _, err := pieces.ReadAt(data, 0); err != nil {
		return err
	}
	if r.From += pieces.Len(); r.From >= r.To {
		shared.Ranges = shared.Ranges[1:]
	}
	return c.fill(segment, position, data)
}

// fill writes data to a hole of a segment file, durably.
func (c *StrayCopy) fill(segment protocol.Offset, position SegmentPosition, data []byte) error {
	name := format.LogPath(c.Dir, segment)
	file, err := c.fs.OpenReadWrite(name)
	if vfs.IsNotExist(err) {
		file, err = c.fs.Create(name)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	present := make([]byte, len(data))
	n, err := file.ReadAt(present, position)
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", name, err)
	}
	for i, b := range present[:n] {
		if b != 0 && b != data[i] {
			return fmt.Errorf("%s has other data at position %d; move its directory away", name, position+int64(i))
		}
	}
	if _, err = file.WriteAt(data, position); err == nil {
		err = file.Sync()
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return c.fs.SyncDir(c.Dir)
}
