package window

import (
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Limits are the configs of a share group that govern the window.
type Limits struct {
	Records    int   // new records are acquired only while fewer than this many are in flight
	Deliveries int16 // delivery count limit of a record
	HasDLQ     bool  // rejected and exhausted records go to a dead-letter queue before they are archived
}

// Range is a range of consecutive records that were acquired together. Last is inclusive.
type Range struct {
	First, Last protocol.Offset
	Deliveries  int16 // delivery count, including this delivery
}

// Count returns the number of offsets in ranges.
func Count(ranges []Range) (count int) {
	for _, one := range ranges {
		count += int(one.Last-one.First) + 1
	}
	return count
}

// Span is a range of offsets. Last is inclusive.
type Span struct{ First, Last protocol.Offset }

// AcquireRequest asks to acquire records from Window.Next up to, but not including, the offset To.
type AcquireRequest struct {
	To         protocol.Offset
	Skipped    []Span // aborted or removed offsets, ascending, which are archived instead
	Holder     SessionID
	Until      int64 // lock deadline, in milliseconds on a monotonic clock
	MaxRecords int
	Exact      bool // MaxRecords is strict; otherwise the last batch is acquired whole
	BatchSize  int  // ranges are split at the first batch boundary after this many records; 0: never
	// EndOf returns the offset after the batch of the log that holds an offset.
	EndOf func(protocol.Offset) protocol.Offset

	until packedDeadline // Until in its compact form
}

// Acquire locks available records for the requesting session and increments their delivery counts. It returns
// the acquired ranges in ascending order.
func (w *Window) Acquire(t AcquireRequest, l Limits) []Range {
	var taken []Range
	left, skipped := int64(t.MaxRecords), t.Skipped
	t.until = w.packDeadline(t.Until)
	for at := w.Next(); at < t.To && left > 0; {
		for len(skipped) > 0 && skipped[0].Last < at {
			skipped = skipped[1:]
		}
		last := t.To - 1
		if len(skipped) > 0 {
			if skipped[0].First <= at {
				at = w.skip(at, min(skipped[0].Last, last))
				continue
			}
			last = min(last, skipped[0].First-1)
		}
		first, next, more := w.acquireRun(&t, l, at, last, left, len(taken) > 0)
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

// acquireRun acquires records of the run that contains the offset at, no further than last. It returns the
// acquired range [first, next), and whether the same request may acquire more records.
func (w *Window) acquireRun(
	t *AcquireRequest, l Limits, at, last protocol.Offset, left int64, others bool,
) (first, next protocol.Offset, more bool) {
	if at >= w.end {
		capacity := min(left, int64(l.Records)-w.inflight)
		if capacity <= 0 {
			return at, at, false
		}
		last = t.limit(at, last, capacity)
		w.append(run{state: shares.Acquired, count: 1, holder: t.Holder, until: t.until}, last)
		return at, last + 1, true
	}
	i := w.at(at)
	last = min(last, w.last(i))
	if !w.runs[i].isAvailable() {
		return last + 1, last + 1, true
	}
	n, alone := l.throttle(w.runs[i].count, int64(last-at)+1, others)
	if n == 0 {
		return at, at, false
	}
	last = t.limit(at, at+protocol.Offset(n)-1, left)
	w.change(at, last, func(r *run) {
		r.state, r.holder, r.until = shares.Acquired, t.Holder, t.until
		r.count++
	})
	return at, last + 1, !alone
}

// limit returns the last offset of the range first through last after applying a record limit. Unless the
// limit is exact, the range extends to the end of a batch.
func (t *AcquireRequest) limit(first, last protocol.Offset, most int64) protocol.Offset {
	if int64(last-first) < most {
		return last
	}
	stop := first + protocol.Offset(most) - 1
	if !t.Exact {
		stop = max(stop, t.EndOf(stop)-1)
	}
	return min(last, stop)
}

// appendParts appends r to taken, split at batch boundaries so that the client can acknowledge it in parts.
func (t *AcquireRequest) appendParts(taken []Range, r Range) []Range {
	for t.BatchSize > 0 && !t.Exact && int64(r.Last-r.First) >= int64(t.BatchSize) {
		next := t.EndOf(r.First + protocol.Offset(t.BatchSize) - 1)
		if next <= r.First || next > r.Last {
			break
		}
		taken = append(taken, Range{First: r.First, Last: next - 1, Deliveries: r.Deliveries})
		r.First = next
	}
	return append(taken, r)
}

// throttle returns how many of n consecutive records with the given delivery count may be acquired together,
// and whether they must be the only records of the response. others says that the response already has
// records.
//
// A record that fails repeatedly may be a poison record that crashes its consumer, and must not use up the
// delivery attempts of its neighbours. From half of the delivery limit on, the range is cut to a half, then
// to a quarter, and so on. The last attempt delivers a single record.
func (l *Limits) throttle(count int16, n int64, others bool) (allowed int64, alone bool) {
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

// skip archives records that must not be delivered, and returns the offset after them.
func (w *Window) skip(first, last protocol.Offset) protocol.Offset {
	if last >= w.end {
		if first < w.end {
			w.skip(first, w.end-1)
		}
		w.append(run{state: shares.Archived, previous: shares.Available, write: w.write}, last)
		w.dirty = true
		return last + 1
	}
	w.change(first, last, func(r *run) {
		if r.isAvailable() {
			w.transition(r, shares.Archived)
		}
	})
	return last + 1
}
