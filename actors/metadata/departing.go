package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// A broker that was unregistered stops as soon as it sees that in its image. If it still voted in the
// metadata log then, the others might need its vote for the very change that takes the vote away:
//
//	1 (stays)                                       2 (leaves)
//	has it committed that 2 is unregistered  ─────► sees it, and stops
//	wants to go on alone, which takes both votes    ✗
//
// So the broker first loses its vote. It stays as a learner, which hears of its removal and is not needed for
// anything. Only when the remaining voters cannot forget that, whatever they lose, the controller unregisters
// it. All this is in the memory of the controller. If the controller fails, the asker asks the next one, and
// a broker whose removal is no longer requested gets its vote back. But not once the removal is in the log,
// where it may commit after its asker's time is up: the leader asks the Preparer before it gives a vote. And
// a removal that reaches the leader while the broker votes is turned back, and begins again.
//
// A broker whose vote is needed keeps it: with one of three lost, the other two decide, and one of these
// alone could not even remove the lost one. So the lost broker has to be started, or removed, first. But
// nobody waits for one that is away and has no vote, since it is new, has a new disk, or was left out by a
// recovery: the group takes a vote away only when all who are to have one have caught up.
//
//	step           the group has settled      the group has not      it does not lead
//	vote is taken  → unregistered             asked again soon       the next controller is asked

// departing are the brokers that are about to leave, by the number of the proposal.
type departing map[uint64]int32

func (d departing) has(replica image.ReplicaID) bool {
	for _, one := range d {
		if one == replica.Broker() {
			return true
		}
	}
	return false
}

// intended returns the members that the metadata log is to have now.
func (a *Actor) intended() group.Want {
	if len(a.departing) > 0 {
		if want := a.remaining(); len(want.Voters) > 0 && len(a.missing(want.Voters)) == 0 {
			return want
		}
	}
	return members(a.image, nil)
}

// remaining returns the members with no vote for those that leave, nor for those that are away and have none.
//
// While a voter is away, a promotion may have to wait for it. If no voter leaves, nobody is promoted then, so
// that the membership can settle and the removal does not wait as well.
func (a *Actor) remaining() group.Want {
	voterAway, voterLeaves := false, false
	for _, voter := range a.voting {
		voterAway = voterAway || !a.there(image.ReplicaID(voter).Broker())
		voterLeaves = voterLeaves || a.departing.has(image.ReplicaID(voter))
	}
	return members(a.image, func(replica image.ReplicaID) bool {
		votes := a.voting == nil || slices.Contains(a.voting, uint64(replica))
		return a.departing.has(replica) || !votes && (!a.there(replica.Broker()) || voterAway && !voterLeaves)
	})
}

// missing returns the brokers without which some voters decide nothing: those that do not run now, or not on
// the directories that their logs are in; nil if most of them do.
func (a *Actor) missing(voters []uint64) (away []int32) {
	for _, voter := range voters {
		if id := image.ReplicaID(voter).Broker(); !a.there(id) {
			away = append(away, id)
		}
	}
	if 2*len(away) < len(voters) {
		return nil
	}
	return away
}

// there tells whether a broker runs on the directory that the cluster knows.
func (a *Actor) there(id int32) bool {
	if id == a.options.NodeID || !a.clustered() {
		return true
	}
	broker := a.image.Broker(id)
	hello, up := a.options.Peers.Hello(id)
	return up && broker != nil && hello.Directory == image.TopicID(broker.Directory).String()
}

// missingFor is how long the other necessary voters may be away before the broker is told that it cannot
// leave. A restart takes less.
const missingFor = 5 * time.Second

// needed refuses the removal of a broker once others have been away for a while, so that its vote is needed.
func (a *Actor) needed(c *kit.Context, one *proposal) error {
	away := a.missing(members(a.image, a.departing.has).Voters)
	switch {
	case len(away) == 0:
		one.needed = time.Time{}
	case one.needed.IsZero():
		one.needed = c.Now()
	case c.Now().Sub(one.needed) >= missingFor:
		return protocol.Errorf(protocol.BrokerNotAvailable, "Broker %d cannot leave yet: without it the "+
			"cluster could change nothing, since %s away: start what is missing with its disk, or take it "+
			"out first.",
			a.departing[one.token], numbered(away, "is", "are"))
	}
	return nil
}

// keepBack delays the removal of a broker until the metadata log does not need its vote. Removals that the
// planner refuses are not delayed, and get the confirmed refusal of the group.
func (a *Actor) keepBack(c *kit.Context, one *proposal) bool {
	removal, is := one.request.(controller.UnregisterBroker)
	if !is || !a.clustered() {
		return false
	}
	if _, err := a.planner.Plan(a.image, removal); err != nil {
		return false
	}
	if len(members(a.image, departing{one.token: removal.ID}.has).Voters) == 0 {
		return false // it is the last one
	}
	a.departing[one.token] = removal.ID
	if len(members(a.image, a.departing.has).Voters) == 0 {
		a.end(c, one, protocol.Errorf(protocol.BrokerNotAvailable,
			"Broker %d cannot leave yet: all others are leaving, and need it for that.", removal.ID))
		return true
	}
	a.steer()
	a.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: one.token})
	return true
}

// onDeparting takes the next step with a removal that was held up.
func (a *Actor) onDeparting(c *kit.Context, m group.MembersDescribed) {
	one, open := a.proposals.open.Get(m.Token)
	if _, waits := a.departing[m.Token]; !open || !waits {
		return // its time was up
	}
	a.voting = nil
	for _, member := range m.Members {
		if !member.Learner {
			a.voting = append(a.voting, member.Replica)
		}
	}
	votes := slices.ContainsFunc(a.voting, func(replica uint64) bool {
		return image.ReplicaID(replica).Broker() == a.departing[m.Token]
	})
	needed := a.needed(c, one)
	switch {
	case m.Err != nil || !m.Leads:
		a.proposals.open.Take(m.Token)
		a.again(c, one)
	case votes && needed != nil:
		a.proposals.open.Take(m.Token)
		a.settle(c, one, nil, needed)
	case votes || !m.Settled:
		c.After(retryAfter, leave{m.Token})
	default:
		a.core.Tell(group.Propose{Request: one.request, ReplyTo: c.Self(), Token: m.Token})
	}
}

func (a *Actor) onLeave(c *kit.Context, m leave) {
	if _, waits := a.departing[m.token]; waits {
		a.steer() // a voter may be back
		a.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: m.token})
	}
}

// departed ends the preparations for the removal of a broker, however it ended.
func (a *Actor) departed(c *kit.Context, token uint64) {
	if _, waits := a.departing[token]; waits {
		if delete(a.departing, token); len(a.departing) == 0 {
			a.voting = nil
		}
		a.steer()
		a.askVoters(c)
	}
}
