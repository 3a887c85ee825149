package format

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Clip cuts a gap (sharedlog.Batch.IsGap) to the range. Real batches never cross its ends.
func (r *SharedRange) Clip(b *sharedlog.Batch) {
	from, to := max(b.At, r.At), min(b.At+int64(b.Size), r.Address(r.To))
	b.At, b.Size, b.Base, b.Next = from, int(to-from), max(b.Base, r.Base), min(b.Next, r.Next)
}

// Missing reports whether the shared log lacks the batches; see MissingAddress.
func (r *SharedRange) Missing() bool { return r.At < 0 }

// SharedRange is a part of a segment whose batches are in the shared log and not in the segment's file.
type SharedRange struct {
	Group      wal.GroupID
	Base, Next protocol.Offset
	From, To   Position
	At         sharedlog.Address // of the first batch
}

// Address returns where the shared log has the byte at a position of the segment.
func (r *SharedRange) Address(position Position) sharedlog.Address {
	return r.At + position - r.From
}

// Position is the inverse of Address.
func (r *SharedRange) Position(at sharedlog.Address) Position { return r.From + at - r.At }

// MissingAddress is the address of a range whose batches the shared log lacks, because their file is gone or
// was damaged before it had an index. The State goes on naming such a range, so the next Open finds a file
// that was put back.
const MissingAddress = math.MinInt64 / 2

// SharedRanges are the shared ranges of one segment, ascending. A published value is never changed.
type SharedRanges []SharedRange

// With returns the ranges with one more at their end.
func (rs SharedRanges) With(r SharedRange) SharedRanges {
	n := len(rs) - 1
	if n >= 0 && rs[n].Group == r.Group && rs[n].To == r.From && rs[n].Address(r.From) == r.At {
		rs = slices.Clone(rs)
		rs[n].Next, rs[n].To = r.Next, r.To
		return rs
	}
	return append(slices.Clip(rs), r)
}

// Without returns the ranges without a part of one of them.
func (rs SharedRanges) Without(part SharedRange) (rest SharedRanges) {
	for _, r := range rs {
		if part.To <= r.From || part.From >= r.To {
			rest = append(rest, r)
			continue
		}
		if r.From < part.From {
			rest = append(rest, SharedRange{r.Group, r.Base, part.Base, r.From, part.From, r.At})
		}
		if part.To < r.To {
			rest = append(rest, SharedRange{r.Group, part.Next, r.Next, part.To, r.To, r.Address(part.To)})
		}
	}
	return rest
}

// Holding returns the range that has an offset, or nil.
func (rs SharedRanges) Holding(offset protocol.Offset) *SharedRange {
	for i := len(rs) - 1; i >= 0 && offset < rs[i].Next; i-- {
		if rs[i].Base <= offset {
			return &rs[i]
		}
	}
	return nil
}

// Part returns the range that has the position from, or nil if that is in the file, and the position up to
// which this holds, which is at most to.
func (rs SharedRanges) Part(from, to Position) (*SharedRange, Position) {
	for i := range rs {
		switch r := &rs[i]; {
		case from < r.From:
			return nil, min(to, r.From)
		case from < r.To:
			return r, min(to, r.To)
		}
	}
	return nil, to
}

// FileBytes returns the length that the file of a segment of that size has at least.
func (rs SharedRanges) FileBytes(size Position) Position {
	for i := len(rs) - 1; i >= 0 && rs[i].To >= size; i-- {
		size = min(size, rs[i].From)
	}
	return size
}
