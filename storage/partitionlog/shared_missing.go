package partitionlog

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// errMissing is wrapped by reads of a missing range.
var errMissing = errors.New("is missing or damaged")

// missingError reports a missing range, and returns the error for its readers.
func (s *Segment) missingError(r *format.SharedRange) error {
	err := fmt.Errorf("the file in %s with the offsets %d to %d %w",
		s.files.store.Dir(), r.Base, r.Next-1, errMissing)
	s.report(s.newDamage(Damage{Base: r.Base, Next: r.Next, Err: err, from: r.From, to: r.To}))
	return err
}

// substitute returns a header for shared bytes that are damaged or missing, so that a scan can step over
// them. It has only offsets, size and largest timestamp. The rest of a missing range counts as one batch with
// the largest timestamp of the segment. For any other cause it returns an error.
func (sp *span) substitute(r *format.Scanner, at SegmentPosition, cause error) (batch.Header, error) {
	part, end := sp.sharedRanges().Part(at, sp.size)
	if damaged, is := errors.AsType[*sharedlog.DamagedError](cause); is {
		r.Unreadable = cause
		b := &damaged.Batch
		h := batch.Header{BaseOffset: b.Base, LastOffset: b.Next - 1, Size: b.Size, MaxTimestamp: b.MaxTimestamp}
		if b.IsGap() && part == nil { // It was repaired meanwhile.
			return batch.Header{}, errReplaced
		}
		if b.IsGap() { // An index entry may point into it.
			h.Size, h.MaxTimestamp = b.Size-int(at-part.Position(b.At)), sp.recorded().MaxTimestamp
		}
		return h, nil
	}
	if part == nil || !part.Missing() {
		return batch.Header{}, sp.damaged(at, cause)
	}
	r.Unreadable = sp.missingError(part)
	return batch.Header{
		BaseOffset: part.Base, LastOffset: part.Next - 1, Size: int(end - at),
		MaxTimestamp: sp.recorded().MaxTimestamp,
	}, nil
}

// recorded returns the largest timestamp of the segment, without a scan.
func (sp *span) recorded() format.SealedInfo {
	if sp.active {
		return format.SealedInfo{MaxTimestamp: sp.view.active.maxTimestamp}
	}
	return *sp.info.Load()
}

// addScanned adds the header that a scanner has just returned. A substitute for unknown batches gets no
// offset entry, which would be wrong after its repair.
func addScanned(b *format.IndexBuilder, r *format.Scanner, h *batch.Header, interval int) {
	damaged, indexed := errors.AsType[*sharedlog.DamagedError](r.Unreadable)
	if r.Unreadable == nil || indexed && !damaged.Batch.IsGap() {
		b.AddHeader(h, interval)
		return
	}
	b.Size, b.SinceEntry = b.Size+SegmentPosition(h.Size), b.SinceEntry+h.Size
	if h.MaxTimestamp > b.MaxTimestamp {
		b.MaxTimestamp, b.MaxOffset = h.MaxTimestamp, max(b.MaxOffset, h.BaseOffset)
	}
}
