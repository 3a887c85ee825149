package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// completeAfter is the delay before the completion of a reassignment is reported to the controller again.
const completeAfter = time.Second

// confirmToken is the token bit that marks the reply to a group.Confirm. The other bits are the group id.
const confirmToken = 1 << 63

// targetMembers returns the target membership of a partition's Raft group. It omits the replicas being
// removed: the group always adds the new replicas before it removes the old ones.
func targetMembers(p image.Partition) group.Want {
	return group.Want{Voters: raftIDs(p.Voters()), Preferred: uint64(p.Preferred())}
}

// hasInitialVoters reports whether a partition has the replicas that it was created with, and never had
// others. Its group normally has exactly those members, which saves sending a target membership to ten
// thousand groups at every start.
func hasInitialVoters(p image.Partition) bool {
	return p.NextAddition <= 1 && slices.Equal(p.Founders, p.Voters())
}

// lacksVoters reports whether a group that this node leads has fewer voters than it began with. That can be
// true despite hasInitialVoters, if a reassignment was cancelled after the group had already removed
// replicas.
func lacksVoters(p image.Partition, m *group.MembersChanged) bool {
	return m != nil && len(m.Voters) < len(p.Founders)
}

func sameWant(a, b group.Want) bool {
	return a.Preferred == b.Preferred && slices.Equal(a.Voters, b.Voters)
}

// raftIDs converts replica ids to Raft node ids.
func raftIDs(replicas []image.ReplicaID) []uint64 {
	ids := make([]uint64, 0, len(replicas))
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}

// reassigned reports whether the group of a partition has exactly the members that its reassignment aims
// at, as the leader on this node knows.
func reassigned(p image.Partition, l *partition.Leadership, m *group.MembersChanged) bool {
	if !p.Reassigning() || !l.Ready || m == nil || m.Term != uint64(l.Epoch) {
		return false
	}
	if m.Changing || len(group.WithoutWitnesses(m.Learners)) > 0 {
		return false
	}
	target := slices.Sorted(slices.Values(raftIDs(p.Target())))
	return slices.Equal(slices.Sorted(slices.Values(group.WithoutWitnesses(m.Voters))), target)
}

// maybeComplete starts reporting to the controller that a reassignment is complete. The group's leader
// repeats the report until the image reflects it, so the reassignment completes even if the controller or
// the leader changes.
//
// Completion deletes the removed replicas, so a quorum must first confirm that this node still leads. A
// deposed leader that has not noticed still sees the membership from before a reassignment. If that
// reassignment is cancelled, the stale membership equals the target, although the group may consist only of
// the other replicas by now.
func (a *Actor) maybeComplete(c *kit.Context, replica *partition.Replica) {
	p, found := a.image.TopicByID(replica.TopicID).Partition(replica.Partition)
	if len(p.Dismissed) > 0 {
		a.scheduleWitnessCheck(c)
	}
	l := replica.Leadership()
	if _, told := a.completing[p.Group]; told || !found || !reassigned(p, l, replica.Members()) {
		return
	}
	a.completing[p.Group] = controller.CompleteReassignment{
		ID: replica.TopicID, Partition: replica.Partition, Target: p.Target(), Epoch: p.Epoch,
	}
	replica.Core.Tell(group.Propose{
		Request: group.Confirm{Term: uint64(l.Epoch)}, ReplyTo: c.Self(), Token: confirmToken | uint64(p.Group),
	})
}

// onConfirmed tells the controller, unless the leadership or the members have changed meanwhile.
func (a *Actor) onConfirmed(c *kit.Context, m group.Proposed) {
	id := wal.GroupID(m.Token &^ confirmToken)
	if m.Err != nil || !a.ended(id) {
		c.After(completeAfter, complete{group: id})
		return
	}
	a.options.Metadata.Tell(metadata.Submit{Request: a.completing[id], ReplyTo: c.Self(), Token: uint64(id)})
}

// onCompleted handles the controller's replies. For a reassignment, it schedules another check if the
// controller did not record the completion, or if the next reassignment has finished meanwhile.
func (a *Actor) onCompleted(c *kit.Context, m metadata.Submitted) {
	if m.Token&recoveryToken != 0 {
		a.onReconfigured(c, m)
		return
	}
	if m.Token == witnessToken {
		return // the next check finds the rest
	}
	id := wal.GroupID(m.Token)
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Uint64("group", m.Token).
			Msg("cannot record the end of a reassignment yet; retrying")
	} else if !a.ended(id) {
		delete(a.completing, id)
		return
	}
	c.After(completeAfter, complete{group: id})
}

// ended reports whether a group that this node leads has finished a reassignment that the image still
// shows.
func (a *Actor) ended(id wal.GroupID) bool {
	replica := a.local(id)
	if replica == nil {
		return false
	}
	p, found := a.image.TopicByID(replica.TopicID).Partition(replica.Partition)
	return found && reassigned(p, replica.Leadership(), replica.Members())
}

func (a *Actor) onComplete(c *kit.Context, m complete) {
	delete(a.completing, m.group)
	if replica := a.local(m.group); replica != nil {
		a.maybeComplete(c, replica)
	}
}

// maxBalanceTransfers bounds the leadership transfers of one round of preferred leader election, so that
// clients do not all have to find new leaders at once when a node comes back.
const maxBalanceTransfers = 100

// onBalance runs one round of preferred leader election: it transfers the leadership of partitions to their
// preferred replicas, where those are eligible.
func (a *Actor) onBalance(c *kit.Context) {
	a.sweepLeaders()
	a.scheduleWitnessCheck(c)
	if a.image == nil {
		return
	}
	left := maxBalanceTransfers
	a.options.Table.Each(func(topic *partition.Topic) bool {
		current := a.image.TopicByID(topic.ID)
		for _, replica := range topic.Replicas {
			if replica == nil {
				continue
			}
			p, found := current.Partition(replica.Partition)
			if found && left > 0 && prefersAnother(p, replica, a.options.NodeID, a.canLead) {
				left--
				replica.Core.Tell(group.Transfer{To: uint64(p.Preferred()), ReplyTo: c.Self()})
			}
		}
		return left > 0
	})
}

// prefersAnother reports whether this node leads a partition whose preferred replica is on another node and
// eligible: it is a voter, it is in the ISR, and its node is not shutting down.
func prefersAnother(
	p image.Partition, replica *partition.Replica, node int32, canLead func(int32) bool,
) bool {
	l, members, preferred := replica.Leadership(), replica.Members(), p.Preferred()
	broker := preferred.Broker()
	if !l.Ready || broker == node || members == nil {
		return false
	}
	return l.HasInSync(broker) && canLead(broker) && slices.Contains(members.Voters, uint64(preferred))
}
