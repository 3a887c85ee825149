package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/group"
)

// A joining broker registers as a learner of the metadata log and is promoted to a voter later. Until then
// the cluster tolerates fewer failures than its number of nodes suggests:
//
//	1                        2 (has joined)            3
//	makes 2 a learner        has caught up, serves     is stopped, as one of three may be
//	cannot promote 2, nor change anything else, until 3 is back
//
// So Current.PendingVoters lists the brokers that await promotion. Membership changes do not pass through
// the state machine, and only a leader announces them, so this actor polls its replica while a promotion is
// pending.

// recountBackoff paces the polls.
var recountBackoff = backoff.Policy{Min: 10 * time.Millisecond, Max: time.Second}

// voterPoll publishes the voters that the local replica knows.
//
// Invariant: once it has started, a recount is scheduled whenever it has last found a promotion pending.
type voterPoll struct {
	links   peerLinks
	core    kit.Address // the Raft group
	current *Current
	timer   kit.Alarm // sends recount
	pause   time.Duration
}

// PendingVoters returns the brokers that should be voters of the metadata log and, as far as the local
// replica knows, have not been promoted yet.
func (c *Current) PendingVoters() (brokers []int32) {
	voters := c.voters.Load()
	if voters == nil {
		return nil
	}
	for _, replica := range members(c.Image(), nil).Voters {
		if !slices.Contains(*voters, replica) {
			brokers = append(brokers, image.ReplicaID(replica).Broker())
		}
	}
	return brokers
}

// start starts polling. Until the replica responds, no broker counts as a voter, unless an earlier
// incarnation of this actor has published the voters.
func (p *voterPoll) start(c *kit.Context) {
	if p.links.clustered() {
		p.current.voters.CompareAndSwap(nil, new([]uint64))
		p.reset(c)
	}
}

// reset polls at once and resets the backoff. It is called after events that may lead to a promotion.
func (p *voterPoll) reset(c *kit.Context) {
	p.timer.Stop()
	p.pause = 0
	p.onRecount(c)
}

// onRecount polls if a promotion is pending.
func (p *voterPoll) onRecount(c *kit.Context) {
	if p.awaitVotes(c) {
		p.ask(c)
	}
}

// awaitVotes schedules the next poll if a promotion is pending, and reports whether one is.
func (p *voterPoll) awaitVotes(c *kit.Context) bool {
	missing := len(p.current.PendingVoters()) > 0
	if missing && !p.timer.IsSet() {
		p.pause = recountBackoff.Next(p.pause)
		p.timer.Set(c, p.pause, recount{})
	}
	return missing
}

// ask polls once. It is also called when a broker may have been demoted unnoticed: while this node
// was down, for a removal that was cancelled, or before another broker's departure made it a target voter
// again.
func (p *voterPoll) ask(c *kit.Context) {
	if p.links.clustered() {
		p.core.Tell(group.DescribeReplica{ReplyTo: c.Self()})
	}
}

// onReplicaState publishes the voters. It ignores a joint configuration, in which the outgoing voters are
// still needed.
func (p *voterPoll) onReplicaState(c *kit.Context, m group.ReplicaDescribed) {
	if all := m.State.Memberships; m.Err == nil && len(all) > 0 && len(all[0].Outgoing) == 0 {
		c.Guard(func() { p.current.voters.Store(&all[0].Voters) })
		p.awaitVotes(c)
	}
}
