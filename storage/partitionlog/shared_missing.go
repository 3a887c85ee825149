package partitionlog

import (
	"errors"
	"fmt"
	"math"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// missingAddress is the address of a range whose batches the shared log lacks, because their file is gone or
// was damaged before it had an index. The State goes on naming such a range, so the next Open finds a file
// that was put back.
const missingAddress = math.MinInt64 / 2

func (r *sharedRange) missing() bool { return r.at < 0 }

// errMissing is wrapped by reads of a missing range.
var errMissing = errors.New("is missing or damaged")

// missingError reports a missing range, and returns the error for its readers.
func (s *Segment) missingError(r *sharedRange) error {
	err := fmt.Errorf("the file in %s with the offsets %d to %d %w",
		s.files.store.Dir(), r.base, r.next-1, errMissing)
	s.report(s.newDamage(Damage{Base: r.base, Next: r.next, Err: err, from: r.from, to: r.to}))
	return err
}

// substitute returns a header for shared bytes that are damaged or missing, so that a scan can step over
// them. It has only offsets, size and largest timestamp. The rest of a missing range counts as one batch with
// the largest timestamp of the segment. For any other cause it returns an error.
func (sp *span) substitute(r *scanner, at SegmentPosition, cause error) (batch.Header, error) {
	part, end := sp.sharedRanges().part(at, sp.size)
	if damaged, is := errors.AsType[*sharedlog.DamagedError](cause); is {
		r.unreadable = cause
		b := &damaged.Batch
		h := batch.Header{BaseOffset: b.Base, LastOffset: b.Next - 1, Size: b.Size, MaxTimestamp: b.MaxTimestamp}
		if b.IsGap() && part == nil { // It was repaired meanwhile.
			return batch.Header{}, errReplaced
		}
		if b.IsGap() { // An index entry may point into it.
			h.Size, h.MaxTimestamp = b.Size-int(at-part.position(b.At)), sp.recorded().maxTimestamp
		}
		return h, nil
	}
	if part == nil || !part.missing() {
		return batch.Header{}, sp.damaged(at, cause)
	}
	r.unreadable = sp.missingError(part)
	return batch.Header{
		BaseOffset: part.base, LastOffset: part.next - 1, Size: int(end - at),
		MaxTimestamp: sp.recorded().maxTimestamp,
	}, nil
}

// recorded returns the largest timestamp of the segment, without a scan.
func (sp *span) recorded() sealedInfo {
	if sp.active {
		return sealedInfo{maxTimestamp: sp.view.active.maxTimestamp}
	}
	return *sp.info.Load()
}

// addScanned adds the header that a scanner has just returned. A substitute for unknown batches gets no
// offset entry, which would be wrong after its repair.
func (b *indexBuilder) addScanned(r *scanner, h *batch.Header, interval int) {
	damaged, indexed := errors.AsType[*sharedlog.DamagedError](r.unreadable)
	if r.unreadable == nil || indexed && !damaged.Batch.IsGap() {
		b.addHeader(h, interval)
		return
	}
	b.size, b.sinceEntry = b.size+SegmentPosition(h.Size), b.sinceEntry+h.Size
	if h.MaxTimestamp > b.maxTimestamp {
		b.maxTimestamp, b.maxOffset = h.MaxTimestamp, max(b.maxOffset, h.BaseOffset)
	}
}
