package integrity

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// This file is a Kafka client without checksums and hidden retries. Each topic has one partition.

const timeoutMillis = 5000

// roundTrip sends a request in the version that it has.
func roundTrip[R kmsg.Response](n *node, request kmsg.Request) (response R, err error) {
	defer func() {
		if err != nil {
			n.disconnect()
		}
	}()
	if n.conn == nil {
		if n.conn, err = n.Cluster.Dial(context.Background(), "tcp", n.Addr()); err != nil {
			return response, err
		}
	}
	var head [8]byte // length and correlation id
	deadlineErr := n.conn.SetDeadline(time.Now().Add(2 * timeoutMillis * time.Millisecond))
	_, writeErr := n.conn.Write(kmsg.NewRequestFormatter().AppendRequest(nil, request, 1))
	_, err = io.ReadFull(n.conn, head[:])
	if err = cmp.Or(deadlineErr, writeErr, err); err != nil {
		return response, err
	}
	body := make([]byte, binary.BigEndian.Uint32(head[:])-4)
	if _, err = io.ReadFull(n.conn, body); err != nil {
		return response, err
	}
	if request.IsFlexible() {
		body = body[1:] // The header has no tags.
	}
	response = request.ResponseKind().(R)
	return response, response.ReadFrom(body)
}

func (n *node) disconnect() {
	if n.conn != nil {
		_ = n.conn.Close() // The node may have closed it.
		n.conn = nil
	}
}

// leader returns the leader of a topic, or the first node that runs if topic is empty.
func (c *cluster) leader(topic string) (*node, error) {
	first := c.nodes[slices.IndexFunc(c.nodes, func(n *node) bool { return n.enabled })]
	if topic == "" {
		return first, nil
	}
	response, err := roundTrip[*kmsg.MetadataResponse](first,
		&kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}})
	if err != nil {
		return nil, err
	}
	partitions := response.Topics[0].Partitions
	if len(partitions) == 0 || partitions[0].Leader < 1 {
		return nil, fmt.Errorf("%s has no leader (error code %d)", topic, response.Topics[0].ErrorCode)
	}
	return c.nodes[partitions[0].Leader-1], nil
}

// ask repeats a request to the leader of a topic until code finds no error in the response.
func ask[R kmsg.Response](c *cluster, topic string, request kmsg.Request, code func(R) int16) (response R) {
	c.t.Helper()
	c.await(fmt.Sprintf("%s %s fails", kmsg.NameForKey(request.Key()), topic), func() error {
		leader, err := c.leader(topic)
		if err != nil {
			return err
		}
		if response, err = roundTrip[R](leader, request); err != nil {
			return err
		}
		return kerr.ErrorForCode(code(response))
	})
	return response
}

// replicas returns the ids of all nodes, beginning with the preferred leader.
func (c *cluster) replicas(leader *node) (ids []int32) {
	for i := range int32(len(c.nodes)) {
		ids = append(ids, (leader.id-1+i)%int32(len(c.nodes))+1)
	}
	return ids
}

// create creates a topic with configs of the form KEY=VALUE.
func (c *cluster) create(topic string, replicas []int32, configs ...string) {
	wanted := kmsg.CreateTopicsRequestTopic{
		Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}},
	}
	for _, text := range configs {
		key, value, _ := strings.Cut(text, "=")
		wanted.Configs = append(wanted.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	ask(c, "", &kmsg.CreateTopicsRequest{
		Version: 4, TimeoutMillis: timeoutMillis, Topics: []kmsg.CreateTopicsRequestTopic{wanted},
	}, func(r *kmsg.CreateTopicsResponse) int16 { return r.Topics[0].ErrorCode })
}

// prefer makes a node the preferred leader of all topics.
func (c *cluster) prefer(n *node) {
	request := &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: timeoutMillis}
	for _, topic := range c.model.topics() {
		request.Topics = append(request.Topics, kmsg.AlterPartitionAssignmentsRequestTopic{
			Topic:      topic,
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: c.replicas(n)}},
		})
	}
	ask(c, "", request, func(r *kmsg.AlterPartitionAssignmentsResponse) int16 { return r.ErrorCode })
}

// elect waits until the preferred node leads all topics.
func (c *cluster) elect(n *node) {
	c.t.Helper()
	c.await(fmt.Sprintf("node %d does not become the leader", n.id), func() error {
		_, err := roundTrip[*kmsg.ElectLeadersResponse](n, &kmsg.ElectLeadersRequest{TimeoutMillis: timeoutMillis})
		for _, topic := range c.model.topics() {
			if err == nil {
				_, err = n.listOffset(topic, -1)
			}
		}
		return err
	})
}

func (n *node) listOffset(topic string, timestamp int64) (protocol.Offset, error) {
	response, err := roundTrip[*kmsg.ListOffsetsResponse](n, &kmsg.ListOffsetsRequest{
		Version: 2, ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{
			{Topic: topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: timestamp}}},
		},
	})
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	}
	if err != nil {
		return 0, fmt.Errorf("list offsets of %s: %w", topic, err)
	}
	return protocol.Offset(response.Topics[0].Partitions[0].Offset), nil
}

// fetchBytes is so small that fetches begin in the middle of segments, and use their indexes.
const fetchBytes = 24 << 10

// fetch returns committed batches from the node's own replica. A follower serves a client with a rack.
func (n *node) fetch(topic string, offset protocol.Offset) (batches []stored, err error) {
	response, err := roundTrip[*kmsg.FetchResponse](n, &kmsg.FetchRequest{
		Version: 11, ReplicaID: -1, MaxWaitMillis: 100, MinBytes: 1, MaxBytes: fetchBytes, IsolationLevel: 1,
		SessionEpoch: -1, Rack: "any",
		Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{
			{CurrentLeaderEpoch: -1, FetchOffset: int64(offset), PartitionMaxBytes: fetchBytes},
		}}},
	})
	if err != nil {
		return nil, err
	}
	partition := response.Topics[0].Partitions[0]
	aborted := batch.NewAborted(partition.AbortedTransactions)
	for rest := partition.RecordBatches; len(rest) >= batch.HeaderSize; {
		size := max(batch.Batch(rest).Size(), batch.HeaderSize)
		if size > len(rest) && len(batches) > 0 { // The limit may cut any batch but the first.
			break
		}
		next := batch.Batch(rest[:min(size, len(rest))])
		hidden := aborted.Hides(next) && !next.IsControl()
		batches = append(batches, stored{Batch: next, topic: topic, aborted: hidden})
		rest = rest[len(next):]
	}
	if err = kerr.ErrorForCode(partition.ErrorCode); err == nil && len(batches) == 0 {
		err = fmt.Errorf("no batch, with the last stable offset %d", partition.LastStableOffset)
	}
	return batches, err
}

// produce returns the offset that a batch has got.
func (c *cluster) produce(topic string, records batch.Batch) protocol.Offset {
	c.t.Helper()
	request := &kmsg.ProduceRequest{
		Version: 7, Acks: -1, TimeoutMillis: timeoutMillis, Topics: []kmsg.ProduceRequestTopic{
			{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records}}},
		},
	}
	if records.IsTransactional() {
		request.TransactionID = new(transactionalID)
	}
	response := ask(c, topic, request,
		func(r *kmsg.ProduceResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	return protocol.Offset(response.Topics[0].Partitions[0].BaseOffset)
}

// trim deletes the first batches of a topic.
func (c *cluster) trim(topic string, batches int) {
	c.model[topic] = c.model[topic][batches:]
	start := int64(c.model[topic][0].BaseOffset())
	ask(c, topic, &kmsg.DeleteRecordsRequest{
		TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: start}}},
		},
	}, func(r *kmsg.DeleteRecordsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
}
