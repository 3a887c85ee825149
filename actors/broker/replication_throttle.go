package broker

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/wal"
)

// replicationThrottle decides how fast the snapshot transfers of this node may be. Any goroutine may use it.
type replicationThrottle struct {
	node      int32
	moveRate  int64 // reconciler.move_rate; negative if it is unlimited, and 0 if adaptive decides
	adaptive  *throttle.Adaptive
	slots     int64 // the throttled transfers that a node receives at a time
	image     func() *image.Image
	brokerInt func(name string) int64
	table     *partition.Table
	index     throttleIndex
}

func (r *resources) newReplicationThrottle() *replicationThrottle {
	settings, configs := r.options.Config, r.configs()
	return &replicationThrottle{
		node: settings.NodeID, moveRate: int64(settings.Reconciler.MoveRate),
		adaptive: r.moves, slots: int64(r.options.throttledCatchups), image: r.current.Image, table: r.table,
		brokerInt: func(name string) int64 { return configs().BrokerInt(name) },
	}
}

// configured returns the leader or follower replication throttle of a Raft group (KIP-73). It reads the topic
// and broker configs that kafka-reassign-partitions --throttle sets.
func (t *replicationThrottle) configured(group wal.GroupID, sends bool) throttle.Limit {
	rate, replicas := kafka.FollowerThrottle, kafka.FollowerThrottled
	if sends {
		rate, replicas = kafka.LeaderThrottle, kafka.LeaderThrottled
	}
	return func() (perSecond int64, throttled bool) {
		if perSecond = t.brokerInt(rate); perSecond == math.MaxInt64 {
			return 0, false
		}
		p, found := t.index.current(t.image).partitions[group]
		return perSecond, found && kafka.Throttled(p.topic, replicas, p.Index, t.node)
	}
}

// move returns the limit of a transfer to a node. It applies only to a replica that the reconciler adds, so
// an existing follower of a moving partition catches up at full speed. A leader throttle replaces it.
func (t *replicationThrottle) move(group wal.GroupID, to int32) throttle.MoveLimit {
	configured := t.configured(group, true)
	return func() (throttle.Move, bool) {
		if _, replaced := configured(); replaced && to != t.node || t.moveRate < 0 {
			return throttle.Move{}, false
		}
		index := t.index.current(t.image)
		p, found := index.partitions[group]
		if !found {
			return throttle.Move{}, false
		}
		at := slices.IndexFunc(p.moved(), func(r image.ReplicaID) bool { return r.Broker() == to })
		if at < 0 {
			return throttle.Move{}, false
		}
		growth := index.growth[movedReplica{group, p.moved()[at]}]
		move := throttle.Move{PerSecond: t.moveRate, Incoming: max(min(index.incoming[to], t.slots), 1)}
		if t.moveRate == 0 {
			move = t.adaptive.Move(to, move.Incoming, slices.Contains(urgentReasons, p.Reason))
		}
		move.Exempt = func(bytes int64) int64 {
			if replica := t.table.LookupID(p.topic.ID, p.Index); replica != nil {
				return growth.Exempt(replica.Appended(), bytes)
			}
			return 0
		}
		return move, true
	}
}

// urgentReasons are those of the moves for partitions that have fewer replicas than they should.
var urgentReasons = []image.Reason{image.ForRepair, image.ForGrowth}

// moveBacklog returns what is left of the controller's plan, which may be nil.
func moveBacklog(plan *reconciler.Report) throttle.Backlog {
	if plan == nil {
		return throttle.Backlog{}
	}
	return throttle.Backlog{
		Bytes: plan.BytesLeft,
		Urgent: slices.ContainsFunc(urgentReasons, func(reason image.Reason) bool {
			return plan.RunningByReason[reason.String()] > 0
		}),
	}
}
