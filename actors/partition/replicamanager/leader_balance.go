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

// leaderBalancer queues the leaderships that another node should have, and starts their transfers.
type leaderBalancer struct {
	cluster *clusterView
	index   *groupIndex
	actors  *replicaActors
	health  *health.Monitor
	queue   []wal.GroupID // the oldest first
}

// checkAll queues every leadership that another node should have.
func (lb *leaderBalancer) checkAll(c *kit.Context) {
	for topic := range lb.index.table.Each {
		current := lb.cluster.image.TopicByID(topic.ID)
		for index, replica := range topic.Replicas {
			if p, found := current.Partition(int32(index)); found {
				lb.check(c, p, replica)
			}
		}
	}
}

// check queues the leadership of a replica, which may be nil, if another node should have it.
func (lb *leaderBalancer) check(c *kit.Context, p image.Partition, replica *partition.Replica) {
	if _, found := lb.betterLeader(p, replica); !found {
		return
	}
	if local := lb.actors.hosting(replica); local != nil && !local.queued {
		if len(lb.queue) == 0 {
			c.After(transferInterval, transferQueued{})
		}
		local.queued, lb.queue = true, append(lb.queue, p.Group)
	}
}

// onTransferQueued starts the next transfers, as far as they are still wanted.
func (lb *leaderBalancer) onTransferQueued(c *kit.Context) {
	count := min(len(lb.queue), maxBalanceTransfers)
	for _, id := range lb.queue[:count] {
		p, local := lb.actors.assigned(id)
		if local == nil {
			continue
		}
		local.queued = false
		if to, found := lb.betterLeader(p, local.replica); found {
			local.replica.Core.Tell(group.Transfer{To: to, ReplyTo: c.Self()})
		}
	}
	if lb.queue = lb.queue[count:]; len(lb.queue) > 0 {
		c.After(transferInterval, transferQueued{})
	}
}

// betterLeader reports whether replica leads its partition although a voter in the ISR should. It returns
// the preferred replica, or 0 if the group is to choose, which spreads the leaderships evenly.
func (lb *leaderBalancer) betterLeader(p image.Partition, replica *partition.Replica) (uint64, bool) {
	if replica == nil {
		return 0, false
	}
	l, members := replica.Leadership(), replica.Members()
	if !currentMembers(l, members) {
		return 0, false
	}
	eligible := func(id uint64) bool {
		node := image.ReplicaID(id).Broker()
		return node != lb.cluster.self && l.HasInSync(node) && lb.cluster.canLead(node)
	}
	preferred, healthy := uint64(p.Preferred()), lb.health.Grade(p.Preferred().Broker()) == health.Healthy
	if healthy && slices.Contains(members.Voters, preferred) && eligible(preferred) {
		return preferred, true
	}
	if to := lb.leaderInRacks(p, replica, members.Voters, eligible); to != 0 {
		return to, true
	}
	return 0, lb.cluster.avoidsLeading(lb.cluster.self) && slices.ContainsFunc(members.Voters, eligible)
}

// leaderInRacks returns a healthy voter in a rack that the topic prefers, if this node should not lead or is
// in none of them. It returns 0 otherwise. Such a voter stands in for a preferred replica that cannot lead.
func (lb *leaderBalancer) leaderInRacks(
	p image.Partition, replica *partition.Replica, voters []uint64, eligible func(uint64) bool,
) uint64 {
	self := lb.cluster.self
	if p.Pinned || p.Preferred().Broker() == self && !lb.cluster.avoidsLeading(self) {
		return 0
	}
	racks := kafkaconfig.LeaderRacksOf(kafkaconfig.LayersOf(lb.cluster.image, self, nil, nil),
		lb.cluster.image.TopicByID(replica.TopicID))
	inRacks := func(node int32) bool {
		return lb.cluster.image.Broker(node) != nil && slices.Contains(racks, lb.cluster.image.Broker(node).Rack)
	}
	if inRacks(self) && !lb.cluster.avoidsLeading(self) {
		return 0
	}
	candidates := slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool {
		node := image.ReplicaID(id).Broker()
		return !inRacks(node) || !eligible(id) || lb.health.Grade(node) != health.Healthy
	})
	if len(candidates) == 0 {
		return 0
	}
	return candidates[uint64(p.Group)%uint64(len(candidates))]
}
