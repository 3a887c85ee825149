package window

import (
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// Outcome is what a worker says about records, by Kafka's numbers.
type Outcome int8

// The outcomes (KIP-932, KIP-1222).
const (
	Gap     Outcome = 0 // there is no such record
	Accept  Outcome = 1
	Release Outcome = 2
	Reject  Outcome = 3
	Renew   Outcome = 4 // still at work: the lock begins anew
)

// Acknowledgement is the outcome of neighbours.
type Acknowledgement struct {
	First, Last protocol.Offset
	Outcome     Outcome
}

// Acknowledge takes the outcomes of records that a holder has in hand: all of them or, if one is not in its
// hand, none. They are ascending and do not overlap. Offsets below Start are done with already. Until is when
// renewed locks end.
//
// Errors: INVALID_RECORD_STATE; INVALID_REQUEST for records that were never handed out.
func (w *Window) Acknowledge(by Holder, all []Acknowledgement, l Limits, until int64) protocol.Code {
	for i := range all {
		if code := w.check(by, &all[i]); code != protocol.None {
			return code
		}
	}
	renewed := w.short(until)
	for _, one := range all {
		w.change(one.First, one.Last, func(r *run) { w.finish(r, one.Outcome, l, renewed) })
	}
	return protocol.None
}

func (w *Window) check(by Holder, a *Acknowledgement) protocol.Code {
	if a.Last < w.Start() {
		return protocol.None
	}
	if a.Last >= w.end {
		return protocol.InvalidRequest
	}
	for i := w.at(a.First); i < len(w.runs) && w.runs[i].first <= a.Last; i++ {
		if r := &w.runs[i]; !r.isHeld() || r.holder != by {
			return protocol.InvalidRecordState
		}
	}
	return protocol.None
}

func (w *Window) finish(r *run, outcome Outcome, l Limits, until moment) {
	switch outcome {
	case Renew:
		r.until = until
	case Accept:
		w.turn(r, shares.Acknowledged)
	case Release:
		w.release(r, l)
	case Reject:
		w.bury(r, l, true)
	case Gap:
		w.turn(r, shares.Archived)
	}
}

// release makes records available again, or not if they have had their last attempt.
func (w *Window) release(r *run, l Limits) {
	if r.count >= l.Deliveries {
		w.bury(r, l, false)
		return
	}
	w.turn(r, shares.Available)
}

func (w *Window) bury(r *run, l Limits, rejected bool) {
	if l.Letters {
		r.rejected = rejected
		w.turn(r, shares.Archiving)
		return
	}
	w.turn(r, shares.Archived)
}

// turn gives records a state that counts once the next write is durable.
func (w *Window) turn(r *run, to shares.RecordState) {
	r.was, r.state, r.write = r.state, to, w.write
	w.dirty = true
}

// Expire releases the records whose lock has ended, and returns how many.
func (w *Window) Expire(now int64, l Limits) int {
	return w.releaseAll(l, func(r *run) bool { return w.long(r.until) <= now || planted.EndAllLocks })
}

// Leave releases everything that a holder has in hand, and returns how many records that were.
func (w *Window) Leave(who Holder, l Limits) int {
	return w.releaseAll(l, func(r *run) bool { return r.holder == who })
}

func (w *Window) releaseAll(l Limits, which func(r *run) bool) int {
	released := protocol.Offset(0)
	for i := range w.runs {
		if r := &w.runs[i]; r.isHeld() && which(r) {
			w.count(i, -1)
			w.release(r, l)
			w.count(i, 1)
			released += w.last(i) - r.first + 1
		}
	}
	return int(released)
}

// Deadline returns when the next lock ends, as Taking.Until tells time; false if nobody holds any.
func (w *Window) Deadline() (int64, bool) {
	next, held := int64(0), false
	for i := range w.runs {
		if r := &w.runs[i]; r.isHeld() && (!held || w.long(r.until) < next) {
			next, held = w.long(r.until), true
		}
	}
	return next, held
}

// Bury says that records have been through the dead-letter topic, or cannot get there.
func (w *Window) Bury(first, last protocol.Offset) {
	w.change(first, last, func(r *run) {
		if r.state == shares.Archiving && r.write == 0 {
			w.turn(r, shares.Archived)
		}
	})
}
