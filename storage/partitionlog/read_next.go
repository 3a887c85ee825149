package partitionlog

import (
	"sort"

	"github.com/chronik-go/chronik/protocol"
)

// Next returns the offset after the last whole batch of a region that Read has returned, of this view or an
// older one: where the reader of the region goes on. For a region that ends among the recent batches, or with
// its segment, it reads nothing; else the headers of one index interval.
//
// Errors: ErrOffsetOutOfRange if the segment is not part of the log any more, and those of Read.
func (v *View) Next(r Region) (protocol.Offset, error) {
	if r.Remote() {
		next, err := r.Segment.files.part.view.next(r)
		return next, retryIfEvicted(err)
	}
	return v.next(r)
}

func (v *View) next(r Region) (protocol.Offset, error) {
	i := v.find(r.Segment.base)
	if i < 0 || v.segments[i] != r.Segment {
		return protocol.NoOffset, ErrOffsetOutOfRange
	}
	sp, end := v.span(i), r.Position+r.Length
	if cut, is := r.handle.File.(*cutFile); is {
		if r.Length < int64(len(cut.rest)) {
			return cut.rest.BaseOffset(), nil
		}
		return cut.rest.NextOffset(), nil
	}
	if sp.inHole(end) {
		return protocol.NoOffset, ErrOffsetOutOfRange
	}
	if end == sp.size {
		return sp.end, nil
	}
	if sp.active {
		t := v.active.tail
		if i := sort.Search(len(t), func(i int) bool { return t.position(i) > end }) - 1; i >= 0 {
			return sp.base + protocol.Offset(t[i].relative), nil
		}
	}
	if b, ok := sp.sharedBatchAt(end); ok {
		return b.Base, nil
	}
	return sp.offsetAt(r.handle.File, end)
}

// BatchEnd returns the offset after the batch that holds an offset. It does not verify a local batch.
//
// Errors: those of Read and Next.
func (v *View) BatchEnd(offset protocol.Offset) (protocol.Offset, error) {
	if v.cold(offset) {
		region, err := v.Read(offset, 0, true)
		if region.Length == 0 {
			return v.end, err
		}
		defer region.Release()
		return v.Next(region)
	}
	if offset < v.start || offset >= v.end {
		return protocol.NoOffset, ErrOffsetOutOfRange
	}
	sp := v.span(v.find(offset))
	h, err := sp.acquire()
	if err != nil {
		return protocol.NoOffset, err
	}
	defer h.Release()
	found, err := sp.locate(h.File, offset)
	if err != nil {
		return protocol.NoOffset, err
	}
	return v.next(Region{Segment: sp.Segment, Position: found.at, Length: int64(found.size), handle: h})
}
