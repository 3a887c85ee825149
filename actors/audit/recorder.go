package audit

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
)

// maxWaiting bounds the events of one kind that wait for the actor. Further ones are only counted.
const maxWaiting = 1024

// Recorder sends events to the audit actor. It is safe for concurrent use and never blocks. A nil Recorder
// drops all events.
type Recorder struct {
	to    kit.Address
	kinds [kinds]struct {
		waiting atomic.Int64
		lost    atomic.Uint64 // since the last report
	}

	// These counters are kept here so that they survive a failure of the actor.
	number    atomic.Uint64 // of the last record
	unwritten atomic.Uint64 // records that the topic does not have, since the last report
}

// NewRecorder returns a recorder for the actor at an address. It should be one by name (kit.Address.Child),
// which also finds an actor that is built after one has failed.
func NewRecorder(to kit.Address) *Recorder { return &Recorder{to: to} }

// Record passes on an event, or counts it if too many are waiting.
func (r *Recorder) Record(e Event) {
	if r == nil {
		return
	}
	kind := &r.kinds[e.Kind]
	if kind.waiting.Add(1) > maxWaiting {
		kind.waiting.Add(-1)
		kind.lost.Add(1)
		return
	}
	r.to.Tell(&recorded{Event: e.bounded(), from: r})
}

// lost returns how many events of a kind were lost and not reported yet.
func (r *Recorder) lost(kind Kind) uint64 { return r.kinds[kind].lost.Load() }

// reported subtracts count from the lost events. It is called after the report, so a failure of the actor can
// duplicate a report but cannot lose it.
func (r *Recorder) reported(kind Kind, count uint64) { r.kinds[kind].lost.Add(-count) }

func (r *Recorder) hasLost() bool {
	for kind := range r.kinds {
		if r.kinds[kind].lost.Load() > 0 {
			return true
		}
	}
	return r.unwritten.Load() > 0
}

// recorded carries an event to the actor. An event that the actor does not process is counted as lost.
type recorded struct {
	Event
	from    *Recorder
	settled atomic.Bool
}

// settle releases the event's slot in the queue. It returns false if the slot was already released.
func (m *recorded) settle() bool {
	if m.settled.Swap(true) {
		return false
	}
	m.from.kinds[m.Kind].waiting.Add(-1)
	return true
}

// Refuse counts the event as lost, unless it has been processed.
func (m *recorded) Refuse(error) {
	if m.settle() {
		m.from.kinds[m.Kind].lost.Add(1)
	}
}
