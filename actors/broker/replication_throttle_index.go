package broker

import (
	"cmp"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/wal"
)

// throttleIndex finds the partitions that may be throttled by their Raft groups. The first transfer that
// meets a new image updates it, and reads only the partitions of the topics that have changed.
type throttleIndex struct {
	last atomic.Pointer[throttledSet]
}

// throttledSet is the index of one image. Its maps do not change.
type throttledSet struct {
	image      *image.Image
	byTopic    map[*image.Topic][]throttledPartition
	partitions map[wal.GroupID]throttledPartition
	incoming   map[int32]int64 // the number of moves to each node
	growth     map[movedReplica]*throttle.Growth
}

type throttledPartition struct {
	*image.Partition
	topic *image.Topic
}

type movedReplica struct {
	group   wal.GroupID
	replica image.ReplicaID
}

// moved returns the replicas that the reconciler is adding.
func (p throttledPartition) moved() []image.ReplicaID {
	if p.Reason == image.ByHand {
		return nil
	}
	return p.Adding
}

// current returns the index of the newest image. It reads the image after the index, so it never goes back.
func (x *throttleIndex) current(newest func() *image.Image) *throttledSet {
	for {
		last := x.last.Load()
		i := newest()
		if last != nil && last.image == i {
			return last
		}
		if next := cmp.Or(last, new(throttledSet)).update(i); x.last.CompareAndSwap(last, next) {
			return next
		}
	}
}

func (s *throttledSet) update(i *image.Image) *throttledSet {
	next := &throttledSet{
		image: i, byTopic: make(map[*image.Topic][]throttledPartition, i.TopicCount()),
		partitions: map[wal.GroupID]throttledPartition{}, incoming: map[int32]int64{},
		growth: map[movedReplica]*throttle.Growth{},
	}
	for topic := range i.Topics() {
		partitions, unchanged := s.byTopic[topic]
		if !unchanged {
			partitions = throttledPartitions(topic)
		}
		next.byTopic[topic] = partitions
		for _, p := range partitions {
			next.partitions[p.Group] = p
			for _, replica := range p.moved() {
				key := movedReplica{p.Group, replica}
				next.growth[key] = cmp.Or(s.growth[key], new(throttle.Growth))
				next.incoming[replica.Broker()]++
			}
		}
	}
	return next
}

func throttledPartitions(topic *image.Topic) (found []throttledPartition) {
	configured := topic.Configs[kafka.LeaderThrottled] != "" || topic.Configs[kafka.FollowerThrottled] != ""
	for at := range topic.Partitions {
		if p := (throttledPartition{&topic.Partitions[at], topic}); configured || len(p.moved()) > 0 {
			found = append(found, p)
		}
	}
	return found
}
