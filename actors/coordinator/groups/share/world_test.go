package share

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/grouptest"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// world is a group with its log, the topics, and the leaders of all partitions.
type world struct {
	*testing.T
	g        *Group
	settings Settings
	now      time.Time
	log      grouptest.Log
	topics   map[string]records.Topic
	version  uint64
	leaders  map[TopicPartition]state83 // what they keep for the group
	refuses  protocol.Code              // of the leaders
}

// state83 is the state that a leader keeps.
type state83 struct {
	epoch int32
	start int64
}

func newWorld(t *testing.T) *world {
	w := &world{
		T: t, now: time.Unix(1000, 0), log: grouptest.Log{}, topics: map[string]records.Topic{},
		leaders: map[TopicPartition]state83{}, version: 1,
		settings: Settings{
			Session: 45 * time.Second, Heartbeat: 5 * time.Second, Interval: time.Second, MaxSize: 20,
		},
	}
	w.g = New("g", &w.settings)
	return w
}

// Version implements Topics.
func (w *world) Version() uint64 { return w.version }

// Topic implements Topics.
func (w *world) Topic(name string) (records.Topic, bool) {
	topic, exists := w.topics[name]
	return topic, exists
}

// TopicByID implements Topics.
func (w *world) TopicByID(id records.TopicID) (records.Topic, bool) {
	for _, topic := range w.topics {
		if topic.ID == id {
			return topic, true
		}
	}
	return records.Topic{}, false
}

// topic makes a topic, or gives it more partitions.
func (w *world) topic(name string, partitions int32) records.TopicID {
	id := records.TopicID{}
	copy(id[:], name)
	w.topics[name] = records.Topic{Name: name, ID: id, Partitions: partitions}
	w.version++
	return id
}

// commit writes what the group has to write.
func (w *world) commit() {
	w.log.Append(w.g.Take())
	w.g.Settle(true)
}

// serve has the leaders do one round of share-state operations, and reports whether there were any.
func (w *world) serve() bool {
	stateOps := w.g.TakeStateOps()
	for _, one := range stateOps {
		w.g.Finish(w.now, one.Number, w.carryOut(one))
		w.commit()
	}
	return len(stateOps) > 0
}

func (w *world) carryOut(one StateOp) Outcomes {
	outcomes := Outcomes{}
	for _, at := range one.Partitions {
		key := At(at.Topic, at.Partition)
		outcomes[key] = w.refuses
		had, known := w.leaders[key]
		switch {
		case w.refuses != protocol.None:
		case one.Drop:
			delete(w.leaders, key)
		case known && one.Epoch < had.epoch:
			outcomes[key] = protocol.FencedStateEpoch
		case !known || one.Epoch > had.epoch || at.Start >= 0:
			w.leaders[key] = state83{one.Epoch, at.Start}
		}
	}
	return outcomes
}

// restart builds the group from its log, as the next coordinator does.
func (w *world) restart() {
	w.Helper()
	g, err := Restore("g", w.log, &w.settings, w.now)
	if err != nil {
		w.Fatal(err)
	}
	w.g = g
}

// beat sends a heartbeat, whose topics are left out if there are none, and commits what comes of it.
func (w *world) beat(id string, epoch int32, names ...string) *kmsg.ShareGroupHeartbeatResponse {
	w.Helper()
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.Version, r.GroupID, r.MemberID, r.MemberEpoch, r.SubscribedTopicNames = 1, "g", id, epoch, names
	if err := Check(r); err != nil {
		return Refused(err)
	}
	response := w.g.Heartbeat(w.now, client{ID: "c", Host: "/h"}, r, w)
	w.commit()
	return response
}

// mustBeat does it, and expects no error.
func (w *world) mustBeat(id string, epoch int32, names ...string) *kmsg.ShareGroupHeartbeatResponse {
	w.Helper()
	response := w.beat(id, epoch, names...)
	if response.ErrorCode != 0 {
		w.Fatalf("got %s for %s: %v", protocol.Code(response.ErrorCode), id, response.ErrorMessage)
	}
	return response
}

// has returns the partitions that an answer gives a member; nil: it does not say.
func has(r *kmsg.ShareGroupHeartbeatResponse) records.Partitions {
	if r.Assignment == nil {
		return nil
	}
	lists := map[records.TopicID][]int32{}
	for _, topic := range r.Assignment.TopicPartitions {
		lists[topic.TopicID] = topic.Partitions
	}
	return records.PartitionsOf(lists)
}

func (w *world) mustHave(got, want records.Partitions) {
	w.Helper()
	if got == nil || !got.Equal(want) {
		w.Fatalf("got %v, want %v", got, want)
	}
}
