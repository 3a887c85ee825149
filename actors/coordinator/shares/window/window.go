package window

import (
	"slices"
	"sort"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// SessionID identifies the share session that holds an acquisition lock. Zero means no session.
type SessionID uint32

// run is a range of consecutive records with identical state. It ends where the next run begins.
type run struct {
	first    protocol.Offset
	until    packedDeadline // lock deadline of Acquired records
	holder   SessionID      // session that acquired the records; kept until their next state is committed
	write    uint16         // number of the uncommitted write that contains state; 0 if none
	count    int16          // delivery count
	state    shares.RecordState
	previous shares.RecordState // state that Rollback restores
	rejected bool               // Archiving is due to a rejection, not to the delivery limit
	dropped  bool               // Archived is due to the delivery limit, and is not committed yet
}

// packedDeadline is the low 32 bits of a lock deadline in milliseconds. The high bits follow from the latest
// deadline of the window, because no lock lasts 49 days.
type packedDeadline uint32

// packDeadline returns the compact form of a lock deadline, and keeps track of the latest deadline.
func (w *Window) packDeadline(until int64) packedDeadline {
	w.maxDeadline = max(w.maxDeadline, until)
	return packedDeadline(until)
}

// unpackDeadline restores a full lock deadline from its compact form.
func (w *Window) unpackDeadline(until packedDeadline) int64 {
	return w.maxDeadline - int64(packedDeadline(w.maxDeadline)-until)
}

// isAvailable reports whether the records can be acquired.
func (r *run) isAvailable() bool { return r.state == shares.Available && r.write == 0 }

// isAcquired reports whether a session holds the acquisition lock of the records.
func (r *run) isAcquired() bool { return r.state == shares.Acquired }

// isFinal reports whether the records are Acknowledged or Archived. That state may still be uncommitted.
func (r *run) isFinal() bool { return isFinal(r.state) }

// isInFlight reports whether the records count towards the limit of locks.
func (r *run) isInFlight() bool { return !r.isFinal() && r.state != untracked }

func isFinal(state shares.RecordState) bool {
	return state == shares.Acknowledged || state == shares.Archived
}

// canMerge reports whether two adjacent runs differ only in their offsets.
func (r *run) canMerge(next *run) bool {
	a := *next
	a.first = r.first
	return a == *r
}

// Window holds the state of the records of one share-partition from Start to End. All records from End on are
// available and have never been acquired. Invariant: the last run does not consist of such records.
type Window struct {
	runs        []run // ascending, without gaps
	end         protocol.Offset
	inflight    int64           // records that are not final
	free        protocol.Offset // no record below this offset can be acquired
	maxDeadline int64           // latest lock deadline so far, in milliseconds
	write       uint16          // number of the write that collects new transitions
	dirty       bool            // that write has at least one transition
	dropped     Dropped         // see TakeDropped

	isSparse bool            // see sparse.go
	settled  []Settled       // see TakeSettled
	written  protocol.Offset // the start offset in the last write
}

// Open builds a window from the durable state of a share-partition.
func Open(kept *shares.State) *Window {
	w := &Window{end: kept.Start, free: kept.Start, write: 1}
	for _, b := range kept.Batches {
		if b.First > w.end { // These records were acquired, but no later state was written.
			w.append(run{state: shares.Available}, b.First-1)
		}
		w.append(run{state: b.State, count: b.Deliveries}, b.Last)
	}
	w.compact()
	return w
}

// append adds a run that ends with last.
func (w *Window) append(r run, last protocol.Offset) {
	r.first = w.end
	if r.isInFlight() {
		w.inflight += int64(last-w.end) + 1
	}
	w.end = last + 1
	if n := len(w.runs); n > 0 && w.runs[n-1].canMerge(&r) {
		return
	}
	w.runs = append(w.runs, r)
}

// Start returns the share-partition start offset (SPSO), below which all records are final.
func (w *Window) Start() protocol.Offset {
	if len(w.runs) == 0 {
		return w.end
	}
	return w.runs[0].first
}

// End returns the offset after the last record that was acquired or skipped.
func (w *Window) End() protocol.Offset { return w.end }

// InFlight returns the number of records that were acquired at least once and are not final.
func (w *Window) InFlight() int { return int(w.inflight) }

// Runs returns the number of runs, a measure of the window's memory use.
func (w *Window) Runs() int { return len(w.runs) }

// Next returns the first offset that can be acquired, which is End if no record awaits redelivery.
func (w *Window) Next() protocol.Offset {
	for i := w.at(w.free); i < len(w.runs); i++ {
		if w.runs[i].isAvailable() {
			w.free = max(w.free, w.runs[i].first)
			return w.free
		}
	}
	w.free = w.end
	return w.end
}

// AdvanceStart drops all records below the log start offset, even acquired ones, because the log has deleted
// them.
func (w *Window) AdvanceStart(start protocol.Offset) {
	if start <= w.Start() {
		return
	}
	i := w.split(min(start, w.end))
	for j := range w.runs[:i] {
		w.count(j, -1)
	}
	w.runs = slices.Delete(w.runs, 0, i)
	w.end, w.free = max(w.end, start), max(w.free, start)
}

// at returns the index of the run that contains offset: 0 for an offset before the window, and len(runs) for
// one after it.
func (w *Window) at(offset protocol.Offset) int {
	if offset >= w.end {
		return len(w.runs)
	}
	i := sort.Search(len(w.runs), func(i int) bool { return w.runs[i].first > offset })
	return max(0, i-1)
}

// last returns the last offset of a run.
func (w *Window) last(i int) protocol.Offset {
	if i+1 < len(w.runs) {
		return w.runs[i+1].first - 1
	}
	return w.end - 1
}

// count adds the records of run i to the in-flight count, or subtracts them if sign is -1. Final records do
// not count.
func (w *Window) count(i int, sign int64) {
	if w.runs[i].isInFlight() {
		w.inflight += sign * int64(w.last(i)-w.runs[i].first+1)
	}
}

// split splits a run so that one begins at offset, and returns its index. It returns len(runs) for the end of
// the window.
func (w *Window) split(offset protocol.Offset) int {
	i := w.at(offset)
	if i == len(w.runs) || offset <= w.runs[i].first {
		return i
	}
	behind := w.runs[i]
	behind.first = offset
	w.runs = slices.Insert(w.runs, i+1, behind)
	return i + 1
}

// change applies a function to the runs that cover the offsets first through last, splitting runs at both
// ends.
func (w *Window) change(first, last protocol.Offset, change func(r *run)) {
	if last < first || last < w.Start() {
		return
	}
	from := w.split(first)
	for i, to := from, w.split(last+1); i < to; i++ {
		w.count(i, -1)
		change(&w.runs[i])
		w.count(i, 1)
	}
}

// compact drops the committed final runs at the start of the window, and merges adjacent runs with identical
// state.
func (w *Window) compact() {
	from := 0
	for from < len(w.runs) && w.runs[from].isFinal() && w.runs[from].write == 0 {
		from++
	}
	kept := w.runs[:0]
	for _, r := range w.runs[from:] {
		if n := len(kept); n == 0 || !kept[n-1].canMerge(&r) {
			kept = append(kept, r)
		}
	}
	w.runs = kept
	if cap(kept) > minShrinkCapacity && cap(kept) > 4*len(kept) {
		w.runs = slices.Clone(kept) // frees the memory of a burst
	}
}

// minShrinkCapacity is the capacity of Window.runs up to which the slice is never shrunk.
const minShrinkCapacity = 64
