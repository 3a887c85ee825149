//go:build linux

package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/bench"
)

const (
	// retryInterval is the pause between two tries at a broker that does not serve yet.
	retryInterval = time.Millisecond
	// startTimeout bounds the wait for a broker that starts.
	startTimeout = 2 * time.Minute
)

// first retries until the broker has created a topic and acknowledged a record, and returns that time.
func first(t task) (any, error) {
	// The harness starts the broker when it has read this line.
	err := bench.Print(bench.Acked{UnixNano: time.Now().UnixNano()})
	if err != nil {
		return nil, err
	}
	for begun := time.Now(); time.Since(begun) < startTimeout; time.Sleep(retryInterval) {
		var s *socket
		if s, err = dial(t.broker); err != nil {
			continue
		}
		err = firstWrite(s, t.topic, begun)
		s.close()
		if err == nil {
			return bench.Acked{UnixNano: time.Now().UnixNano()}, nil
		}
	}
	return nil, fmt.Errorf("no write was served within %s: %w", startTimeout, err)
}

// firstWrite creates the topic and produces to it, retrying both. It fails if the connection breaks.
func firstWrite(s *socket, topic string, begun time.Time) error {
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Version, create.TimeoutMillis = 5, int32(startTimeout/time.Millisecond)
	wanted := kmsg.NewCreateTopicsRequestTopic()
	wanted.Topic, wanted.NumPartitions, wanted.ReplicationFactor = topic, 1, 1
	create.Topics = append(create.Topics, wanted)
	frame, code := frameOf(create), protocol.UnknownServerError
	for code != protocol.None && code != protocol.TopicAlreadyExists {
		reply, err := s.roundTrip(frame)
		if err != nil {
			return err
		}
		response := create.ResponseKind().(*kmsg.CreateTopicsResponse)
		if err := response.ReadFrom(reply[5:]); err != nil { // correlation id, no tags
			return err
		}
		code = protocol.Code(response.Topics[0].ErrorCode)
		if time.Since(begun) > startTimeout {
			return fmt.Errorf("create topic: %s", code)
		}
	}
	write := produceFrame(topic, 0)
	for {
		reply, err := s.roundTrip(write)
		if err != nil {
			return err
		}
		code, err := produceErrorCode(reply[5:]) // correlation id, no tags
		if err == nil && code != 0 {
			err = fmt.Errorf("produce: error code %d", code)
		}
		if err == nil || time.Since(begun) > startTimeout {
			return err
		}
		time.Sleep(retryInterval)
	}
}

const (
	// probeBackoff is the pause before a client that has lost its leader tries again.
	probeBackoff = 10 * time.Millisecond
	// probeTimeout is how long the client waits for a response.
	probeTimeout = time.Second
	// probeWarmUpRecords is the number of records that probe writes before it reports that it is ready.
	probeWarmUpRecords = 200
)

// probe writes one record at a time. A line on standard input signals that the leader has failed. probe
// returns the time at which the first record sent after that signal was acknowledged, so a response from
// before the failure cannot count.
func probe(t task) (any, error) {
	client, err := t.client(kgo.DefaultProduceTopic(t.topic),
		kgo.MetadataMinAge(probeBackoff), kgo.ProducerLinger(0), kgo.DialTimeout(probeTimeout),
		kgo.RetryBackoffFn(func(int) time.Duration { return probeBackoff }),
		kgo.ProduceRequestTimeout(probeTimeout), kgo.RequestTimeoutOverhead(probeTimeout))
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	var marked atomic.Bool
	go func() {
		_, err := bufio.NewReader(os.Stdin).ReadByte()
		marked.Store(err == nil)
	}()
	for count := 0; ; count++ {
		after := marked.Load()
		if err := client.ProduceSync(ctx, &kgo.Record{Value: make([]byte, smallRecord)}).FirstErr(); err != nil {
			return nil, fmt.Errorf("probe: %w", err)
		}
		acked := bench.Acked{UnixNano: time.Now().UnixNano()}
		if after {
			return acked, nil
		}
		if count == probeWarmUpRecords {
			if err := bench.Print(acked); err != nil {
				return nil, err
			}
		}
	}
}
