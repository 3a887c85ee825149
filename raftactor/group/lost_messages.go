package group

import (
	"errors"
	"math"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Raft repeats the messages between peers. A message that is lost within the node is found as follows.
//
//	message                   found by                                     remedy
//	Appended, Apply, Applied  the next message of its kind, or Waiting     the unit is rebuilt
//	Loaded, a HostEvent       Check                                        the unit is rebuilt
//	Events, Want              the host or the owner, in the Status         they use the Status, or send again
//	Awake                     the host, in the Clock                       it starts its ticker
//
// A HostEvent cannot merely wake a group that then reads the present state. A quiescent group has no tick at
// which it would notice that it was not woken, and a link that has gone down and up again leaves no trace.

// HostEvent is a message that the host sends only once.
type HostEvent interface{ isHostEvent() }

func (NodeChanged) isHostEvent()   {}
func (ReplicaLost) isHostEvent()   {}
func (ReplicaBack) isHostEvent()   {}
func (HealthChanged) isHostEvent() {}
func (Resign) isHostEvent()        {}

// Check makes a group look for lost messages. HostEvents is how many the host has sent to this incarnation.
type Check struct{ HostEvents uint64 }

// loads counts the walactor.Load requests of a group. Reading a long log may take any time, so a deadline
// cannot tell that an answer is lost. But the WAL answers in order, so the answer to a later probe can.
type loads struct{ sent, answered, probed uint32 }

// probeGroup is the id of no group.
const probeGroup wal.GroupID = math.MaxUint64

func (a *Actor) check(c *kit.Context, m Check) {
	if a.config.Status.hostEvents.Load() < m.HostEvents {
		panic(errors.New("an event of the host was lost"))
	}
	if l := &a.loads; l.answered < l.sent && l.probed < l.sent {
		l.probed = l.sent
		a.config.WAL.Tell(walactor.Load{Group: probeGroup, ReplyTo: c.Self(), Token: uint64(l.sent)})
	}
}

// noteLoaded counts an answer of the WAL, and returns false for that to a probe.
func (a *Actor) noteLoaded(m walactor.Loaded) bool {
	switch {
	case m.Group != probeGroup:
		a.loads.answered++
	case m.Err != nil:
		a.loads.probed = 0
	case uint64(a.loads.answered) < m.Token:
		panic(errors.New("the state that the WAL has sent was lost"))
	}
	return m.Group != probeGroup
}

// Waiting implements kit.Waiter.
func (a *Actor) Waiting() (what string, position uint64) {
	switch c := a.core; {
	case a.bootstrap != nil || a.discarding:
		return "the WAL", 0
	case c == nil:
	case c.raft.leading && c.proposals.leadSent == c.raft.term && c.proposals.preparer == nil,
		!c.caughtUp.opened, c.log.applies.len() > 0 && c.log.applies.last().index > a.progress.Load():
		return "the applier", max(c.log.applied, a.progress.Load())
	case c.log.appends.len() > 0:
		return "the WAL", c.log.appends.first().token
	}
	return "", 0
}
