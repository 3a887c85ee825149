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

// Unregistering a broker takes two steps, because the broker stops as soon as its image shows that it is
// unregistered. If it were still a voter of the metadata log, the others might need its vote to commit the
// very membership change that removes it:
//
//	1 (stays)                                       2 (leaves)
//	commits that 2 is unregistered           ─────► sees that, and stops
//	needs both votes to become the only voter       ✗
//
// So the broker is first demoted to a learner, which still receives its removal but is not part of any
// quorum. The controller unregisters it only when the demotion is settled, so that the remaining voters
// cannot forget it in a crash. This state exists only in the controller's memory. If the controller fails,
// the caller retries with the next one, and a broker whose removal is no longer requested is promoted
// again. That must not happen once the removal is in the log, where it may commit after the caller has
// timed out, so the leader consults the Preparer before any promotion. A removal that reaches the leader
// while the broker is a voter is rejected and starts over.
//
// A broker is not demoted while the quorum needs it. If one of three voters is lost, the other two form the
// quorum, and one of them alone could not even remove the lost voter. So the lost broker must be started or
// removed first. An unavailable learner (a new broker, one with a new disk, or one left out by a recovery)
// is dropped from the target voters instead, because the group demotes a voter only when all target voters
// have caught up.
//
//	after the demotion is requested     next step
//	the membership has settled          the broker is unregistered
//	it has not settled                  the group is polled again
//	this node no longer leads           the request goes to the next controller

// removals maps the token of each pending UnregisterBroker proposal to the broker being unregistered.
type removals map[uint64]int32

func (d removals) has(replica image.ReplicaID) bool {
	for _, one := range d {
		if one == replica.Broker() {
			return true
		}
	}
	return false
}

// targetMembers returns the membership that the metadata log should have now.
func (a *Actor) targetMembers() group.Want {
	if len(a.removals) > 0 {
		if want := a.remaining(); len(want.Voters) > 0 && len(a.missingForQuorum(want.Voters)) == 0 {
			return want
		}
	}
	return members(a.image, nil)
}

// remaining returns the target membership in which brokers being unregistered, and unavailable learners,
// are not voters.
//
// While a voter is unavailable, a promotion may have to wait for it. So unless a voter is leaving, no
// learner is promoted then, which lets the membership settle and the removal proceed.
func (a *Actor) remaining() group.Want {
	voterAway, voterLeaves := false, false
	for _, voter := range a.voting {
		voterAway = voterAway || !a.available(image.ReplicaID(voter).Broker())
		voterLeaves = voterLeaves || a.removals.has(image.ReplicaID(voter))
	}
	return members(a.image, func(replica image.ReplicaID) bool {
		votes := a.voting == nil || slices.Contains(a.voting, uint64(replica))
		return a.removals.has(replica) || !votes && (!a.available(replica.Broker()) || voterAway && !voterLeaves)
	})
}

// missingForQuorum returns the unavailable brokers among voters if the available ones are no quorum, and
// nil otherwise.
func (a *Actor) missingForQuorum(voters []uint64) (away []int32) {
	for _, voter := range voters {
		if id := image.ReplicaID(voter).Broker(); !a.available(id) {
			away = append(away, id)
		}
	}
	if 2*len(away) < len(voters) {
		return nil
	}
	return away
}

// available reports whether a broker runs on its registered data directory.
func (a *Actor) available(id int32) bool {
	if id == a.options.NodeID || !a.clustered() {
		return true
	}
	broker := a.image.Broker(id)
	hello, up := a.options.Peers.Hello(id)
	return up && broker != nil && hello.Directory == image.TopicID(broker.Directory).String()
}

// missingFor is how long the remaining voters may lack a quorum before the removal of a broker is rejected.
// It is longer than a restart takes.
const missingFor = 5 * time.Second

// checkVoteNeeded returns an error if the voters that would remain have lacked a quorum for missingFor.
func (a *Actor) checkVoteNeeded(c *kit.Context, one *proposal) error {
	away := a.missingForQuorum(members(a.image, a.removals.has).Voters)
	switch {
	case len(away) == 0:
		one.neededSince = time.Time{}
	case one.neededSince.IsZero():
		one.neededSince = c.Now()
	case c.Now().Sub(one.neededSince) >= missingFor:
		return protocol.Errorf(protocol.BrokerNotAvailable, "Broker %d cannot leave yet: without it the "+
			"cluster could change nothing, since %s away: start what is missing with its disk, or take it "+
			"out first.",
			a.removals[one.token], nodePhrase(away, "is", "are"))
	}
	return nil
}

// demoteFirst delays an UnregisterBroker until the broker is no longer a voter, and reports whether it has
// taken charge of the proposal. A removal that the planner rejects is not delayed: the group rejects it
// after a leadership check.
func (a *Actor) demoteFirst(c *kit.Context, one *proposal) bool {
	removal, is := one.request.(controller.UnregisterBroker)
	if !is || !a.clustered() {
		return false
	}
	if _, err := a.planner.Plan(a.image, removal); err != nil {
		return false
	}
	if len(members(a.image, removals{one.token: removal.ID}.has).Voters) == 0 {
		return false // it is the last one
	}
	a.removals[one.token] = removal.ID
	if len(members(a.image, a.removals.has).Voters) == 0 {
		a.end(c, one, protocol.Errorf(protocol.BrokerNotAvailable,
			"Broker %d cannot leave yet: all others are leaving, and need it for that.", removal.ID))
		return true
	}
	a.syncMembers()
	a.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: one.token})
	return true
}

// continueRemoval takes the next step of a delayed removal, given the current membership.
func (a *Actor) continueRemoval(c *kit.Context, m group.MembersDescribed) {
	one, open := a.proposals.open.Get(m.Token)
	if _, waits := a.removals[m.Token]; !open || !waits {
		return // the request has timed out
	}
	a.voting = nil
	for _, member := range m.Members {
		if !member.Learner {
			a.voting = append(a.voting, member.Replica)
		}
	}
	votes := slices.ContainsFunc(a.voting, func(replica uint64) bool {
		return image.ReplicaID(replica).Broker() == a.removals[m.Token]
	})
	needed := a.checkVoteNeeded(c, one)
	switch {
	case m.Err != nil || !m.Leads:
		a.proposals.open.Take(m.Token)
		a.retry(c, one)
	case votes && needed != nil:
		a.proposals.open.Take(m.Token)
		a.settle(c, one, nil, needed)
	case votes || !m.Settled:
		a.timers.After(c, retryAfter, leave{m.Token})
	default:
		a.core.Tell(group.Propose{Request: one.request, ReplyTo: c.Self(), Token: m.Token})
	}
}

func (a *Actor) onLeave(c *kit.Context, m leave) {
	if _, waits := a.removals[m.token]; waits {
		a.syncMembers() // a voter may be back
		a.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: m.token})
	}
}

// endRemoval drops the state of a removal, whatever its outcome, and updates the target membership.
func (a *Actor) endRemoval(c *kit.Context, token uint64) {
	if _, waits := a.removals[token]; waits {
		if delete(a.removals, token); len(a.removals) == 0 {
			a.voting = nil
		}
		a.syncMembers()
		a.askVoters(c)
	}
}
