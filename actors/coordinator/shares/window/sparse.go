package window

import (
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// A sparse window belongs to a work queue, whose index decides which records are acquired (package queue).
// The window then has the state of only those records that are Acquired or Archiving, or are part of an
// uncommitted write. All others are untracked, whether they wait or are finished, so the number of runs does
// not grow with the number of waiting jobs.

// untracked is the state of those other records. It is never written.
const untracked shares.RecordState = -1

// OpenSparse returns a sparse window that begins at the durable start offset.
func OpenSparse(start protocol.Offset) *Window {
	return &Window{end: start, free: start, write: 1, written: start, isSparse: true}
}

// Lock acquires an untracked record for a session. deliveries includes this delivery.
func (w *Window) Lock(offset protocol.Offset, deliveries int16, holder SessionID, until int64) {
	w.track(offset, run{state: shares.Acquired, count: deliveries, holder: holder, until: w.packDeadline(until)})
}

// ResumeArchiving tracks a record whose durable state is Archiving, and returns it for the dead-letter queue.
func (w *Window) ResumeArchiving(offset protocol.Offset, deliveries int16, l Limits) DLQRange {
	w.track(offset, run{state: shares.Archiving, count: deliveries})
	return DLQRange{First: offset, Last: offset, Deliveries: deliveries, Rejected: deliveries < l.Deliveries}
}

func (w *Window) track(offset protocol.Offset, state run) {
	if offset > w.end {
		w.append(run{state: untracked}, offset-1)
	}
	if offset == w.end {
		w.append(state, offset)
		return
	}
	state.first = offset
	w.change(offset, offset, func(r *run) { *r = state })
}

// Settled is a range of records that Commit has made untracked.
type Settled struct {
	Span
	IsFinal bool // Otherwise they were released.
}

// TakeSettled returns what has been settled since the previous call.
func (w *Window) TakeSettled() (settled []Settled) {
	settled, w.settled = w.settled, nil
	return settled
}

// untrack settles a run whose write has been committed, unless it waits for the dead-letter queue.
func (w *Window) untrack(i int) {
	if r := &w.runs[i]; r.state != shares.Archiving {
		w.count(i, -1)
		w.settled = append(w.settled, Settled{Span{r.first, w.last(i)}, r.isFinal()})
		*r = run{first: r.first, state: untracked}
	}
}

// MoveStart notes that all records below an offset are finished. The next write stores that. If no record is
// in flight, there would be none, so the move causes one.
func (w *Window) MoveStart(start protocol.Offset) {
	w.AdvanceStart(start)
	w.dirty = w.dirty || w.inflight == 0 && start > w.written
}
