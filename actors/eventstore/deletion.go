package eventstore

import (
	"fmt"
	"math"
)

// everything is the least index that asks for a history to be erased. It is math.MaxInt on 32 bits.
const everything = math.MaxInt32

var errErasure = fmt.Errorf("%w: to erase it, call DeleteEvents and DeleteSnapshots with math.MaxInt",
	ErrLastState)

// DeleteEvents deletes the existing events with index <= through. Recovery goes on replaying those of them
// that no snapshot includes.
//
// Only an erasure marks the latest event as deleted. Every reader resets a history that has neither events
// nor a snapshot, so a concurrent deletion of the snapshot would otherwise erase it.
func (c *incarnation) DeleteEvents(name string, through int) {
	const action = "delete events"
	name = c.historyName(name)
	e := c.mustFind(name)
	keep := min(int64(through), e.next-1) + 1
	if keep > e.first && keep == e.next && through < everything {
		if e.snapshotIndex == none {
			must(errErasure, action, name)
		}
		keep--
	}
	if keep > e.first {
		r := record{key: name, kind: kindDeleteEvents, index: keep, previous: e.last}
		result, err := c.store.partitionOf(name).commit(r)
		must(err, action, name)
		c.rememberDeletion(name, result)
	}
}

// DeleteSnapshots deletes the snapshot if its index is at most through. Recovery then replays all events.
func (c *incarnation) DeleteSnapshots(name string, through int) {
	const action = "delete the snapshot"
	name = c.historyName(name)
	p, e := c.store.partitionOf(name), c.mustFind(name)
	if e.snapshotOffset == none || e.snapshotIndex > int64(through) {
		return
	}
	if e.snapshotIndex != none { // Otherwise an earlier call may have failed before its tombstone.
		// Accepting this would bring all events back to a caller who takes the history for erased.
		eventsDeleted := e.first == e.next || e.first > 0 && e.first == e.next-1
		if eventsDeleted && through < everything {
			must(errErasure, action, name)
		}
		result, err := p.commit(record{key: name, kind: kindDeleteSnapshot, target: e.snapshotOffset})
		must(err, action, name)
		c.rememberDeletion(name, result)
	}
	must(p.removeSnapshot(name, e.snapshotID), action, name)
}

// rememberDeletion leaves an outdated incarnation outdated, because a deletion shows it no events.
func (c *incarnation) rememberDeletion(name string, result outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.known[name]; ok && e.last == result.before.last {
		c.known[name] = result.after
	}
}
