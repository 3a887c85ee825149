package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// A broker that joins is registered first and votes later. Until then the cluster bears less than its number
// of nodes suggests:
//
//	1                        2 (has joined)            3
//	makes 2 a learner        has caught up, serves     is stopped, as one of three may be
//	cannot give 2 its vote, nor change anything else, until 3 is back
//
// So Current says who still waits for a vote. Changes of the members do not pass through the machine, and
// only a leader announces them: this actor asks its replica for as long as a vote is missing.

// The pauses between two questions, from the first to the longest.
const (
	recountMin = 10 * time.Millisecond
	recountMax = time.Second
)

// counting is when the replica is asked next.
type counting struct {
	timer kit.Timer // nil: it is not
	pause time.Duration
}

// Voteless returns the brokers that are to vote in the metadata log and, as far as the replica here knows, do
// not yet.
func (c *Current) Voteless() (brokers []int32) {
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

// beginCount knows of no votes until the replica has answered, unless an actor before this one has asked.
func (a *Actor) beginCount(c *kit.Context) {
	if a.clustered() {
		a.options.Current.voters.CompareAndSwap(nil, new([]uint64))
		a.countVotes(c)
	}
}

// countVotes follows whatever may bring a missing vote soon: it asks at once, and with short pauses again.
func (a *Actor) countVotes(c *kit.Context) {
	if a.counting.timer != nil {
		a.counting.timer.Stop()
	}
	a.counting.pause = 0
	a.onRecount(c)
}

// onRecount asks if a vote is missing. The next question does not wait for the answer, which may be lost.
func (a *Actor) onRecount(c *kit.Context) {
	a.counting.timer = nil
	if a.awaitVotes(c) {
		a.askVoters(c)
	}
}

// awaitVotes sets the time of the next question if a vote is missing, and tells whether one is.
func (a *Actor) awaitVotes(c *kit.Context) bool {
	missing := len(a.options.Current.Voteless()) > 0
	if s := &a.counting; missing && s.timer == nil {
		s.pause = min(max(2*s.pause, recountMin), recountMax)
		s.timer = c.After(s.pause, recount{})
	}
	return missing
}

// askVoters asks once. That is also for when a vote may have been taken away: while this node was down, for a
// removal that was called off, or from a broker that is to vote again now that another one has left.
func (a *Actor) askVoters(c *kit.Context) {
	if a.clustered() {
		a.core.Tell(group.DescribeStanding{ReplyTo: c.Self()})
	}
}

// onStandingDescribed publishes the voters. In the middle of a change the former ones are still needed, so
// that does not count.
func (a *Actor) onStandingDescribed(c *kit.Context, m group.StandingDescribed) {
	if all := m.Standing.Memberships; m.Err == nil && len(all) > 0 && len(all[0].Outgoing) == 0 {
		a.options.Current.voters.Store(&all[0].Voters)
		a.awaitVotes(c)
	}
}
