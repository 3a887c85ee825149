package partitionlog

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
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

// resolve returns a range of the State with its address. If batches are missing, it returns up to three
// ranges. The missing one reaches from the first such batch to the last, because positions can only be
// counted from the two ends.
func (o *opening) resolve(r sharedRange) (sharedRanges, error) {
	headEnd, tailBase := o.presentEnds(r)
	r.at = missingAddress
	head, err := o.measure(sharedRange{group: r.group, base: r.base, next: headEnd})
	if err != nil {
		return nil, err
	}
	head.from, head.to = r.from, r.from+head.to
	if head.next == r.next && head.to == r.to {
		return sharedRanges{head}, nil
	}
	tail, err := o.measure(sharedRange{group: r.group, base: tailBase, next: r.next})
	if err != nil {
		return nil, err
	}
	tail.from, tail.to = r.to-tail.to, r.to
	if head.next >= tail.base || head.to >= tail.from {
		return sharedRanges{r}, nil
	}
	parts := sharedRanges{head, {r.group, head.next, tail.base, head.to, tail.from, missingAddress}, tail}
	return slices.DeleteFunc(parts, func(part sharedRange) bool { return part.base == part.next }), nil
}

// presentEnds returns up to which offset, and from which offset on, the shared log has all batches of a
// range. A batch of the wrong leader epoch does not count: it was never committed, and its replacement is
// missing.
func (o *opening) presentEnds(r sharedRange) (headEnd, tailBase protocol.Offset) {
	stretches := o.log.files.store.Stretches(sharedlog.Claim{Group: r.group, Base: r.base, Next: r.next})
	for i := range stretches {
		s := &stretches[i]
		if s.Next <= o.state.start {
			continue // the history of deleted records is forgotten
		}
		first := max(s.Base, o.state.start)
		if o.state.epochs.at(first) != s.Epoch {
			s.Next = s.Base
		}
		for _, e := range o.state.epochs {
			if e.Start > first {
				s.Next = min(s.Next, e.Start)
			}
		}
	}
	headEnd, tailBase = r.base, r.next
	for i := range stretches {
		if s := stretches[i]; s.Base == headEnd {
			headEnd = s.Next
		}
		if s := stretches[len(stretches)-1-i]; s.Next == tailBase {
			tailBase = s.Base
		}
	}
	return headEnd, tailBase
}

// measure sets the address of a range that the shared log has, and its end as if it began at position 0.
func (o *opening) measure(r sharedRange) (sharedRange, error) {
	if r.base == r.next {
		return r, nil
	}
	first, err := o.log.files.store.Find(r.group, r.base)
	if err != nil {
		return r, err
	}
	last, err := o.log.files.store.Find(r.group, r.next-1)
	r.at, r.to = first.At, last.At+int64(last.Size)-first.At
	return r, err
}

// reportMissing reports the missing ranges of a log that was just opened.
func (l *Log) reportMissing() {
	for _, s := range l.segments {
		for _, r := range s.sharedRanges() {
			if r.missing() {
				_ = s.missingError(&r) // readers get the error
			}
		}
	}
}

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
	if damaged, is := errors.AsType[*sharedlog.DamagedError](cause); is {
		r.unreadable = cause
		b := &damaged.Batch
		return batch.Header{
			BaseOffset: b.Base, LastOffset: b.Next - 1, Size: b.Size, MaxTimestamp: b.MaxTimestamp,
		}, nil
	}
	part, end := sp.sharedRanges().part(at, sp.size)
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
	if _, indexed := errors.AsType[*sharedlog.DamagedError](r.unreadable); indexed || r.unreadable == nil {
		b.addHeader(h, interval)
		return
	}
	b.size, b.sinceEntry = b.size+SegmentPosition(h.Size), b.sinceEntry+h.Size
	if h.MaxTimestamp > b.maxTimestamp {
		b.maxTimestamp, b.maxOffset = h.MaxTimestamp, max(b.maxOffset, h.BaseOffset)
	}
}
