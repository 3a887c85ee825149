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

// completeAfter is the pause before the controller is told again of the end of a reassignment.
const completeAfter = time.Second

// confirmToken marks the answers of groups that were asked whether this node leads. The rest is the group.
const confirmToken = 1 << 63

// wanted returns the intended members of a partition's group. Replicas that leave are not among them: the
// group always adds the new ones first and removes the old ones after that.
func wanted(p image.Partition) group.Want {
	return group.Want{Voters: numbers(p.Voters()), Preferred: uint64(p.Preferred())}
}

// asFounded tells whether a partition has the replicas that it was created with, and never had others. As a
// rule its group has them as members, so that there is nothing to tell ten thousand groups at every start.
func asFounded(p image.Partition) bool {
	return p.NextAddition <= 1 && slices.Equal(p.Founders, p.Voters())
}

// lacksVoters tells whether a group that is led here has fewer voters than it began with. One that is as
// founded has, if replicas were to leave and that was called off after the group had put them out.
func lacksVoters(p image.Partition, m *group.MembersChanged) bool {
	return m != nil && len(m.Voters) < len(p.Founders)
}

func sameWant(a, b group.Want) bool {
	return a.Preferred == b.Preferred && slices.Equal(a.Voters, b.Voters)
}

// numbers returns replica ids as Raft has them.
func numbers(replicas []image.ReplicaID) []uint64 {
	ids := make([]uint64, 0, len(replicas))
	for _, replica := range replicas {
		ids = append(ids, uint64(replica))
	}
	return ids
}

// reassigned tells whether the group of a partition has exactly the members that its reassignment aims at, as
// the leader on this node knows.
func reassigned(p image.Partition, l *partition.Leadership, m *group.MembersChanged) bool {
	if !p.Reassigning() || !l.Ready || m == nil || m.Term != uint64(l.Epoch) {
		return false
	}
	if m.Changing || len(group.WithoutWitnesses(m.Learners)) > 0 {
		return false
	}
	target := slices.Sorted(slices.Values(numbers(p.Target())))
	return slices.Equal(slices.Sorted(slices.Values(group.WithoutWitnesses(m.Voters))), target)
}

// maybeComplete begins to tell the controller that a reassignment is complete. The leader of the group
// repeats that until the image shows it, so neither a change of the controller nor one of the leader leaves
// it open for ever.
//
// The replicas that leave are deleted then, so the group has to confirm first that this node still leads. A
// leader that was deposed and does not know it has the members from before a move. If that move is called
// off, they are the ones that are wanted, while the group may have only the others by now.
func (a *Actor) maybeComplete(c *kit.Context, replica *partition.Replica) {
	p, found := a.image.TopicByID(replica.TopicID).Partition(replica.Partition)
	if len(p.Dismissed) > 0 {
		a.seatSoon(c)
	}
	l := replica.Leadership()
	if _, told := a.completing[p.Group]; told || !found || !reassigned(p, l, replica.Members()) {
		return
	}
	a.completing[p.Group] = controller.CompleteReassignment{
		ID: replica.TopicID, Partition: replica.Partition, Target: p.Target(),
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

// onCompleted looks again after a while if the controller did not note the end of a reassignment, or if the
// next one has ended meanwhile.
func (a *Actor) onCompleted(c *kit.Context, m metadata.Submitted) {
	if m.Token&succeedToken != 0 {
		a.onSucceeded(c, m)
		return
	}
	if m.Token == seatToken {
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

// ended tells whether a group that is led here has ended a reassignment that the image still shows.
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

// maxHandovers bounds the leaderships that one look hands over, so that the clients of a node which comes
// back do not all have to look for their leaders at once.
const maxHandovers = 100

// onBalance hands leaderships to the preferred replicas of their partitions, where those can take them.
func (a *Actor) onBalance(c *kit.Context) {
	a.sweepLeaders()
	a.seatSoon(c)
	if a.image == nil {
		return
	}
	left := maxHandovers
	a.options.Table.Each(func(topic *partition.Topic) bool {
		current := a.image.TopicByID(topic.ID)
		for _, replica := range topic.Replicas {
			if replica == nil {
				continue
			}
			p, found := current.Partition(replica.Partition)
			if found && left > 0 && prefersAnother(p, replica, a.options.NodeID, a.stays) {
				left--
				replica.Core.Tell(group.Transfer{To: uint64(p.Preferred()), ReplyTo: c.Self()})
			}
		}
		return left > 0
	})
}

// prefersAnother tells whether this node leads a partition whose preferred replica is elsewhere and could
// lead: it votes, has everything, and its node stays.
func prefersAnother(p image.Partition, replica *partition.Replica, node int32, stays func(int32) bool) bool {
	l, members, preferred := replica.Leadership(), replica.Members(), p.Preferred()
	broker := preferred.Broker()
	if !l.Ready || broker == node || members == nil {
		return false
	}
	return l.HasInSync(broker) && stays(broker) && slices.Contains(members.Voters, uint64(preferred))
}
