package janitor

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// round is one pass of checkpoints over some groups. A group moves from queue to asked, from there to
// captured, and from there to logging; then it counts as made. It may leave at any point and then counts as
// missed. The round is over when no group is left.
type round struct {
	pinned   bool // the WAL has named the groups, so queue is set
	queue    []wal.GroupID
	asked    kit.Pending[wal.GroupID, wal.GroupID]
	captured []Captured
	logging  map[uint64]Checkpointed // by token of the append

	made, missed int
	full         bool // a flush found no space, which is logged once
	seals        bool // the WAL starts a new file afterwards, so that the sorter gets the current one
	waiters      []CheckpointNow
	begun        time.Time
	until        time.Time // no flush begins later; zero: there is no such time
}

// open returns how many groups have been asked and are not done yet.
func (r *round) open() int { return r.asked.Len() + len(r.captured) + len(r.logging) }

func (r *round) over() bool { return r.pinned && len(r.queue) == 0 && r.open() == 0 }

// next takes the group that is to be asked next; false if enough are under way.
func (r *round) next(window int) (wal.GroupID, bool) {
	if len(r.queue) == 0 || r.asked.Len()+len(r.captured) >= window {
		return 0, false
	}
	group := r.queue[0]
	r.queue = r.queue[1:]
	return group, true
}

// onCaptured records an answer and reports whether there is something to flush. Unexpected and late answers
// are ignored. A group that has just stopped can still answer after it was rebuilt.
func (r *round) onCaptured(m Captured, stopped bool) bool {
	if stopped {
		return false
	}
	if _, asked := r.asked.Take(m.Group); !asked {
		return false
	}
	if m.Err != nil || m.Flush == nil {
		r.missed++
		return false
	}
	r.captured = append(r.captured, m)
	return true
}

// takeCaptured takes the state that has waited longest for its flush.
func (r *round) takeCaptured() (Captured, bool) {
	if len(r.captured) == 0 {
		return Captured{}, false
	}
	m := r.captured[0]
	r.captured[0] = Captured{}
	r.captured = r.captured[1:]
	return m, true
}

func (r *round) onAppended(token uint64, err error) (Checkpointed, bool) {
	done, known := r.logging[token]
	if !known {
		return Checkpointed{}, false
	}
	delete(r.logging, token)
	if err != nil {
		r.missed++
		return Checkpointed{}, false
	}
	r.made++
	return done, true
}

func (r *round) late(now time.Time) bool { return !r.until.IsZero() && !now.Before(r.until) }

// cut leaves out all groups that do not flush yet.
func (r *round) cut() {
	r.missed += len(r.queue) + len(r.captured) + r.asked.Len()
	r.queue, r.captured, r.asked = nil, nil, kit.Pending[wal.GroupID, wal.GroupID]{}
}

// drop leaves out a group that is gone.
func (r *round) drop(group wal.GroupID) {
	if r.forget(group) {
		r.missed++
	}
}

// forget drops the question to a group and its answer, and reports whether it was asked.
func (r *round) forget(group wal.GroupID) bool {
	_, asked := r.asked.Take(group)
	before := len(r.captured)
	r.captured = slices.DeleteFunc(r.captured, func(m Captured) bool { return m.Group == group })
	return asked || len(r.captured) < before
}

// expire leaves out the groups that have not answered in time and returns how many those were.
func (r *round) expire(now time.Time) int {
	late := len(r.asked.Expire(now))
	r.missed += late
	return late
}
