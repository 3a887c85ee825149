package sim

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// worker is a share consumer. It has one connection at a time, to the leader of one of its partitions.
type worker struct {
	coordinated  // of its heartbeats
	shareGroup   *shareGroup
	starts       int // responses to requests from before the last start are ignored
	epoch        int32
	places       []history.Place // that it is to take records of
	shifts       int
	shareSession *shareSession // nil: it has no connection
}

func (k *worker) startIn(most time.Duration) {
	k.world.scheduler.after(k.world.scheduler.between(0, most), k.start)
}

func (k *worker) start() {
	k.starts++
	k.epoch, k.places = 0, nil
	k.beat()
	k.work()
}

// next calls f after a time, unless the worker has died by then.
func (k *worker) next(after time.Duration, f func()) {
	generation := k.starts
	k.world.scheduler.after(after, func() {
		if k.starts == generation {
			f()
		}
	})
}

// pause is the one before something is tried again.
func (k *worker) pause() time.Duration {
	return k.world.scheduler.between(20*time.Millisecond, 400*time.Millisecond)
}

// die ends the consumer while it holds acquired records. Sometimes the consumer notifies the group.
func (k *worker) die() {
	if k.world.scheduler.chance(0.3) {
		r := k.heartbeat()
		r.MemberEpoch = -1
		k.toCoordinator(r, func(kmsg.Response, error) {})
	}
	k.starts++
	k.startIn(10 * time.Second)
}

func (k *worker) member() string { return fmt.Sprintf("%s.%d", k.name, k.starts) }

func (k *worker) heartbeat() *kmsg.ShareGroupHeartbeatRequest {
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.Version, r.GroupID, r.MemberID, r.MemberEpoch = 1, crewName, k.member(), k.epoch
	return r
}

// beat sends a heartbeat and receives the consumer's assignment.
func (k *worker) beat() {
	r := k.heartbeat()
	if k.epoch == 0 {
		for _, one := range k.shareGroup.places {
			r.SubscribedTopicNames = append(r.SubscribedTopicNames, one.Topic) // each as often as it likes
		}
	}
	generation := k.starts
	k.toCoordinator(r, func(body kmsg.Response, err error) {
		switch {
		case k.starts != generation:
		case err != nil:
			k.at = 0
			k.next(k.pause(), k.beat)
		default:
			k.heard(body.(*kmsg.ShareGroupHeartbeatResponse))
		}
	})
}

func (k *worker) heard(m *kmsg.ShareGroupHeartbeatResponse) {
	switch code := protocol.Code(m.ErrorCode); code {
	case protocol.None:
		k.epoch = m.MemberEpoch
		if m.Assignment != nil {
			k.places = nil
			for _, topic := range m.Assignment.TopicPartitions {
				for _, index := range topic.Partitions {
					name := k.world.image.TopicByID(topic.TopicID).Name
					k.places = append(k.places, history.Place{Topic: name, Partition: index})
				}
			}
		}
		k.next(time.Duration(m.HeartbeatIntervalMillis)*time.Millisecond, k.beat)
	case protocol.NotCoordinator, protocol.CoordinatorNotAvailable, protocol.CoordinatorLoadInProgress,
		protocol.RequestTimedOut:
		k.at = 0
		k.next(k.pause(), k.beat)
	case protocol.UnknownMemberID, protocol.FencedMemberEpoch, protocol.GroupIDNotFound:
		k.epoch = 0
		k.next(k.pause(), k.beat)
	default:
		k.world.violate("%s is refused: %s", k.name, code)
	}
}

// work opens a share session with the leader of an assigned partition.
func (k *worker) work() {
	if k.shareGroup.closed {
		return
	}
	if len(k.places) == 0 {
		k.next(k.pause(), k.work)
		return
	}
	k.shifts++
	s := &shareSession{worker: k, generation: k.starts, member: k.member(), at: k.shareGroup.now()}
	s.caller = caller{world: k.world, name: fmt.Sprintf("%s.%d", k.name, k.shifts)}
	s.pause = time.Millisecond
	if k.world.scheduler.chance(0.2) {
		s.pause = 100 * time.Millisecond
	}
	s.ended = s.over
	place := k.places[k.world.scheduler.random.IntN(len(k.places))]
	node := k.node(place)
	if !s.dial(node) {
		k.next(k.pause(), k.work)
		return
	}
	k.shareSession, s.node = s, s.line.process.name()
	for _, one := range k.places {
		if one == place || k.world.hints[one].node == node {
			s.places = append(s.places, one)
		}
	}
	s.enter()
}
