//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/bench"
)

// requestBatches is the most batches in a request: a third of what one of three nodes leads of 1,000
// partitions.
const requestBatches = 112

// leaderBackoff is the pause after a leader has changed, as the clients' default of retry.backoff.ms.
const leaderBackoff = 100 * time.Millisecond

// batches keeps one batch of t.batch bytes of values in flight for each partition. A flood has several, which
// share their Raft messages and so hide what a batch costs.
func batches(t task) (any, error) {
	records := make([]batch.Record, max(t.batch/t.record, 1))
	values := randomValues(t.record)
	for i := range records {
		records[i] = batch.Record{Timestamp: time.Now().UnixMilli(), Value: values[i%len(values)]}
	}
	body := batch.Build(batch.Options{}, records...)
	var acked atomic.Int64
	begun := time.Now()
	for until := begun.Add(t.duration); time.Now().Before(until); {
		err := t.sendToLeaders(body, until, &acked)
		if kerr.IsRetriable(err) {
			fmt.Fprintln(os.Stderr, "load: the leaders are looked up again:", err)
			time.Sleep(leaderBackoff)
		} else if err != nil {
			return nil, err
		}
	}
	total := acked.Load() * int64(len(records))
	if total == 0 {
		return nil, errors.New("no batch was acknowledged")
	}
	return bench.Throughput{
		Batches: acked.Load(), Records: total, Bytes: total * int64(t.record), Seconds: time.Since(begun).Seconds(),
	}, nil
}

// sendToLeaders sends body to all partitions again and again, until the given time or the first error.
func (t task) sendToLeaders(body []byte, until time.Time, acked *atomic.Int64) error {
	led, err := t.partitionsByLeader()
	if err != nil {
		return err
	}
	var failed atomic.Pointer[error]
	more := func() bool { return failed.Load() == nil && time.Now().Before(until) }
	var senders sync.WaitGroup
	for leader, all := range led {
		for partitions := range slices.Chunk(all, requestBatches) {
			senders.Go(func() {
				if err := repeatProduce(leader, t.batchesFrame(partitions, body), more, acked); err != nil {
					failed.CompareAndSwap(nil, &err)
				}
			})
		}
	}
	if senders.Wait(); failed.Load() != nil {
		return *failed.Load()
	}
	return nil
}

// partitionsByLeader returns the partitions of the topic by the address of their leader.
func (t task) partitionsByLeader() (map[string][]int32, error) {
	client, err := t.client()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	r := kmsg.NewPtrMetadataRequest()
	r.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.topic}}
	metadata, err := r.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	led, found := map[string][]int32{}, 0
	for _, broker := range metadata.Brokers {
		address := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
		for _, p := range metadata.Topics[0].Partitions {
			if p.Leader == broker.NodeID {
				led[address], found = append(led[address], p.Partition), found+1
			}
		}
	}
	if found != t.partitions {
		return nil, fmt.Errorf("%d of %d partitions: %w", t.partitions-found, t.partitions, kerr.LeaderNotAvailable)
	}
	return led, nil
}

// batchesFrame is an acks=all request with the same batch for each of the partitions.
func (t task) batchesFrame(partitions []int32, body []byte) []byte {
	topic := kmsg.ProduceRequestTopic{Topic: t.topic}
	for _, p := range partitions {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: p, Records: body})
	}
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis, r.Topics = produceVersion, -1, 60_000, append(r.Topics, topic)
	return frameOf(r)
}

// repeatProduce sends a request again whenever it is answered, and counts the acknowledged batches.
func repeatProduce(address string, frame []byte, more func() bool, acked *atomic.Int64) error {
	s, err := dial(address)
	if err != nil {
		return err
	}
	defer s.close()
	var refused error
	for refused == nil && more() {
		reply, err := s.roundTrip(frame)
		if err != nil {
			return err
		}
		const header = 5 // the correlation id, and no tags
		r := kmsg.NewPtrProduceResponse()
		r.Version = produceVersion
		if err := r.ReadFrom(reply[header:]); err != nil {
			return fmt.Errorf("produce: %w", err)
		}
		for _, p := range r.Topics[0].Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				refused = fmt.Errorf("produce to partition %d: %w", p.Partition, err)
			} else {
				acked.Add(1)
			}
		}
	}
	return refused
}
