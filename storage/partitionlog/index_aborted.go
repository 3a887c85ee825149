package partitionlog

import (
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// AbortedTransaction is the part of the log that a reader of committed records has to skip: the records of
// the producer from the offset on, up to its abort marker.
type AbortedTransaction struct {
	ProducerID  int64
	FirstOffset protocol.Offset
}

// Aborted returns the aborted transactions that have records in the batches of a region which was read from
// an offset on, those that the region may end in the middle of included; some that have none may be among
// them. They are in the order of their markers. It needs no file unless there are such transactions.
//
// Errors: those of Read.
func (v *View) Aborted(from protocol.Offset, r Region) ([]AbortedTransaction, error) {
	if r.Length == 0 {
		return nil, nil
	}
	if r.Remote() {
		return r.Segment.files.part.abortedFrom(from), nil
	}
	if v.cold(from) { // nothing was found in the bucket
		from = v.start
	}
	found, err := v.aborted(from, r)
	for newer := v.newer(err); newer != nil; newer = newer.newer(err) {
		found, err = newer.aborted(from, r)
	}
	return found, err
}

func (v *View) aborted(from protocol.Offset, r Region) (found []AbortedTransaction, err error) {
	err = v.eachAborted(from, func() (protocol.Offset, error) { return v.upperBound(from, r) },
		func(e format.AbortedEntry) { found = append(found, AbortedTransaction{e.Producer, e.First}) })
	if err != nil {
		return nil, err
	}
	return found, nil
}

// eachAborted calls fn for the aborted transactions that reach into the local records from one offset to
// another. That one is asked for only if there are any.
func (v *View) eachAborted(
	from protocol.Offset, end func() (protocol.Offset, error), fn func(format.AbortedEntry),
) (err error) {
	if from < v.start || from >= v.end {
		return ErrOffsetOutOfRange
	}
	to := protocol.NoOffset
	for i := v.find(from); i < len(v.segments); i++ {
		sp := v.span(i)
		if aborts, err := sp.aborts(); err != nil {
			return err
		} else if !aborts {
			continue
		}
		if to == protocol.NoOffset {
			if to, err = end(); err != nil {
				return err
			}
		}
		x, err := sp.indexes()
		if err != nil {
			return err
		}
		for n := x.Aborted.Reaching(from); n < x.Aborted.Entries(); n++ {
			e := x.Aborted.Entry(n)
			if e.First < to {
				fn(e)
			}
			if e.Stable >= to {
				return nil
			}
		}
	}
	return nil
}

// aborts reports whether the segment holds the end of an aborted transaction.
func (sp *span) aborts() (bool, error) {
	if sp.active {
		return sp.view.active.mark.AbortedEntries > 0, nil
	}
	if _, err := sp.summary(); err != nil {
		return false, err
	}
	return sp.info.Load().Mark.AbortedEntries > 0, nil
}

// upperBound returns an offset that is above those of all batches in a region.
func (v *View) upperBound(from protocol.Offset, r Region) (protocol.Offset, error) {
	sp := v.span(v.find(from))
	if sp.Segment != r.Segment {
		return sp.end, nil // compacted meanwhile: positions are others
	}
	if b, ok := sp.sharedBatchAt(r.Position + r.Length - 1); ok {
		return b.Next, nil
	}
	x, err := sp.indexes()
	if err != nil {
		return 0, err
	}
	if next := x.Offsets.FloorPosition(r.Position+r.Length-1) + 1; next < x.Offsets.Entries() {
		return sp.base + protocol.Offset(x.Offsets.Relative(next)) + 1, nil
	}
	return sp.end, nil
}

// storedAborted returns the entries of a segment if it is known to have none, or if its file is intact.
func (sp *span) storedAborted() (format.AbortedIndex, bool) {
	mark := sp.view.active.mark
	if !sp.active {
		info := sp.info.Load()
		if mark = info.Mark; !info.Known {
			return nil, false
		}
	}
	files := mark.Files()
	return sp.readIndex(files[len(files)-1])
}

// scanAborted finds the entries of the segment out of the log itself. A transaction may have begun in an
// earlier segment, so it goes over all of them.
func (sp *span) scanAborted() (format.AbortedIndex, error) {
	v := sp.view
	scan, err := v.scanBelow(sp.base)
	for newer := v.newer(err); newer != nil; newer = v.newer(err) {
		v = newer
		scan, err = v.scanBelow(sp.base)
	}
	if err != nil {
		return nil, err
	}
	scan.found = nil
	err = scan.segment(sp)
	return scan.found, err
}

// scanBelow follows the transactions up to the segment that begins at an offset.
func (v *View) scanBelow(base protocol.Offset) (scan abortedScan, err error) {
	for i := range v.segments {
		sp := v.span(i)
		if sp.base >= base {
			break
		}
		err := scan.segment(&sp)
		if errors.Is(err, ErrOffsetOutOfRange) {
			scan, err = abortedScan{}, nil // retention has removed it: what began there is deleted too
		}
		if err != nil {
			return scan, err
		}
	}
	return scan, nil
}

// abortedScan follows the transactions of a log.
type abortedScan struct {
	open  format.OpenTransactions
	found format.AbortedIndex
}

func (a *abortedScan) segment(sp *span) error {
	onBatch := func(r *format.Scanner, h *batch.Header, at SegmentPosition) (bool, error) {
		if r.Unreadable != nil && h.LastOffset < sp.view.start {
			a.open = nil // as after a segment that retention has removed
			return true, nil
		}
		if r.Unreadable != nil {
			return false, r.Unreadable // it may begin or end a transaction
		}
		if !h.IsTransactional() {
			return true, nil
		}
		kind := format.MarkerNone
		if h.IsControl() && h.Size <= format.ScanBufferSize {
			data, err := r.Bytes(at, h.Size)
			if err != nil {
				return false, sp.damaged(at, err)
			}
			kind = format.MarkerOf(batch.Batch(data))
		}
		a.take(h, kind)
		return true, nil
	}
	return sp.walkFile(format.ScanBufferSize, nil, -1, onBatch)
}

// take goes over one transactional batch.
func (a *abortedScan) take(h *batch.Header, kind int16) {
	if e, aborted := a.open.Follow(h, kind); aborted {
		a.found = a.found.With(e)
	}
}
