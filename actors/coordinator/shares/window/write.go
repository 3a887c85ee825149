package window

import (
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Write holds the state transitions since the previous write. The caller proposes it to the partition's Raft
// group and reports the result with Commit or Rollback. Several writes may be in flight.
type Write struct {
	Number  uint16
	Start   protocol.Offset // everything below is final
	Batches []shares.Batch
}

// DLQRange is a range of Archiving records that must be written to the dead-letter queue.
type DLQRange struct {
	First, Last protocol.Offset
	Deliveries  int16
	Rejected    bool // true: a consumer rejected the records; false: they reached the delivery limit
}

// Changed reports whether there is something to write.
func (w *Window) Changed() bool { return w.dirty }

// NextWrite returns the transitions since the previous call as one Write.
//
// The write's Start advances only over records whose final state is committed or is part of this write. An
// earlier write that is still in flight may be rejected while this write is committed, and its records would
// be lost if Start had passed them.
func (w *Window) NextWrite() Write {
	write := Write{Number: w.write, Start: w.end}
	passed := 0
	for ; passed < len(w.runs); passed++ {
		r := &w.runs[passed]
		if !r.isFinal() && !(planted.PassHeld && r.isAcquired()) || r.write != 0 && r.write != w.write {
			write.Start = r.first
			break
		}
	}
	for i := passed; i < len(w.runs); i++ {
		if r := &w.runs[i]; r.write == w.write {
			write.add(shares.Batch{First: r.first, Last: w.last(i), State: r.state, Deliveries: r.deliveries()})
		}
	}
	w.dirty, w.written = false, write.Start
	if w.write++; w.write == 0 {
		w.write = 1
	}
	return write
}

// deliveries returns the delivery count to store, which is 0 for final records because they no longer need
// one.
func (r *run) deliveries() int16 {
	if r.isFinal() || planted.ForgetDeliveries {
		return 0
	}
	return r.count
}

func (w *Write) add(b shares.Batch) {
	if n := len(w.Batches); n > 0 {
		before := &w.Batches[n-1]
		if before.Last+1 == b.First && before.State == b.State && before.Deliveries == b.Deliveries {
			before.Last = b.Last
			return
		}
	}
	w.Batches = append(w.Batches, b)
}

// Dropped counts the records that have reached the delivery limit in a group without a dead-letter queue.
type Dropped struct {
	First   protocol.Offset
	Records int64
}

// TakeDropped returns the records that Commit has dropped since the previous call.
func (w *Window) TakeDropped() (dropped Dropped) {
	dropped, w.dropped = w.dropped, Dropped{}
	return dropped
}

// Commit applies a write that has become durable. It returns the records that must now be sent to the
// dead-letter queue.
func (w *Window) Commit(number uint16) []DLQRange {
	var dlqRanges []DLQRange
	for i := range w.runs {
		r := &w.runs[i]
		if r.write != number {
			continue
		}
		if r.state == shares.Archiving {
			dlqRanges = append(dlqRanges, w.dlqRange(i))
		}
		if r.dropped {
			if w.dropped.Records == 0 {
				w.dropped.First = r.first
			}
			w.dropped.Records += int64(w.last(i)-r.first) + 1
		}
		*r = run{first: r.first, state: r.state, count: r.deliveries()}
		if w.isSparse {
			w.untrack(i)
		} else if r.isAvailable() && !planted.PassReturned {
			w.free = min(w.free, r.first)
		}
	}
	w.compact()
	return dlqRanges
}

func (w *Window) dlqRange(i int) DLQRange {
	r := &w.runs[i]
	return DLQRange{First: r.first, Last: w.last(i), Deliveries: r.count, Rejected: r.rejected}
}

// PendingDLQ returns the records whose committed state is Archiving. A previous leader may already have
// written them to the dead-letter queue, in which case they are duplicated. The reason for archiving is not
// stored, so it is inferred from the delivery count.
func (w *Window) PendingDLQ(l Limits) []DLQRange {
	var dlqRanges []DLQRange
	for i := range w.runs {
		if r := &w.runs[i]; r.state == shares.Archiving && r.write == 0 {
			one := w.dlqRange(i)
			one.Rejected = r.count < l.Deliveries
			dlqRanges = append(dlqRanges, one)
		}
	}
	return dlqRanges
}

// Rollback restores the previous state of the records of a rejected write. Their locks keep their deadlines,
// which may have passed. The end of an archiving moves to the next write instead, since nobody would repeat
// it.
func (w *Window) Rollback(number uint16) {
	w.written = 0
	for i := range w.runs {
		r := &w.runs[i]
		if r.write != number {
			continue
		}
		if r.previous == shares.Archiving {
			r.write, w.dirty = w.write, true
			continue
		}
		w.count(i, -1)
		r.state, r.previous, r.write, r.rejected, r.dropped = r.previous, 0, 0, false, false
		w.count(i, 1)
		if r.isAvailable() {
			w.free = min(w.free, r.first)
		}
	}
	w.compact()
}
