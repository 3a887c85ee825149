package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// This file transfers the leaderships that this node should not have: all of them while it is in maintenance
// or excluded, and otherwise those whose preferred replica can lead (preferred leader election), or else
// another replica in a rack that the topic prefers.
//
//	event                                             partitions that are checked
//	Options.BalanceInterval has passed                all
//	the state of a node has changed                   all
//	the reconciler has reassigned a partition         that one
//	in maintenance: a new leader, ISR or assignment   that one
//	in maintenance: a transfer has failed             that one
//
// After a reassignment by a client, the leader stays until ElectLeaders or the periodic check, as in Kafka.

// At most maxBalanceTransfers transfers start every transferInterval, so that clients do not all have to find
// new leaders at once.
const (
	maxBalanceTransfers = 200
	transferInterval    = 100 * time.Millisecond
)

// transferQueued is the timer message that starts the next transfers. The timer runs while any are queued.
type transferQueued struct{}

// onBalance runs the periodic checks.
func (a *Actor) onBalance(c *kit.Context) {
	a.sweepLeaders()
	a.followRoutes(c, a.options.view())
	a.syncIndirect()
	a.scheduleWitnessCheck(c)
	if a.image != nil {
		a.checkLeaderships(c)
	}
}

// checkLeaderships queues every leadership that another node should have.
func (a *Actor) checkLeaderships(c *kit.Context) {
	for topic := range a.options.Table.Each {
		current := a.image.TopicByID(topic.ID)
		for index, replica := range topic.Replicas {
			if p, found := current.Partition(int32(index)); found {
				a.checkLeadership(c, p, replica)
			}
		}
	}
}

// checkLeadership queues the leadership of a replica, which may be nil, if another node should have it.
func (a *Actor) checkLeadership(c *kit.Context, p image.Partition, replica *partition.Replica) {
	if _, found := a.betterLeader(p, replica); !found {
		return
	}
	one := a.hosting(replica)
	if one == nil || one.queued {
		return
	}
	if len(a.transferQueue) == 0 {
		a.timers.After(c, transferInterval, transferQueued{})
	}
	one.queued, a.transferQueue = true, append(a.transferQueue, p.Group)
}

// onTransferQueued starts the next transfers, as far as they are still wanted.
func (a *Actor) onTransferQueued(c *kit.Context) {
	count := min(len(a.transferQueue), maxBalanceTransfers)
	for _, id := range a.transferQueue[:count] {
		p, one := a.assigned(id)
		if one == nil {
			continue
		}
		one.queued = false
		if to, found := a.betterLeader(p, one.replica); found {
			one.replica.Core.Tell(group.Transfer{To: to, ReplyTo: c.Self()})
		}
	}
	if a.transferQueue = a.transferQueue[count:]; len(a.transferQueue) > 0 {
		a.timers.After(c, transferInterval, transferQueued{})
	}
}

// onTransferFailed tries again if this node is in maintenance. Otherwise the periodic check does, because
// writes wait during each attempt.
func (a *Actor) onTransferFailed(c *kit.Context, id wal.GroupID) {
	if p, one := a.assigned(id); one != nil && a.avoidsLeading(a.options.NodeID) {
		a.checkLeadership(c, p, one.replica)
	}
}

// betterLeader reports whether replica leads its partition although a voter in the ISR should. to is the
// preferred replica, or 0 if the group is to choose, which spreads the leaderships evenly.
func (a *Actor) betterLeader(p image.Partition, replica *partition.Replica) (to uint64, found bool) {
	if replica == nil {
		return 0, false
	}
	l, members := replica.Leadership(), replica.Members()
	if !currentMembers(l, members) {
		return 0, false
	}
	eligible := func(id uint64) bool {
		node := image.ReplicaID(id).Broker()
		return node != a.options.NodeID && l.HasInSync(node) && a.canLead(node) && !a.avoidsLeading(node)
	}
	preferred, healthy := uint64(p.Preferred()), a.options.Health.Grade(p.Preferred().Broker()) == health.Healthy
	if healthy && slices.Contains(members.Voters, preferred) && eligible(preferred) {
		return preferred, true
	}
	if to := a.leaderInRacks(p, replica, members.Voters, eligible); to != 0 {
		return to, true
	}
	return 0, a.avoidsLeading(a.options.NodeID) && slices.ContainsFunc(members.Voters, eligible)
}

// leaderInRacks returns a healthy voter in a rack that the topic prefers, if this node should not lead or is
// in none of them. It returns 0 otherwise. Such a voter stands in for a preferred replica that cannot lead.
func (a *Actor) leaderInRacks(
	p image.Partition, replica *partition.Replica, voters []uint64, eligible func(uint64) bool,
) uint64 {
	self := a.options.NodeID
	if p.Pinned || p.Preferred().Broker() == self && !a.avoidsLeading(self) {
		return 0
	}
	racks := kafkaconfig.LeaderRacksOf(kafkaconfig.LayersOf(a.image, self, nil, nil),
		a.image.TopicByID(replica.TopicID))
	inRacks := func(node int32) bool {
		return a.image.Broker(node) != nil && slices.Contains(racks, a.image.Broker(node).Rack)
	}
	if inRacks(self) && !a.avoidsLeading(self) {
		return 0
	}
	candidates := slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool {
		node := image.ReplicaID(id).Broker()
		return !inRacks(node) || !eligible(id) || a.options.Health.Grade(node) != health.Healthy
	})
	if len(candidates) == 0 {
		return 0
	}
	return candidates[uint64(p.Group)%uint64(len(candidates))]
}

func (a *Actor) avoidsLeading(node int32) bool { return a.image.AvoidsLeading(node) }
