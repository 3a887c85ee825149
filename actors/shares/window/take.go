package window

import (
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Limits are what a group allows.
type Limits struct {
	Records    int   // in flight at most; new ones are handed out only below that
	Deliveries int16 // attempts that a record gets
	Letters    bool  // a record that cannot be processed goes to a dead-letter topic first
}

// Range is neighbours that were handed out together.
type Range struct {
	First, Last protocol.Offset
	Deliveries  int16 // this one included
}

// Span is a range of offsets; Last belongs to it.
type Span struct{ First, Last protocol.Offset }

// Taking asks for records out of a piece of the log, from Next to To, which is no part of it.
type Taking struct {
	To      protocol.Offset
	Hidden  []Span // nobody gets them: they were aborted or are gone; ascending
	Holder  Holder
	Until   int64 // end of the lock, in milliseconds of a time that never goes back
	Most    int   // records
	Exact   bool  // no more than Most; else the batch in which they end is handed out whole
	PerPart int   // records from which on a range is cut where a batch ends; 0: never
	// EndOf returns the offset after the batch of the log that holds an offset.
	EndOf func(protocol.Offset) protocol.Offset

	until moment // Until
}

// Take hands out records and returns them in ranges, ascending.
func (w *Window) Take(t Taking, l Limits) []Range {
	var taken []Range
	left, hidden := int64(t.Most), t.Hidden
	t.until = w.short(t.Until)
	for at := w.Next(); at < t.To && left > 0; {
		for len(hidden) > 0 && hidden[0].Last < at {
			hidden = hidden[1:]
		}
		last := t.To - 1
		if len(hidden) > 0 {
			if hidden[0].First <= at {
				at = w.hide(at, min(hidden[0].Last, last))
				continue
			}
			last = min(last, hidden[0].First-1)
		}
		first, next, more := w.takeRun(&t, l, at, last, left, len(taken) > 0)
		if next > first {
			count := w.runs[w.at(first)].count
			taken = t.appendParts(taken, Range{First: first, Last: next - 1, Deliveries: count})
			left -= int64(next - first)
		}
		if at = next; !more {
			break
		}
	}
	return taken
}

// takeRun hands out records of the run at an offset, as far as last. It returns those that were taken, from
// first up to next, and whether others may go with them.
func (w *Window) takeRun(
	t *Taking, l Limits, at, last protocol.Offset, left int64, others bool,
) (first, next protocol.Offset, more bool) {
	if at >= w.end {
		room := min(left, int64(l.Records)-w.live)
		if room <= 0 {
			return at, at, false
		}
		last = t.cut(at, last, room)
		w.append(run{state: shares.Acquired, count: 1, holder: t.Holder, until: t.until}, last)
		return at, last + 1, true
	}
	i := w.at(at)
	last = min(last, w.last(i))
	if !w.runs[i].isFree() {
		return last + 1, last + 1, true
	}
	n, alone := l.portion(w.runs[i].count, int64(last-at)+1, others)
	if n == 0 {
		return at, at, false
	}
	last = t.cut(at, at+protocol.Offset(n)-1, left)
	w.change(at, last, func(r *run) {
		r.state, r.holder, r.until = shares.Acquired, t.Holder, t.until
		r.count++
	})
	return at, last + 1, !alone
}

// cut returns where a range ends that may have so many records.
func (t *Taking) cut(first, last protocol.Offset, most int64) protocol.Offset {
	if int64(last-first) < most {
		return last
	}
	stop := first + protocol.Offset(most) - 1
	if !t.Exact {
		stop = max(stop, t.EndOf(stop)-1)
	}
	return min(last, stop)
}

// appendParts cuts a long range where batches end, so that the client can acknowledge it in parts.
func (t *Taking) appendParts(taken []Range, r Range) []Range {
	for t.PerPart > 0 && !t.Exact && int64(r.Last-r.First) >= int64(t.PerPart) {
		next := t.EndOf(r.First + protocol.Offset(t.PerPart) - 1)
		if next <= r.First || next > r.Last {
			break
		}
		taken = append(taken, Range{First: r.First, Last: next - 1, Deliveries: r.Deliveries})
		r.First = next
	}
	return append(taken, r)
}

// portion returns how many of n neighbours are handed out together that have been delivered count times. A
// record that fails again and again may be the one that breaks its worker, and must not use up the attempts
// of the others: from half of the attempts on it gets half of its companions, then a quarter, and is alone
// for the last one (KIP-1203). Such records go without others.
func (l *Limits) portion(count int16, n int64, others bool) (portion int64, alone bool) {
	suspicious := max(2, (l.Deliveries+1)/2)
	switch {
	case count < suspicious:
		return n, false
	case others:
		return 0, true
	case l.Deliveries > 2 && count+1 >= l.Deliveries:
		return 1, true
	}
	return max(1, n>>min(count-suspicious+1, 62)), true
}

// hide archives records that nobody is to get, and returns the offset after them.
func (w *Window) hide(first, last protocol.Offset) protocol.Offset {
	if last >= w.end {
		if first < w.end {
			w.hide(first, w.end-1)
		}
		w.append(run{state: shares.Archived, was: shares.Available, write: w.write}, last)
		w.dirty = true
		return last + 1
	}
	w.change(first, last, func(r *run) {
		if r.isFree() {
			w.turn(r, shares.Archived)
		}
	})
	return last + 1
}
