package partitionlog

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A checkpoint of a busy partition costs little more than the sync of one file, because the index files of
// the active segment may be behind: the State says how far they are.
//
//	.log     ~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~|  size
//	.index   |    |    |    |    |                         as the State knows it
//	                             |<- Config.indexLag ->|   at most
//
// The entries that they lack are in memory. They are written when they stand for more than that, or when the
// segment is closed; after a restart the headers of the last batches give them again (span.catchUp). The
// index of aborted transactions lacks nothing.
//
// While a segment has shared ranges, checkpoints leave its index files to the sorter (indexLags), because
// the index of the shared log gives the missing entries without a read of the batches.

// segmentCapture is a segment that may have to be synced, up to its size at that moment.
type segmentCapture struct {
	segment *Segment
	size    SegmentPosition
	inFile  SegmentPosition // end of the last bytes that are in the file
	lazy    bool            // the index files are left to the sorter
	sealed  bool
	loaded  bool
	index   format.Indexes // if loaded, with
	mark    format.IndexMark
	lag     SegmentPosition // see Config.indexLag
}

// synced reports whether all of a closed segment is durable.
func (s *Segment) synced(info *format.SealedInfo) bool {
	return s.logDurable.Load() >= info.Size && s.indexDurable(info.Mark)
}

// flush makes one segment durable up to the captured size, and its index files as far as it pays. If it was
// removed meanwhile, no later checkpoint needs it.
func (c *segmentCapture) flush() error {
	s := c.segment
	if s.gone.Load() {
		return nil
	}
	if c.sealed && s.longer.Load() {
		if err := s.shorten(c.size); err != nil {
			return err
		}
	}
	if c.inFile > s.logDurable.Load() {
		h, err := s.acquire()
		if err != nil && s.gone.Load() {
			return nil
		}
		if err != nil {
			return err
		}
		err = s.sync(h)
		h.Release()
		if err != nil {
			return s.files.fail(err) // lost data is not written again, even if the disk was only full
		}
	}
	s.logDurable.Store(max(c.size, s.logDurable.Load()))
	if !c.loaded {
		return nil
	}
	outdated := s.rewriteIndex.Swap(false)
	if outdated {
		s.setIndexDurable(format.IndexMark{})
	}
	if durable := s.durableIndex(); c.due(durable) {
		if err := c.writeIndex(durable); err != nil {
			return err
		}
		s.setIndexDurable(c.mark)
	} else if outdated && c.lazy { // Files that are written later must not contradict the mark until then.
		err := errors.Join(s.removeIndexFile(format.SuffixIndex), s.removeIndexFile(format.SuffixTime))
		if err != nil {
			return err
		}
	}
	if c.sealed && s.indexDurable(c.mark) {
		s.unpinIndex()
	}
	return nil
}

// due reports whether the index files must be written, given that they hold the entries up to durable.
func (c *segmentCapture) due(durable format.IndexMark) bool {
	if durable.Reaches(c.mark) {
		return false
	}
	return c.mark.AbortedEntries > durable.AbortedEntries ||
		!c.lazy && (c.sealed || c.size-c.index.Offsets.Reach(durable.OffsetEntries) > c.lag)
}

func (c *segmentCapture) writeIndex(durable format.IndexMark) error {
	if err := c.segment.files.ensureDirectory(); err != nil {
		return err
	}
	for i, file := range durable.Files() {
		data := c.index.Contents()[i]
		if len(data) <= file.Size {
			continue
		}
		if err := c.segment.extend(file.Suffix, data, int64(file.Size)); err != nil {
			return err
		}
	}
	return nil
}

// describeIndex says in a state of the active segment what its index files hold.
func (c *segmentCapture) describeIndex(a *format.IndexBuilder) {
	durable := c.segment.durableIndex()
	if !c.loaded || durable.Reaches(a.Current) {
		return
	}
	a.Current = durable
	a.SinceEntry = int(a.Size - c.index.Offsets.Reach(durable.OffsetEntries))
}

// extend writes what an index file does not hold yet.
func (s *Segment) extend(suffix string, data []byte, durable int64) error {
	name := s.name(suffix)
	file, err := s.openIndex(name)
	if err != nil {
		if s.gone.Load() {
			err = nil
		}
		return err
	}
	defer file.Close()
	if durable == 0 && len(data) > 0 {
		s.files.named.Add(1) // an earlier Log may have made the file and ended before it synced the name
	}
	if _, err := file.WriteAt(data[durable:], durable); err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	if size, err := file.Size(); err != nil || size > int64(len(data)) {
		if err == nil {
			err = file.Truncate(int64(len(data)))
		}
		if err != nil {
			return err
		}
	}
	if err := file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", name, err)
	}
	return nil
}

// openIndex opens an index file for writing and makes it if it does not exist, unless the segment was removed
// meanwhile: its files must not come back.
func (s *Segment) openIndex(name string) (vfs.File, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.gone.Load() {
		return nil, ErrOffsetOutOfRange
	}
	file, err := s.files.fs.OpenReadWrite(name)
	if vfs.IsNotExist(err) {
		file, err = s.files.fs.Create(name)
		s.files.named.Add(1)
	}
	return file, err
}
