package logreader

import (
	"errors"
	"io"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// metadataOf describes a topic whose partitions have the given leaders.
func metadataOf(id byte, leaders ...int32) *kmsg.MetadataResponse {
	topic := kmsg.MetadataResponseTopic{TopicID: [16]byte{id}}
	for i, leader := range leaders {
		topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{Partition: int32(i), Leader: leader})
	}
	return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{topic}}
}

func TestALeaderIsCachedUntilARequestToItFails(t *testing.T) {
	client := &fakeClient{response: metadataOf(9, 1, 2)}
	leaders := NewLeaders(client)
	for i, step := range []struct {
		partition       int32
		leader, lookups int
		err             error
	}{{0, 1, 1, nil}, {0, 1, 1, io.EOF}, {1, 2, 1, nil}, {0, 3, 2, nil}, {1, 4, 2, nil}} {
		var got Reader
		err := leaders.Do(t.Context(), "orders", step.partition, func(reader Reader) error {
			got = reader
			return step.err
		})
		if !errors.Is(err, step.err) || len(client.requests) != step.lookups {
			t.Fatalf("step %d: got %v after %d lookups", i, err, len(client.requests))
		}
		if *got.Leader.(*kgo.Broker) != *client.Broker(step.leader) || got != (Reader{got.Leader, "orders", [16]byte{9}, step.partition}) {
			t.Errorf("step %d: got %+v at %+v", i, got, got.Leader)
		}
		client.response = metadataOf(9, 3, 4)
	}
}

func TestAFailedLookupSaysWhyAndIsNotCached(t *testing.T) {
	for want, response := range map[error]*kmsg.MetadataResponse{
		ErrRecreated:                  metadataOf(8, 1),
		kerr.LeaderNotAvailable:       metadataOf(9, -1),
		kerr.UnknownTopicOrPartition:  metadataOf(9),
		kerr.TopicAuthorizationFailed: {Topics: []kmsg.MetadataResponseTopic{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}},
	} {
		client := &fakeClient{response: response}
		leaders := NewLeaders(client)
		if leaders.Recreated("orders", [16]byte{9}) {
			t.Fatal("the first id counts as a new one")
		}
		for i := range 2 {
			if _, err := leaders.Find(t.Context(), "orders", 0); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
			if client.requests[i].(*kmsg.MetadataRequest).AllowAutoTopicCreation {
				t.Error("the lookup may create the topic")
			}
		}
	}
}
