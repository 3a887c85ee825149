package kafkaclient

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// tellMetadata gives m a response in which all partitions of "orders" have one leader and epoch.
func tellMetadata(m *Metadata, at time.Duration, id byte, partitions, leader, epoch int32) {
	topic := kmsg.MetadataResponseTopic{Topic: new("orders"), TopicID: [16]byte{id}}
	for i := range partitions {
		topic.Partitions = append(topic.Partitions,
			kmsg.MetadataResponseTopicPartition{Partition: i, Leader: leader, LeaderEpoch: epoch})
	}
	m.onResponse(nil, &kmsg.MetadataResponse{
		Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1, Host: "a"}, {NodeID: 2, Host: "b"}},
		Topics:  []kmsg.MetadataResponseTopic{topic},
	}, nil, time.Unix(0, 0).Add(at))
}

func TestStaleMetadataLowersNeitherEpochNorCountNorTopicID(t *testing.T) {
	var m Metadata
	topic := m.Topic("orders")
	expect := func(after string, id byte, partitions int, leader Leader) {
		t.Helper()
		if topic.ID[0] != id || len(topic.Leaders) != partitions || topic.Leader(0) != leader {
			t.Fatalf("after %s: got id %d and %v", after, topic.ID[0], topic.Leaders)
		}
	}
	tellMetadata(&m, 0, 1, 3, 2, 7)
	tellMetadata(&m, 0, 1, 2, 1, 6)
	expect("a stale response", 1, 3, Leader{"b:0", 7})
	tellMetadata(&m, 0, 1, 4, 1, 6)
	expect("a stale response with a new partition", 1, 4, Leader{"b:0", 7})
	if !m.rotate {
		t.Error("two stale responses do not lead to another broker")
	}
	tellMetadata(&m, 0, 2, 1, 1, 3)
	expect("the topic was created again", 2, 1, Leader{"a:0", 3})
	tellMetadata(&m, 0, 1, 4, 2, 7)
	expect("a response about the deleted topic", 2, 1, Leader{"a:0", 3})

	for i := range rotateAfter + 1 {
		expect("a few stale responses", 2, 1, Leader{"a:0", 3})
		if tellMetadata(&m, time.Duration(i)*7*time.Second, 2, 1, 2, 1); topic.Leader(0).Epoch == 1 {
			break
		}
	}
	expect("the whole cluster went back", 2, 1, Leader{"b:0", 1})
}
