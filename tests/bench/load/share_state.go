//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/bench"
)

// topicMetadata holds the id and the partition leaders of a topic.
type topicMetadata struct {
	topic   [16]byte
	leaders []string // addresses, by partition
}

func (t task) topicMetadata(ctx context.Context, client *kgo.Client) (topicMetadata, error) {
	r := kmsg.NewPtrMetadataRequest()
	asked := kmsg.NewMetadataRequestTopic()
	asked.Topic = &t.topic
	r.Topics = append(r.Topics, asked)
	metadata, err := r.RequestWith(ctx, client)
	if err != nil {
		return topicMetadata{}, err
	}
	topic := metadata.Topics[0]
	if err := kerr.ErrorForCode(topic.ErrorCode); err != nil {
		return topicMetadata{}, fmt.Errorf("%s: %w", t.topic, err)
	}
	at := topicMetadata{topic: topic.TopicID, leaders: make([]string, len(topic.Partitions))}
	for _, p := range topic.Partitions {
		for _, broker := range metadata.Brokers {
			if broker.NodeID == p.Leader {
				at.leaders[p.Partition] = net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
			}
		}
	}
	return at, nil
}

// state acknowledges one record of a share group at a time. After each it simulates a design with a separate
// state topic led by another node: one request to the partition leader that writes nothing, and one small
// acks=all record to the other node.
func state(t task) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), t.duration+deadline)
	defer cancel()
	client, err := t.client(kgo.DefaultProduceTopic(t.topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	at, err := t.topicMetadata(ctx, client)
	if err != nil {
		return nil, err
	}
	elsewhere := slices.IndexFunc(at.leaders, func(address string) bool { return address != at.leaders[0] })
	if elsewhere < 0 {
		return nil, fmt.Errorf("one node leads all partitions of %s", t.topic)
	}
	there, err := connect(at.leaders[elsewhere])
	if err != nil {
		return nil, err
	}
	defer there.Close()
	if err := createShareGroup(ctx, client, t.topic, t.topic, 1); err != nil {
		return nil, err
	}
	w, err := newShareConsumer(at.leaders[0], t.topic, at.topic, []int32{0})
	if err != nil {
		return nil, err
	}
	defer w.Close()
	records := make([]*kgo.Record, stateRecords)
	for i := range records {
		records[i] = &kgo.Record{Value: make([]byte, smallRecord)}
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return nil, fmt.Errorf("produce: %w", err)
	}
	return w.compare(there, produceFrame(t.topic, elsewhere), t.duration)
}

// stateRecords is more than can be acknowledged one by one in a run.
const stateRecords = 100_000

// compare alternates between the real and the simulated acknowledgement for duration.
func (w *shareConsumer) compare(there *frameConn, frame []byte, duration time.Duration) (any, error) {
	var own, other []time.Duration
	empty := frameOf(kmsg.NewPtrApiVersionsRequest())
	var hand []acquiredRange
	for begun := time.Now(); time.Since(begun) < duration; {
		if len(hand) == 0 {
			var err error
			if hand, err = w.fetch(); err != nil {
				return nil, err
			}
			continue
		}
		one := &hand[0]
		before := time.Now()
		if err := w.acknowledge([]acquiredRange{{one.partition, one.first, one.first}}); err != nil {
			return nil, err
		}
		between := time.Now()
		if _, err := w.roundTrip(empty); err != nil {
			return nil, err
		}
		reply, err := there.roundTrip(frame)
		if err != nil {
			return nil, err
		}
		own, other = append(own, between.Sub(before)), append(other, time.Since(between))
		if code, err := produceErrorCode(reply[5:]); err != nil || code != 0 {
			return nil, fmt.Errorf("produce: error code %d: %w", code, err)
		}
		if one.first++; one.first > one.last {
			hand = hand[1:]
		}
	}
	return bench.ShareStateResult{Local: bench.Spread(own), Remote: bench.Spread(other)}, nil
}
