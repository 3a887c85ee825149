package broker_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// rawClient sends requests over one connection, and does not follow metadata or throttle times.
type rawClient struct {
	net.Conn
	t *testing.T
}

func dialRaw(t *testing.T, b *chroniktest.Broker, address string) rawClient {
	conn, err := b.Dial(t.Context(), "tcp", address)
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(time.Hour))
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return rawClient{conn, t}
}

func (c rawClient) request(r kmsg.Request) kmsg.Response {
	c.t.Helper()
	if _, err := c.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("app")).AppendRequest(nil, r, 1)); err != nil {
		c.t.Fatal(err)
	}
	var header struct{ Size, CorrelationID int32 }
	if err := binary.Read(c, binary.BigEndian, &header); err != nil {
		c.t.Fatal(err)
	}
	body := make([]byte, header.Size-4)
	if _, err := io.ReadFull(c, body); err != nil {
		c.t.Fatal(err)
	}
	if r.IsFlexible() {
		body = body[1:]
	}
	response := r.ResponseKind()
	if err := response.ReadFrom(body); err != nil {
		c.t.Fatal(err)
	}
	return response
}

// Each node has a listener that the other two lack. The codes are those of Kafka's KRaftMetadataCache.
func TestNodesWithoutTheClientsListenerAreLeftOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"),
			chroniktest.Configure(func(c *config.Config) {
				c.Rack = fmt.Sprint("rack-", c.NodeID)
				c.Listeners = []config.Listener{{
					Name: fmt.Sprint("only-", c.NodeID), Bind: fmt.Sprintf("node-%d:9093", c.NodeID),
				}}
			}))
		first := dialRaw(t, b, "node-1:9092")
		topic := first.request(ordersMetadata(12)).(*kmsg.MetadataResponse).Topics[0]
		first.request(&kmsg.FindCoordinatorRequest{CoordinatorKey: "g"})
		time.Sleep(10 * time.Second)
		leader := first.request(ordersMetadata(12)).(*kmsg.MetadataResponse).Topics[0].Partitions[0].Leader
		namedOthers := map[int16]bool{}
		for node := int32(1); node <= 3; node++ {
			common, partial := dialRaw(t, b, fmt.Sprintf("node-%d:9092", node)), dialRaw(t, b, fmt.Sprintf("node-%d:9093", node))
			for _, r := range requestsWithEndpoints(topic.TopicID) {
				namedOthers[r.Key()] = namesOtherNode(common.request(r), node) || namedOthers[r.Key()]
				if got := partial.request(r); namesOtherNode(got, node) {
					t.Errorf("node %d names another node: %T %+v", node, got, got)
				}
			}
			checkPartialMetadata(partial, node, leader)
			if node != leader {
				continue
			}
			fetch, follower := ordersFetch(topic.TopicID), node%3+1
			fetch.Rack = fmt.Sprint("rack-", follower)
			for client, want := range map[rawClient]int32{common: follower, partial: -1} {
				if got := client.request(fetch).(*kmsg.FetchResponse).Topics[0].Partitions[0]; got.PreferredReadReplica != want {
					t.Errorf("got %+v, want the preferred read replica %d", got, want)
				}
			}
		}
		for key, named := range namedOthers {
			if !named {
				t.Errorf("%s names no other node even on the common listener", kmsg.NameForKey(key))
			}
		}
	})
}

func checkPartialMetadata(c rawClient, node, leader int32) {
	for version, code := range map[int16]protocol.Code{5: protocol.LeaderNotAvailable, 6: protocol.ListenerNotFound} {
		wantLeader := int32(-1)
		if node == leader {
			wantLeader, code = node, protocol.None
		}
		got := c.request(ordersMetadata(version)).(*kmsg.MetadataResponse)
		p := got.Topics[0].Partitions[0]
		if len(got.Brokers) != 1 || got.Brokers[0].Port != 9093 || got.ControllerID != node || p.Leader != wantLeader ||
			p.ErrorCode != int16(code) || len(p.OfflineReplicas) != 2 || slices.Contains(p.OfflineReplicas, node) {
			c.t.Errorf("node %d: got %+v, want leader %d and %s", node, got, wantLeader, code)
		}
	}
	found := c.request(&kmsg.FindCoordinatorRequest{CoordinatorKey: "g"}).(*kmsg.FindCoordinatorResponse)
	if found.NodeID != node && found.ErrorCode != int16(protocol.CoordinatorNotAvailable) {
		c.t.Errorf("node %d: got %+v", node, found)
	}
	if got := c.request(topicCreation(fmt.Sprint("via-", node), 1)).(*kmsg.CreateTopicsResponse); got.Topics[0].ErrorCode != 0 {
		c.t.Errorf("node %d names itself as the controller, and answers %+v", node, got)
	}
}

func namesOtherNode(r kmsg.Response, node int32) bool {
	return strings.Contains(strings.ReplaceAll(string(r.AppendTo(nil)), fmt.Sprint("node-", node), ""), "node-")
}

func topicCreation(name string, partitions int32) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{Version: 5, TimeoutMillis: 10_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: partitions, ReplicationFactor: 1}}}
}

func ordersMetadata(version int16) *kmsg.MetadataRequest {
	return &kmsg.MetadataRequest{Version: version, Topics: []kmsg.MetadataRequestTopic{{Topic: new("orders")}}}
}

func ordersFetch(id [16]byte) *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.Topics = 16, []kmsg.FetchRequestTopic{{
		TopicID: id, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()},
	}}
	return r
}

func requestsWithEndpoints(id [16]byte) []kmsg.Request {
	return []kmsg.Request{
		ordersMetadata(12),
		ordersFetch(id),
		&kmsg.DescribeClusterRequest{Version: 2, EndpointType: 1, IncludeFencedBrokers: true},
		&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{"g"}},
		&kmsg.DescribeQuorumRequest{Version: 2, Topics: []kmsg.DescribeQuorumRequestTopic{{
			Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}},
		}}},
		&kmsg.ProduceRequest{Version: 10, Acks: -1, TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{{
			Topic:      "orders",
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch.Build(batch.Options{}, batch.Record{})}},
		}}},
		&kmsg.ShareFetchRequest{
			Version: 1, GroupID: new("g"), MemberID: new("AAAAAAAAAAAAAAAAAAAAAg"), MaxBytes: 1000, MaxRecords: 1, BatchSize: 1,
			Topics: []kmsg.ShareFetchRequestTopic{{TopicID: id, Partitions: []kmsg.ShareFetchRequestTopicPartition{{}}}},
		},
	}
}
