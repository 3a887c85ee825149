package partitionlog

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// activeSegment is what the owner knows of the last segment, and writes to its file.
//
// Invariant: the sums of the IndexBuilder describe all batches of the segment. Its entries are in memory only
// while loaded is set, and no batch is added without them.
type activeSegment struct {
	format.IndexBuilder
	loaded  bool
	tail    tail
	buffers [][]byte        // the batches for the next write
	begun   SegmentPosition // up to which write-back has been started
}

// begin turns to an empty segment.
func (a *activeSegment) begin(base protocol.Offset) {
	a.IndexBuilder, a.loaded, a.tail = format.NewIndexBuilder(base), true, nil
}

// indexIsBehind reports whether the index files may lack entries that are not in memory either.
func (a *activeSegment) indexIsBehind(interval int) bool {
	return !a.loaded && a.SinceEntry > interval
}

// load reads the index entries into memory. If damage hides some, the segment stays unloaded, and the next
// batch begins another one.
func (a *activeSegment) load(sp span, interval int) error {
	if a.Current != (format.IndexMark{}) || a.indexIsBehind(interval) {
		x, err := sp.load(a.Current)
		if _, partial := errors.AsType[*partialIndexError](err); partial {
			return nil
		}
		if err != nil {
			return err
		}
		// Clipped slices make the first append copy: the loaded index is shared with readers.
		a.Offsets, a.Times, a.Aborted = slices.Clip(x.Offsets), slices.Clip(x.Times), slices.Clip(x.Aborted)
		if x.sinceEntry >= 0 {
			a.Current, a.SinceEntry = x.Mark(), x.sinceEntry
		}
		sp.dropIndex()
	}
	a.loaded = true
	return nil
}

// write writes the buffers to the file of the segment and empties them.
func (a *activeSegment) write(s *Segment, at SegmentPosition) error {
	if len(a.buffers) == 0 {
		return nil
	}
	h, err := s.acquireForAppend()
	if err == nil {
		err = s.write(h, func() error {
			n, err := h.File.WritevAt(a.buffers, at)
			if err != nil {
				return err
			}
			return a.writeBack(h, at, at+SegmentPosition(n))
		})
		h.Release()
	}
	clear(a.buffers)
	a.buffers = a.buffers[:0]
	if err != nil {
		return fmt.Errorf("append to %s at %d: %w", s.Name(), at, err)
	}
	return nil
}

// writeBackBytes is how much of a segment may be dirty in the page cache before write-back is started. So
// little does not delay an fsync of the WAL. If everything were left to the next flush,
// that fsync would occupy the disk for a second. Partitions that write less than this between
// two checkpoints cause no extra writes.
const writeBackBytes = 1 << 20

// writeBack starts asynchronous write-back once writeBackBytes have accumulated.
func (a *activeSegment) writeBack(h *filecache.Handle, from, to SegmentPosition) error {
	if a.begun > from { // another segment, or the log started over
		a.begun = from
	}
	if to-a.begun < writeBackBytes {
		return nil
	}
	begun := a.begun
	a.begun = to
	return h.File.WriteBack(begun, to-begun)
}
