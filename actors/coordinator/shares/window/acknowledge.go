package window

import (
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
)

// AckType is the acknowledgement type that a share consumer sends for a record. The values are Kafka's.
type AckType int8

// The acknowledgement types (KIP-932, KIP-1222).
const (
	Gap     AckType = 0 // there is no such record
	Accept  AckType = 1
	Release AckType = 2
	Reject  AckType = 3
	Renew   AckType = 4 // the consumer is still processing the record, and its lock restarts
)

// Acknowledgement applies one acknowledgement type to the offsets First through Last.
type Acknowledgement struct {
	First, Last protocol.Offset
	Type        AckType
	Cause       string // of a Reject, for the dead letters; it may be empty
}

// Acknowledge applies the acknowledgements of a session atomically: if one is invalid, none is applied. The
// ranges must be ascending and must not overlap. Offsets below Start are ignored. until is the new deadline
// of renewed locks.
//
// It returns INVALID_RECORD_STATE for a record that the session does not hold, and INVALID_REQUEST for an
// offset that was never acquired.
func (w *Window) Acknowledge(by SessionID, all []Acknowledgement, l Limits, until int64) protocol.Code {
	for i := range all {
		if code := w.check(by, &all[i]); code != protocol.None {
			return code
		}
	}
	renewed := w.packDeadline(until)
	for _, one := range all {
		w.change(one.First, one.Last, func(r *run) { w.finish(r, one.Type, l, renewed) })
	}
	return protocol.None
}

func (w *Window) check(by SessionID, a *Acknowledgement) protocol.Code {
	if a.Last < w.Start() {
		return protocol.None
	}
	if a.Last >= w.end {
		return protocol.InvalidRequest
	}
	for i := w.at(a.First); i < len(w.runs) && w.runs[i].first <= a.Last; i++ {
		if r := &w.runs[i]; !r.isAcquired() || r.holder != by {
			return protocol.InvalidRecordState
		}
	}
	return protocol.None
}

func (w *Window) finish(r *run, outcome AckType, l Limits, until packedDeadline) {
	switch outcome {
	case Renew:
		r.until = until
	case Accept:
		w.transition(r, shares.Acknowledged)
	case Release:
		w.release(r, l)
	case Reject:
		w.archive(r, l, true)
	case Gap:
		if w.isSparse { // Each acquired offset of a queue has a job, which the client has missed.
			w.release(r, l)
			return
		}
		w.transition(r, shares.Archived)
	}
}

// release makes a run available again, or archives it if it has reached the delivery count limit.
func (w *Window) release(r *run, l Limits) {
	if r.count >= l.Deliveries {
		w.archive(r, l, false)
		return
	}
	w.transition(r, shares.Available)
}

func (w *Window) archive(r *run, l Limits, rejected bool) {
	if l.HasDLQ {
		r.rejected = rejected
		w.transition(r, shares.Archiving)
		return
	}
	r.dropped = !rejected
	w.transition(r, shares.Archived)
}

// transition moves a run to a new state, which takes effect when the next write is committed.
func (w *Window) transition(r *run, to shares.RecordState) {
	r.previous, r.state, r.write = r.state, to, w.write
	w.dirty = true
}

// Expire releases the records whose acquisition lock has expired, and returns their number.
func (w *Window) Expire(now int64, l Limits) int {
	return w.releaseAll(l, func(r *run) bool { return w.unpackDeadline(r.until) <= now || planted.EndAllLocks })
}

// Leave releases all records that a session has acquired, and returns their number.
func (w *Window) Leave(who SessionID, l Limits) int {
	return w.releaseAll(l, func(r *run) bool { return r.holder == who })
}

func (w *Window) releaseAll(l Limits, which func(r *run) bool) int {
	released := protocol.Offset(0)
	for i := range w.runs {
		if r := &w.runs[i]; r.isAcquired() && which(r) {
			w.count(i, -1)
			w.release(r, l)
			w.count(i, 1)
			released += w.last(i) - r.first + 1
		}
	}
	return int(released)
}

// Deadline returns the earliest expiry of an acquisition lock, on the clock of AcquireRequest.Until. It
// returns false if no record is acquired.
func (w *Window) Deadline() (int64, bool) {
	next, held := int64(0), false
	for i := range w.runs {
		if r := &w.runs[i]; r.isAcquired() && (!held || w.unpackDeadline(r.until) < next) {
			next, held = w.unpackDeadline(r.until), true
		}
	}
	return next, held
}

// FinishArchiving moves records from Archiving to Archived after their DLQ write has succeeded.
func (w *Window) FinishArchiving(first, last protocol.Offset) {
	w.change(first, last, func(r *run) {
		if r.state == shares.Archiving && r.write == 0 {
			w.transition(r, shares.Archived)
		}
	})
}
