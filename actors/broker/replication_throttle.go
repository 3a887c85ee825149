package broker

import (
	"math"

	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/wal"
)

// replicationThrottle returns a function that gives the leader or follower replication throttle of a Raft
// group (KIP-73). It reads the topic and broker configs that kafka-reassign-partitions --throttle sets. The
// moves of the reconciler are limited by reconciler.move_rate.
func (a *Actor) replicationThrottle() func(group wal.GroupID, sends bool) throttle.Limit {
	node, current, configs := a.options.Config.NodeID, a.current, a.configs()
	moveRate := int64(a.options.Config.Reconciler.MoveRate)
	return func(group wal.GroupID, sends bool) throttle.Limit {
		rate, replicas := kafka.FollowerThrottle, kafka.FollowerThrottled
		if sends {
			rate, replicas = kafka.LeaderThrottle, kafka.LeaderThrottled
		}
		var id image.TopicID
		var index int32
		return func() (perSecond int64, throttled bool) {
			perSecond = configs().BrokerInt(rate)
			i := current.Image()
			if id.IsZero() {
				id, index = partitionOf(i, group)
			}
			topic := i.TopicByID(id)
			if perSecond != math.MaxInt64 && topic != nil && kafka.Throttled(topic, replicas, index, node) {
				return perSecond, true
			}
			p, _ := topic.Partition(index)
			return moveRate, moveRate > 0 && p.Reason != image.ByHand
		}
	}
}

// partitionOf returns the partition of a Raft group, or the zero topic id for the metadata log. It scans all
// partitions, which a transfer needs only once.
func partitionOf(i *image.Image, group wal.GroupID) (topic image.TopicID, index int32) {
	for one := range i.Topics() {
		for _, p := range one.Partitions {
			if p.Group == group {
				return one.ID, p.Index
			}
		}
	}
	return image.TopicID{}, 0
}
