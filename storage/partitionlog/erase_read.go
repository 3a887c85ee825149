package partitionlog

import (
	"bytes"
	"sync"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// readers counts the regions of a partition directory by their first offset, so that erasure changes no byte
// of one. A reader enters before it looks for an erasure, and an erasure is published before it looks for
// readers. All Logs on the directory share the value. It is nil for the parts of remote segments.
type readers struct {
	mu   sync.Mutex
	held map[protocol.Offset]int
	// The Log with the number eraser has a hole below an offset, of which earlier Logs know nothing.
	eraser uint64
	below  protocol.Offset
}

// add changes the number of references to the bytes from an offset on.
func (r *readers) add(from protocol.Offset, references int) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held == nil {
		r.held = map[protocol.Offset]int{}
	}
	if r.held[from] += references; r.held[from] == 0 {
		delete(r.held, from)
	}
}

// excludes reports whether a later Log than that of f erases an offset.
func (r *readers) excludes(f *files, from protocol.Offset) bool {
	if r == nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return f.opened < r.eraser && from < r.below
}

// exclude refuses the offsets below a limit to earlier Logs, and reports whether nobody holds any of them.
func (r *readers) exclude(f *files, below protocol.Offset) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.eraser, r.below = f.opened, max(r.below, below)
	for from := range r.held {
		if from < below {
			return false
		}
	}
	return true
}

// read is Read up to an offset that may lie below the end of the view.
func (v *View) read(q query) (region Region, err error) {
	from := q.from
	if from < v.start {
		return Region{}, ErrOffsetOutOfRange
	}
	sp := v.span(v.find(from))
	held := sp.files.readers
	held.add(from, 1)
	defer func() {
		if region.readers == nil {
			held.add(from, -1)
		}
	}()
	for !held.excludes(sp.files, from) {
		hole := sp.erased.Load()
		if hole != nil && from < hole.Stored().End.Offset {
			var rest batch.Batch
			if hole, rest, err = sp.loadErased(); err != nil {
				return Region{}, err
			}
			if from < hole.Start {
				return Region{}, ErrOffsetOutOfRange
			}
			if from < hole.End.Offset {
				return sp.cutRegion(hole, rest, q), nil
			}
		}
		region, err = sp.read(q)
		if sp.erased.Load() != hole { // Verification may have skipped the new hole.
			region.Release()
			continue
		}
		if region.Length > 0 {
			region.readers, region.from = held, from
		}
		return region, err
	}
	return Region{}, errReplaced
}

// cutRegion returns the rest of the cut batch, placed so that it ends with the hole.
func (sp *span) cutRegion(hole *format.Erasure, rest batch.Batch, q query) Region {
	if len(rest) > q.maxBytes && !q.atLeastOne {
		return Region{}
	}
	region := Region{Segment: sp.Segment, Position: hole.End.Position - hole.RestBytes, Length: hole.RestBytes}
	region.relative = int32(rest.BaseOffset() - sp.base)
	if q.to > hole.End.Offset {
		region.Omitted = max(0, min(int64(q.maxBytes-len(rest)), sp.size-hole.End.Position))
	}
	region.handle = new(filecache.Handle).Init(&cutFile{rest: rest, position: region.Position})
	return region
}

// cutFile has the rest of a cut batch in memory. It implements only ReadAt, Fd and Close.
type cutFile struct {
	vfs.File
	rest     batch.Batch
	position SegmentPosition
}

// ReadAt implements vfs.File.
func (f *cutFile) ReadAt(p []byte, position SegmentPosition) (int, error) {
	return bytes.NewReader(f.rest).ReadAt(p, position-f.position)
}

// Fd implements vfs.File.
func (*cutFile) Fd() (uintptr, bool) { return 0, false }

// Close implements vfs.File.
func (*cutFile) Close() error { return nil }

// inHole reports whether the byte at a position is erased, or about to be.
func (s *Segment) inHole(position SegmentPosition) bool {
	hole := s.erased.Load()
	return hole != nil && position < hole.End.Position
}

// holeHeader returns one header for the rest of the hole, so that walks step over it. Except for its base
// offset and its size, it is that of the cut batch, which is verified on the way.
func (sp *span) holeHeader(
	r *format.Scanner, at SegmentPosition, want protocol.Offset,
) (h batch.Header, err error) {
	hole, rest := sp.erased.Load(), batch.Batch(nil)
	if r.Unreadable = nil; !r.HeadersOnly {
		if hole, rest, err = sp.loadErased(); err != nil {
			return h, err
		}
	}
	switch {
	case at >= hole.End.Position:
		return sp.header(r, at, want)
	case hole.End.Position > sp.size:
		return h, ErrOffsetOutOfRange
	case rest == nil:
		rest = sp.filler(hole)
	}
	h = rest.Header()
	h.BaseOffset, h.LastOffset, h.Size = max(want, sp.base), hole.End.Offset-1, int(hole.End.Position-at)
	return h, nil
}

// filler returns a batch without records for the offsets before the cut batch, and for one at least.
func (sp *span) filler(hole *format.Erasure) batch.Batch {
	return batch.Filler(sp.base, max(sp.base, hole.Cut.Offset-1), max(0, sp.view.epochs.At(sp.view.start)))
}

// readHole returns the batches that stand for the hole: a filler, and then the rest of the cut batch.
func (r *batchReader) readHole() (batch.Batch, error) {
	hole, rest, err := r.sp.loadErased()
	if err != nil {
		return nil, err
	}
	if r.at >= hole.End.Position {
		return r.read()
	}
	next := hole.End
	if r.at < hole.Cut.Position {
		rest, next = r.sp.filler(hole), hole.Cut
	}
	r.at, r.want, r.used, r.buffer = next.Position, next.Offset, 0, r.buffer[:0]
	return rest, nil
}
