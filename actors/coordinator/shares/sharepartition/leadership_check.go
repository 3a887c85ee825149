package sharepartition

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
)

// maybeCheckLeadership suspends acquisitions after the ISR has shrunk, until a quorum has confirmed that this
// node still leads. Acquisitions are served from memory, so this could happen otherwise:
//
//  1. A network partition separates the leader from its followers, which at once elect a new leader.
//  2. A consumer acquires a record from the new leader, and accepts it.
//  3. The old leader, which steps down only after an election timeout, delivers the same record again.
//
// A duplicate remains possible until the old leader has noticed that its links are down. A check for every
// acquisition would prevent that too, but would add a round trip and an fsync to each share fetch.
func (a *Actor) maybeCheckLeadership(c *kit.Context) {
	isr := a.leadership.InSync
	if slices.ContainsFunc(a.isr, func(broker int32) bool { return !slices.Contains(isr, broker) }) {
		a.pendingChecks++
		a.propose(c, checkLeadership, group.Confirm{Term: uint64(a.epoch)})
	}
	a.isr = isr
}

// onLeadershipChecked resumes acquisitions, or stops the actor if no quorum has confirmed the leadership.
func (a *Actor) onLeadershipChecked(m group.Proposed) {
	a.pendingChecks--
	a.stopping = a.stopping || m.Err != nil
}
