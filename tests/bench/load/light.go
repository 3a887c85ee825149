//go:build linux

package main

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/bench"
)

// The light client sends prebuilt idempotent batches, and reads only the headers of batches. A client library
// can take most of a core, and then its latencies measure the queue for the CPUs that it shares with the
// broker.

const (
	lightWarmUp = 500 * time.Millisecond
	// These are the positions of fields in a batch.
	crcAt, attributesAt, sequenceAt = 17, 21, 53
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// lightStream is the load of one leader. Its requests take the active partitions in turn.
type lightStream struct {
	task
	leader       string
	led, active  []int32
	perRequest   int
	requests     int
	inFlight     int
	pause        func() (goOn bool) // comes before each request, unless it is nil
	acknowledged func(batches int)  // may be nil
	interval     time.Duration      // 0: as fast as the broker takes them
	begun        time.Time
	took         []time.Duration // of each batch, until the consumer had it
}

// light sends t.rate requests a second for t.duration, with a consumer of all partitions.
func light(t task) (any, error) {
	streams, err := t.lightStreams()
	if err != nil {
		return nil, err
	}
	var work []func() error
	begun, result := time.Now().Add(100*time.Millisecond), bench.FixedRateResult{}
	for _, s := range streams {
		s.begun, s.interval = begun, time.Duration(float64(len(streams))*float64(time.Second)/t.rate)
		s.requests = int((t.duration + lightWarmUp) / s.interval)
		result.Sent += s.requests
		work = append(work, s.produce, s.consume)
	}
	if err := together(work...); err != nil {
		return nil, err
	}
	var took []time.Duration
	for _, s := range streams {
		took = append(took, s.took...)
	}
	result.Seconds, result.Latency = t.duration.Seconds(), bench.Spread(took)
	return result, nil
}

// fill sends t.mib in the batches of light, as fast as the brokers take them.
func fill(t task) (any, error) {
	streams, err := t.lightStreams()
	if err != nil {
		return nil, err
	}
	var work []func() error
	moved, begun := bench.Throughput{}, time.Now()
	for _, s := range streams {
		requestBytes := s.perRequest * t.batchRecords() * t.record
		s.requests = t.mib << 20 / len(streams) / requestBytes
		moved.Bytes += int64(s.requests * requestBytes)
		work = append(work, s.produce)
	}
	err = together(work...)
	moved.Records, moved.Seconds = moved.Bytes/int64(t.record), time.Since(begun).Seconds()
	return moved, err
}

// together runs functions at the same time. It returns the first error without waiting for the others.
func together(work ...func() error) error {
	results := make(chan error, len(work))
	for _, f := range work {
		go func() { results <- f() }()
	}
	for range work {
		if err := <-results; err != nil {
			return err
		}
	}
	return nil
}

func (t task) batchRecords() int { return max(t.batch/t.record, 1) }

func (t task) lightStreams() (streams []*lightStream, err error) {
	byLeader, err := t.partitionsByLeader()
	for leader, led := range byLeader {
		slices.Sort(led)
		idleFrom, _ := slices.BinarySearch(led, int32(cmp.Or(t.active, t.partitions)))
		active := led[:idleFrom]
		if len(active) > 0 {
			streams = append(streams, &lightStream{
				task: t, leader: leader, led: led, active: active, perRequest: min(t.perRequest, len(active)),
				inFlight: t.inFlight,
			})
		}
	}
	return streams, err
}

func (s *lightStream) due(request int) time.Time {
	return s.begun.Add(time.Duration(request) * s.interval)
}

func (s *lightStream) produce() error {
	conn, err := s.dialLight(s.leader)
	if err != nil {
		return err
	}
	defer conn.Close()
	bodies, err := s.prebuild(conn)
	if err != nil {
		return err
	}
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = produceVersion, -1, 60_000
	partitions := make([]kmsg.ProduceRequestTopicPartition, s.perRequest)
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: s.topic, Partitions: partitions}}
	window, unanswered := make(chan struct{}, s.inFlight), make(chan struct{}, s.inFlight)
	send := func() error {
		defer close(unanswered)
		for number := 0; number < s.requests && (s.pause == nil || s.pause()); number++ {
			for i, body := range bodies {
				sent := number*s.perRequest + i
				binary.BigEndian.PutUint32(body[sequenceAt:], uint32(sent/len(s.active)*s.batchRecords()))
				binary.BigEndian.PutUint32(body[crcAt:], crc32.Checksum(body[attributesAt:], castagnoli))
				partitions[i].Partition, partitions[i].Records = s.active[sent%len(s.active)], body
			}
			sleepUntil(s.due(number))
			window <- struct{}{}
			unanswered <- struct{}{}
			if err := conn.send(request); err != nil {
				return err
			}
		}
		return nil
	}
	return together(send, func() error { return s.receiveAcknowledgements(conn, window, unanswered) })
}

// prebuild gets a producer id, and returns the batches of a request.
func (s *lightStream) prebuild(conn *lightConn) (bodies []batch.Batch, err error) {
	request, response := kmsg.NewPtrInitProducerIDRequest(), kmsg.NewPtrInitProducerIDResponse()
	request.Version, response.Version = 4, 4
	for until := time.Now().Add(patience); ; time.Sleep(leaderBackoff) {
		if err := conn.roundTrip(request, response); err != nil {
			return nil, err
		}
		if err = kerr.ErrorForCode(response.ErrorCode); !kerr.IsRetriable(err) || time.Now().After(until) {
			break
		}
	}
	records, values := make([]batch.Record, s.batchRecords()), randomValues(s.record)
	options := batch.Options{Producer: &batch.Producer{ID: response.ProducerID, Epoch: response.ProducerEpoch}}
	if s.compression == "zstd" {
		options.Codec, values = batch.Zstd, jsonValues(len(records), s.record)
	}
	for i := range records {
		records[i] = batch.Record{Timestamp: time.Now().UnixMilli(), Value: values[i%len(values)]}
	}
	for range s.perRequest {
		bodies = append(bodies, batch.Build(options, records...))
	}
	return bodies, err
}

// sleepUntil bypasses the runtime's timers, which have steps of a millisecond.
func sleepUntil(due time.Time) {
	for left := time.Until(due); left > 0; left = time.Until(due) {
		_ = unix.Nanosleep(new(unix.NsecToTimespec(int64(left))), nil) // The loop goes on after a signal.
	}
}

func (s *lightStream) receiveAcknowledgements(conn *lightConn, window, unanswered <-chan struct{}) error {
	for range unanswered {
		response := kmsg.ProduceResponse{Version: produceVersion}
		if err := conn.receive(&response); err != nil {
			return err
		}
		for _, p := range response.Topics[0].Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return fmt.Errorf("produce to partition %d: %w", p.Partition, err)
			}
		}
		if <-window; s.acknowledged != nil {
			s.acknowledged(s.perRequest)
		}
	}
	return nil
}

// consume times each batch from when its request was due.
func (s *lightStream) consume() error {
	left := s.requests * s.perRequest
	return s.readHeaders(s.leader, s.led, func(partition int32, h *batch.Header, _ bool) bool {
		place, _ := slices.BinarySearch(s.active, partition)
		sent := int(h.BaseOffset)/s.batchRecords()*len(s.active) + place
		if due := s.due(sent / s.perRequest); due.Sub(s.begun) >= lightWarmUp {
			s.took = append(s.took, time.Since(due))
		}
		left--
		return left > 0
	})
}

// skim reads all batches of the partitions, none of which may be empty.
func skim(t task) (any, error) {
	byLeader, err := t.partitionsByLeader()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var work []func() error
	moved, begun := bench.Throughput{}, time.Now()
	for leader, led := range byLeader {
		left := len(led)
		work = append(work, func() error {
			return t.readHeaders(leader, led, func(_ int32, h *batch.Header, isLast bool) bool {
				mu.Lock()
				defer mu.Unlock()
				if moved.Bytes, moved.Batches = moved.Bytes+int64(h.Size), moved.Batches+1; isLast {
					left--
				}
				return left > 0
			})
		})
	}
	if err := together(work...); err != nil {
		return nil, err
	}
	if moved.Seconds = time.Since(begun).Seconds(); moved.Bytes == 0 {
		return nil, errors.New("there are no batches")
	}
	return moved, nil
}
