package metadata

import (
	"maps"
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

func (r removals) waits(token uint64) bool {
	_, waits := r[token]
	return waits
}

func (r removals) has(replica image.ReplicaID) bool {
	return slices.Contains(slices.Collect(maps.Values(r)), replica.Broker())
}

// missingFor is how long the remaining voters may lack a quorum before the removal of a broker is rejected.
// It is longer than a restart takes.
const missingFor = 5 * time.Second

// checkVoteNeeded returns an error if the voters that would remain have lacked a quorum for missingFor.
func (l *logMembers) checkVoteNeeded(i *image.Image, change *proposal, now time.Time) error {
	away := l.missingForQuorum(i, members(i, l.removals.has).Voters)
	switch {
	case len(away) == 0:
		change.neededSince = time.Time{}
	case change.neededSince.IsZero():
		change.neededSince = now
	case now.Sub(change.neededSince) >= missingFor:
		return protocol.Errorf(protocol.BrokerNotAvailable, "Broker %d cannot leave yet: without it the "+
			"cluster could change nothing, since %s away: start what is missing with its disk, or take it "+
			"out first.", l.removals[change.token], nodePhrase(away, "is", "are"))
	}
	return nil
}

// noteVoters records the voters that the group has described for a removal, and reports whether the broker of
// that removal is one of them.
func (l *logMembers) noteVoters(m group.MembersDescribed) (votes bool) {
	l.voting = nil
	for _, member := range m.Members {
		if !member.Learner {
			l.voting = append(l.voting, member.Replica)
			votes = votes || image.ReplicaID(member.Replica).Broker() == l.removals[m.Token]
		}
	}
	return votes
}

// describe asks the group for its membership on behalf of a removal, unless that removal has ended.
func (l *logMembers) describe(c *kit.Context, log logState, token uint64) {
	if l.removals.waits(token) {
		l.sync(log) // The removal is new, or a voter may be back.
		l.core.Tell(group.DescribeMembers{ReplyTo: c.Self(), Token: token})
	}
}

// endRemoval drops the state of a removal, whatever its outcome, and updates the target membership.
func (l *logMembers) endRemoval(c *kit.Context, log logState, token uint64) {
	if l.removals.waits(token) {
		if delete(l.removals, token); len(l.removals) == 0 {
			l.voting = nil
		}
		l.sync(log)
		l.poll.ask(c)
	}
}

// demoteFirst delays an UnregisterBroker until the broker is no longer a voter, and reports whether it has
// taken charge of the proposal. A removal that the planner rejects is not delayed: the group rejects it
// after a leadership check.
func (a *Actor) demoteFirst(c *kit.Context, change *proposal) bool {
	removal, is := change.request.(controller.UnregisterBroker)
	if !is || !a.links.clustered() {
		return false
	}
	if _, err := a.planner.Plan(a.image, removal); err != nil {
		return false
	}
	if len(members(a.image, removals{change.token: removal.ID}.has).Voters) == 0 {
		return false // it is the last one
	}
	a.members.removals[change.token] = removal.ID
	if len(members(a.image, a.members.removals.has).Voters) == 0 {
		a.end(c, change, protocol.Errorf(protocol.BrokerNotAvailable,
			"Broker %d cannot leave yet: all others are leaving, and need it for that.", removal.ID))
		return true
	}
	a.members.describe(c, a.logState, change.token)
	return true
}

// continueRemoval takes the next step of a delayed removal, given the current membership.
func (a *Actor) continueRemoval(c *kit.Context, m group.MembersDescribed) {
	change, open := a.proposals.open.Get(m.Token)
	if !open || !a.members.removals.waits(m.Token) {
		return // the request has timed out
	}
	votes, needed := a.members.noteVoters(m), a.members.checkVoteNeeded(a.image, change, c.Now())
	switch {
	case m.Err != nil || !m.Leads:
		a.proposals.open.Take(m.Token)
		a.retry(c, change)
	case votes && needed != nil:
		a.end(c, change, needed)
	case votes || !m.Settled:
		c.After(retryAfter, leave{m.Token})
	default:
		group.Call(a.core, 0, group.Propose{Request: change.request, ReplyTo: c.Self(), Token: m.Token})
	}
}
