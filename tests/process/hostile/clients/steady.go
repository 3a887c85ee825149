package clients

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// SteadyTopic is the topic of the normal client.
const SteadyTopic = "steady"

// Steady is the normal client: it produces one record after the other and consumes what it produced.
type Steady struct {
	t     testing.TB
	pause time.Duration // between an acknowledgement and the next record

	mu      sync.Mutex
	took    []time.Duration // by each produce since the last call of Latencies
	written int
	read    int
	wrong   error
}

// StartSteady starts the normal client, which runs until the test ends. It pauses for so long after each
// record. In virtual time the pause must be above zero, or time never advances.
func StartSteady(t testing.TB, dial Dialer, address string, pause time.Duration) *Steady {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	connect := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(address), kgo.Dialer(dial),
			kgo.MetadataMinAge(100*time.Millisecond), kgo.RequestTimeoutOverhead(node.Deadline))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	producer := connect(kgo.AllowAutoTopicCreation(), kgo.UnknownTopicRetries(-1), kgo.ProducerLinger(0),
		kgo.DefaultProduceTopic(SteadyTopic))
	consumer := connect(kgo.ConsumeTopics(SteadyTopic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.AllowAutoTopicCreation(), kgo.FetchMaxWait(200*time.Millisecond))
	t.Cleanup(func() {
		cancel()
		producer.Close() // This ends a produce that still waits for its acknowledgement.
		running.Wait()
	})
	s := &Steady{t: t, pause: pause}
	running.Go(func() { s.produce(ctx, producer) })
	running.Go(func() { s.consume(ctx, consumer) })
	s.Check()
	s.Check() // The consumer has read a record only now.
	s.Latencies()
	return s
}

func (s *Steady) produce(ctx context.Context, client *kgo.Client) {
	for n := 0; ctx.Err() == nil; n++ {
		begun := time.Now()
		err := client.ProduceSync(ctx, kgo.StringRecord(strconv.Itoa(n))).FirstErr()
		took := time.Since(begun)
		s.mu.Lock()
		switch {
		case err == nil:
			s.written, s.took = n+1, append(s.took, took)
		case ctx.Err() == nil:
			s.wrong = fmt.Errorf("produce %d: %w", n, err)
		}
		s.mu.Unlock()
		if err != nil {
			return
		}
		time.Sleep(s.pause)
	}
}

func (s *Steady) consume(ctx context.Context, client *kgo.Client) {
	for ctx.Err() == nil {
		fetches := client.PollFetches(ctx)
		s.mu.Lock()
		fetches.EachError(func(_ string, _ int32, err error) {
			if ctx.Err() == nil {
				s.wrong = fmt.Errorf("consume: %w", err)
			}
		})
		fetches.EachRecord(func(r *kgo.Record) {
			if string(r.Value) != strconv.Itoa(s.read) && s.wrong == nil {
				s.wrong = fmt.Errorf("read %.40q where %d was written", r.Value, s.read)
			}
			s.read++
		})
		s.mu.Unlock()
	}
}

// Check fails the test unless every record acknowledged so far is read, in order, and one more is
// acknowledged.
func (s *Steady) Check() {
	s.t.Helper()
	s.mu.Lock()
	written := s.written
	s.mu.Unlock()
	var wrong error
	Eventually(s.t, "the normal client to read what it wrote, and to write on", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		wrong = s.wrong
		return s.read >= written && s.written > written || wrong != nil
	})
	if wrong != nil {
		s.t.Fatalf("the normal client noticed: %v", wrong)
	}
}

// Latencies returns, in ascending order, how long each produce took that was acknowledged since the last
// call.
func (s *Steady) Latencies() []time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	took := s.took
	s.took = nil
	slices.Sort(took)
	return took
}

// Eventually polls until a condition holds, and fails the test after node.Deadline.
func Eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for begun := time.Now(); !condition(); time.Sleep(25 * time.Millisecond) {
		if time.Since(begun) > node.Deadline {
			t.Fatalf("waited %v for %s", node.Deadline, what)
		}
	}
}
