package window

import (
	"slices"
	"sort"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Holder is who holds records: the number of a share session. 0 is nobody.
type Holder uint32

// run is neighbouring records that have everything in common. It ends where the next one begins.
type run struct {
	first    protocol.Offset
	until    moment // the end of the lock of Acquired records
	holder   Holder // of Acquired records, and of those that it has acknowledged, until that is durable
	write    uint16 // that brings the state, while it is under way; 0: none
	count    int16  // deliveries
	state    shares.RecordState
	was      shares.RecordState // before the write
	rejected bool               // why it is Archiving, if it was not the number of deliveries
}

// moment is the low half of a time in milliseconds. The rest is known, as no lock is as long as 49 days.
type moment uint32

// short notes when a lock ends.
func (w *Window) short(until int64) moment {
	w.late = max(w.late, until)
	return moment(until)
}

// long returns all of it.
func (w *Window) long(until moment) int64 { return w.late - int64(moment(w.late)-until) }

// isFree tells whether the records can be handed out.
func (r *run) isFree() bool { return r.state == shares.Available && r.write == 0 }

// isHeld tells whether the holder has the records in hand.
func (r *run) isHeld() bool { return r.state == shares.Acquired }

// isFinal tells whether the records are done with, or will be when a write is durable.
func (r *run) isFinal() bool { return isFinal(r.state) }

func isFinal(state shares.RecordState) bool {
	return state == shares.Acknowledged || state == shares.Archived
}

// joins tells whether two neighbours are one run.
func (r *run) joins(next *run) bool {
	a := *next
	a.first = r.first
	return a == *r
}

// Window has the records of one share-partition from Start to End. All records from End on are available and
// were never handed out. Invariant: its last run is none of those.
type Window struct {
	runs  []run // ascending, without gaps
	end   protocol.Offset
	live  int64           // records that are not final
	free  protocol.Offset // no record before it can be handed out
	late  int64           // the latest end of a lock so far, in milliseconds
	write uint16          // that takes the next change
	dirty bool            // it has one
}

// Open returns the window of a new leader.
func Open(kept *shares.State) *Window {
	w := &Window{end: kept.Start, free: kept.Start, write: 1}
	for _, b := range kept.Batches {
		if b.First > w.end { // handed out, but nothing was written about it
			w.append(run{state: shares.Available}, b.First-1)
		}
		w.append(run{state: b.State, count: b.Deliveries}, b.Last)
	}
	w.tidy()
	return w
}

// append adds a run that ends with last.
func (w *Window) append(r run, last protocol.Offset) {
	r.first = w.end
	if !r.isFinal() {
		w.live += int64(last-w.end) + 1
	}
	w.end = last + 1
	if n := len(w.runs); n > 0 && w.runs[n-1].joins(&r) {
		return
	}
	w.runs = append(w.runs, r)
}

// Start returns the first offset that is not final.
func (w *Window) Start() protocol.Offset {
	if len(w.runs) == 0 {
		return w.end
	}
	return w.runs[0].first
}

// End returns the offset after the last record that was handed out.
func (w *Window) End() protocol.Offset { return w.end }

// Live returns how many records are in flight: handed out at least once, and not final.
func (w *Window) Live() int { return int(w.live) }

// Runs returns how many runs it takes to remember them.
func (w *Window) Runs() int { return len(w.runs) }

// Next returns the first record that can be handed out; End if that is a new one.
func (w *Window) Next() protocol.Offset {
	for i := w.at(w.free); i < len(w.runs); i++ {
		if w.runs[i].isFree() {
			w.free = max(w.free, w.runs[i].first)
			return w.free
		}
	}
	w.free = w.end
	return w.end
}

// Raise drops everything below the start of the log: it is gone, whoever holds it.
func (w *Window) Raise(start protocol.Offset) {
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

// at returns the run that holds an offset, len(runs) if that lies behind all; offsets before the first belong
// to it.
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

// count adds the records of a run to those in flight, or takes them off with sign -1.
func (w *Window) count(i int, sign int64) {
	if !w.runs[i].isFinal() {
		w.live += sign * int64(w.last(i)-w.runs[i].first+1)
	}
}

// split makes a run begin at an offset and returns it; len(runs) for the end.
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

// change visits the runs from first to last, cut to fit, and changes them.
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

// tidy forgets final records at the beginning, and joins neighbours that have come to be alike.
func (w *Window) tidy() {
	from := 0
	for from < len(w.runs) && w.runs[from].isFinal() && w.runs[from].write == 0 {
		from++
	}
	kept := w.runs[:0]
	for _, r := range w.runs[from:] {
		if n := len(kept); n == 0 || !kept[n-1].joins(&r) {
			kept = append(kept, r)
		}
	}
	w.runs = kept
	if cap(kept) > spareRuns && cap(kept) > 4*len(kept) {
		w.runs = slices.Clone(kept) // a burst is over
	}
}

// spareRuns is how much room for runs a window keeps.
const spareRuns = 64
