package broker

import (
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// stateNode asks a node about the state of a share group in the one partition of a topic.
type stateNode struct {
	t     *testing.T
	node  *Running
	topic [16]byte
}

func (s *stateNode) ask(body kmsg.Request) kmsg.Response {
	s.t.Helper()
	got := askNode[Responded](s.t, s.node, func(a kit.Address) any { return Request{Body: body, ReplyTo: a} })
	if got.Err != nil {
		s.t.Fatal(got.Err)
	}
	return got.Body
}

func (s *stateNode) begin(epoch int32, start int64) protocol.Code {
	r := kmsg.NewPtrInitializeShareGroupStateRequest()
	r.GroupID = "workers"
	r.Topics = []kmsg.InitializeShareGroupStateRequestTopic{{TopicID: s.topic,
		Partitions: []kmsg.InitializeShareGroupStateRequestTopicPartition{{StateEpoch: epoch, StartOffset: start}}}}
	return protocol.Code(s.ask(r).(*kmsg.InitializeShareGroupStateResponse).Topics[0].Partitions[0].ErrorCode)
}

func (s *stateNode) write(epoch int32, batches ...kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch) protocol.Code {
	r := kmsg.NewPtrWriteShareGroupStateRequest()
	r.Version, r.GroupID = 1, "workers"
	r.Topics = []kmsg.WriteShareGroupStateRequestTopic{{TopicID: s.topic,
		Partitions: []kmsg.WriteShareGroupStateRequestTopicPartition{{
			StateEpoch: 3, LeaderEpoch: epoch, StartOffset: -1, StateBatches: batches,
		}}}}
	return protocol.Code(s.ask(r).(*kmsg.WriteShareGroupStateResponse).Topics[0].Partitions[0].ErrorCode)
}

func (s *stateNode) read() kmsg.ReadShareGroupStateResponseTopicPartition {
	r := kmsg.NewPtrReadShareGroupStateRequest()
	r.GroupID = "workers"
	r.Topics = []kmsg.ReadShareGroupStateRequestTopic{{TopicID: s.topic,
		Partitions: []kmsg.ReadShareGroupStateRequestTopicPartition{{LeaderEpoch: -1}}}}
	return s.ask(r).(*kmsg.ReadShareGroupStateResponse).Topics[0].Partitions[0]
}

func (s *stateNode) summary() kmsg.ReadShareGroupStateSummaryResponseTopicPartition {
	r := kmsg.NewPtrReadShareGroupStateSummaryRequest()
	r.Version, r.GroupID = 1, "workers"
	r.Topics = []kmsg.ReadShareGroupStateSummaryRequestTopic{{TopicID: s.topic,
		Partitions: []kmsg.ReadShareGroupStateSummaryRequestTopicPartition{{LeaderEpoch: -1}}}}
	return s.ask(r).(*kmsg.ReadShareGroupStateSummaryResponse).Topics[0].Partitions[0]
}

func (s *stateNode) forget() protocol.Code {
	r := kmsg.NewPtrDeleteShareGroupStateRequest()
	r.GroupID = "workers"
	r.Topics = []kmsg.DeleteShareGroupStateRequestTopic{{TopicID: s.topic,
		Partitions: []kmsg.DeleteShareGroupStateRequestTopicPartition{{}}}}
	return protocol.Code(s.ask(r).(*kmsg.DeleteShareGroupStateResponse).Topics[0].Partitions[0].ErrorCode)
}

// reloader asks who keeps the state of the group in a partition.
func (s *stateNode) reloader(partition string) kmsg.FindCoordinatorResponseCoordinator {
	r := kmsg.NewPtrFindCoordinatorRequest()
	r.Version, r.CoordinatorType = 6, 2
	r.CoordinatorKeys = []string{"work:ers:" + image.TopicID(s.topic).String() + ":" + partition}
	return s.ask(r).(*kmsg.FindCoordinatorResponse).Coordinators[0]
}

// TestThePartitionKeepsTheStateOfItsShareGroups asks as the brokers of Kafka do, and again after a restart.
func TestThePartitionKeepsTheStateOfItsShareGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := memoryDisk()
		s := &stateNode{t: t, node: embedded(t, d, memnet.New(), "here", nil)}
		createTopic(t, s.node, "orders")
		metadata := kmsg.NewPtrMetadataRequest()
		metadata.Version, metadata.Topics = 12, []kmsg.MetadataRequestTopic{{Topic: new("orders")}}
		s.topic = s.ask(metadata).(*kmsg.MetadataResponse).Topics[0].TopicID

		if found := s.reloader("0"); found.ErrorCode != 0 || found.Host != "here" {
			t.Errorf("got %+v for the keeper, want the leader of the partition", found)
		}
		if code := protocol.Code(s.reloader("x").ErrorCode); code != protocol.InvalidRequest {
			t.Errorf("got %v for a key that is none, want INVALID_REQUEST", code)
		}
		if got := s.summary(); got.ErrorCode != 0 || got.StartOffset != -1 {
			t.Errorf("got %+v before the group begins, want no start offset", got)
		}
		if got := protocol.Code(s.read().ErrorCode); got != protocol.InvalidRequest {
			t.Errorf("got %v before the group begins, want INVALID_REQUEST", got)
		}
		if code := s.begin(3, 10); code != protocol.None {
			t.Fatal(code)
		}
		if code := s.begin(2, 10); code != protocol.FencedStateEpoch {
			t.Errorf("got %v for an old state epoch, want FENCED_STATE_EPOCH", code)
		}
		leads := s.summary().LeaderEpoch
		accepted := kmsg.WriteShareGroupStateRequestTopicPartitionStateBatch{
			FirstOffset: 12, LastOffset: 14, DeliveryState: 2, DeliveryCount: 1,
		}
		if code := s.write(leads-1, accepted); code != protocol.FencedLeaderEpoch {
			t.Errorf("got %v for an old leader epoch, want FENCED_LEADER_EPOCH", code)
		}
		if code := s.write(leads, accepted); code != protocol.None {
			t.Fatal(code)
		}
		before := s.read()
		if len(before.StateBatches) != 1 || before.StartOffset != 10 || before.StateEpoch != 3 {
			t.Errorf("got %+v, want three records accepted", before)
		}
		stopNode(t, s.node)

		s.node = embedded(t, d, memnet.New(), "here", nil)
		defer stopNode(t, s.node)
		if after := s.read(); !reflect.DeepEqual(after, before) {
			t.Errorf("got %+v after a restart, want %+v", after, before)
		}
		if got := s.summary(); got.DeliveryCompleteCount != 3 || got.LeaderEpoch <= leads {
			t.Errorf("got %+v, want three complete deliveries, and a later epoch", got)
		}
		for range 2 {
			if code := s.forget(); code != protocol.None {
				t.Errorf("got %v, want the group forgotten", code)
			}
		}
		if got := s.summary(); got.StartOffset != -1 {
			t.Errorf("got %+v of a forgotten group, want no start offset", got)
		}
	})
}
