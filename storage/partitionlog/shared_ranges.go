package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// sharedRange is a part of a segment whose batches are in the shared log and not in the segment's file.
type sharedRange struct {
	group      wal.GroupID
	base, next protocol.Offset
	from, to   SegmentPosition
	at         sharedlog.Address // of the first batch
}

func (r *sharedRange) address(position SegmentPosition) sharedlog.Address {
	return r.at + position - r.from
}

func (r *sharedRange) position(at sharedlog.Address) SegmentPosition { return r.from + at - r.at }

// sharedRanges are the shared ranges of one segment, ascending. A published value is never changed.
type sharedRanges []sharedRange

func (s *Segment) sharedRanges() sharedRanges {
	if ranges := s.shared.Load(); ranges != nil {
		return *ranges
	}
	return nil
}

// setSharedRanges publishes the ranges of a segment. The caller holds the lock of the log.
func (s *Segment) setSharedRanges(ranges sharedRanges) { s.shared.Store(&ranges) }

// with returns the ranges with one more at their end.
func (rs sharedRanges) with(r sharedRange) sharedRanges {
	n := len(rs) - 1
	if n >= 0 && rs[n].group == r.group && rs[n].to == r.from && rs[n].address(r.from) == r.at {
		rs = slices.Clone(rs)
		rs[n].next, rs[n].to = r.next, r.to
		return rs
	}
	return append(slices.Clip(rs), r)
}

// without returns the ranges without a part of one of them.
func (rs sharedRanges) without(part sharedRange) (rest sharedRanges) {
	for _, r := range rs {
		if part.to <= r.from || part.from >= r.to {
			rest = append(rest, r)
			continue
		}
		if r.from < part.from {
			rest = append(rest, sharedRange{r.group, r.base, part.base, r.from, part.from, r.at})
		}
		if part.to < r.to {
			rest = append(rest, sharedRange{r.group, part.next, r.next, part.to, r.to, r.address(part.to)})
		}
	}
	return rest
}

// holding returns the range that has an offset, or nil.
func (rs sharedRanges) holding(offset protocol.Offset) *sharedRange {
	for i := len(rs) - 1; i >= 0 && offset < rs[i].next; i-- {
		if rs[i].base <= offset {
			return &rs[i]
		}
	}
	return nil
}

// part returns the range that has the position from, or nil if that is in the file, and the position up to
// which this holds, which is at most to.
func (rs sharedRanges) part(from, to SegmentPosition) (*sharedRange, SegmentPosition) {
	for i := range rs {
		switch r := &rs[i]; {
		case from < r.from:
			return nil, min(to, r.from)
		case from < r.to:
			return r, min(to, r.to)
		}
	}
	return nil, to
}

// fileBytes returns the length that the file of a segment of that size has at least.
func (rs sharedRanges) fileBytes(size SegmentPosition) SegmentPosition {
	for i := len(rs) - 1; i >= 0 && rs[i].to >= size; i-- {
		size = min(size, rs[i].from)
	}
	return size
}
