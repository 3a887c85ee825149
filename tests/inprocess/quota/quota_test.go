//test:race

package quota

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	held        = "held" // the client id that has a quota
	recordBytes = 10_000
	batchBytes  = 100 << 10 // Batches are small, since a quota lets a whole batch through or none of it.

	// The clients of the tests have a credit of one second, and then need heldTime for the rest of their records.
	testRate    = 1_000_000
	credit      = time.Second
	heldTime    = 10 * time.Second
	heldRecords = int((credit+heldTime)/time.Second) * testRate / recordBytes
)

// TestClientsAreHeldToTheirRate has a producer and a consumer go as fast as they may. They are never ahead of their
// quota by more than one request. The time that they need, and the throttle times that they are told, are within
// 3 % of what the quota says.
func TestClientsAreHeldToTheirRate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const tolerance = 0.03
		for _, c := range runHeld(t, startBroker(t))() {
			t.Logf("%s: took %v, throttled for %v, ahead by at most %d bytes", c.name, c.took, c.throttled(), c.ahead)
			if math.Abs(c.took.Seconds()/heldTime.Seconds()-1) > tolerance {
				t.Errorf("%s: took %v, want %v", c.name, c.took, heldTime)
			}
			if math.Abs(c.throttled().Seconds()/heldTime.Seconds()-1) > tolerance {
				t.Errorf("%s: was told to wait for %v in all, want %v", c.name, c.throttled(), heldTime)
			}
			if c.ahead > batchBytes {
				t.Errorf("%s: was ahead of its quota by %d bytes, want at most one batch", c.name, c.ahead)
			}
		}
	})
}

// TestANeighbourHardlyNotices has a client without a quota write and read one record after another, while other
// clients of its node are throttled. It is never throttled itself. Computing takes no virtual time, so any delay
// means that it waited for the others. BenchmarkNeighbour measures what their CPU time and their writes add.
func TestANeighbourHardlyNotices(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const pause = 50 * time.Millisecond
		b, told := startBroker(t), new(meter)
		neighbour := b.Client(t, kgo.ClientID("neighbour"), kgo.WithHooks(told),
			kgo.DefaultProduceTopic("neighbour"), kgo.ConsumeTopics("neighbour"))
		roundTrip := func(value string) time.Duration {
			begun := time.Now()
			must(t, neighbour.ProduceSync(bounded(t), kgo.StringRecord(value)).FirstErr())
			fetches := neighbour.PollFetches(bounded(t))
			must(t, fetches.Err())
			if records := fetches.Records(); len(records) != 1 || string(records[0].Value) != value {
				t.Fatalf("got %d records, want only %q", len(records), value)
			}
			return time.Since(begun)
		}
		roundTrip("the first record waits for connections and metadata")
		wait := runHeld(t, b)
		defer wait()
		for i := range int(heldTime / pause) {
			time.Sleep(pause)
			if took := roundTrip(strconv.Itoa(i)); took > 0 {
				t.Fatalf("record %d was read back after %v, want no delay", i, took)
			}
		}
		if told.throttled() > 0 {
			t.Errorf("the neighbour was throttled for %v", told.throttled())
		}
		for _, c := range wait() {
			if c.throttled() == 0 {
				t.Errorf("the %s was not throttled", c.name)
			}
		}
	})
}

// startBroker starts a broker with a quota for the client id held, and with records for the consumer to read.
func startBroker(t *testing.T) *chroniktest.Broker {
	b := chroniktest.Start(t, chroniktest.Topics(1, "written", "read", "neighbour"))
	admin := b.Client(t, smallBatches()...)
	fill(t, admin, heldRecords)
	limit(t, admin, testRate)
	synctest.Wait() // All connections know the quota then.
	return b
}

// meter notes what a quota does to one client.
type meter struct {
	name  string
	begun time.Time
	told  atomic.Int64 // the sum of the throttle times

	bytes int
	ahead int           // the most bytes by which the client was beyond its rate and credit
	took  time.Duration // until the last record
}

// OnBrokerThrottle implements kgo.HookBrokerThrottle.
func (m *meter) OnBrokerThrottle(_ kgo.BrokerMetadata, wait time.Duration, _ bool) {
	m.told.Add(int64(wait))
}

func (m *meter) throttled() time.Duration { return time.Duration(m.told.Load()) }

// count notes a record that was acknowledged or read.
func (m *meter) count(r *kgo.Record) {
	m.bytes, m.took = m.bytes+len(r.Value), time.Since(m.begun)
	m.ahead = max(m.ahead, m.bytes-int(testRate*(credit+m.took).Seconds()))
}

// runHeld starts a producer and a consumer with the client id held, for heldRecords each. The function that it
// returns waits for both to finish.
func runHeld(t *testing.T, b *chroniktest.Broker) (wait func() []*meter) {
	written, read := &meter{name: "producer", begun: time.Now()}, &meter{name: "consumer", begun: time.Now()}
	producer := b.Client(t, append(smallBatches(), kgo.ClientID(held), kgo.WithHooks(written))...)
	consumer := b.Client(t, kgo.ClientID(held), kgo.WithHooks(read), kgo.ConsumeTopics("read"))
	ctx := bounded(t)
	var running sync.WaitGroup
	running.Go(func() {
		if err := produce(ctx, producer, "written", heldRecords, written.count); err != nil {
			t.Error(err)
		}
	})
	running.Go(func() {
		for read.bytes < heldRecords*recordBytes {
			fetches := consumer.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				t.Errorf("after %d bytes: %v", read.bytes, err)
				return
			}
			fetches.EachRecord(read.count)
		}
	})
	return func() []*meter {
		running.Wait()
		return []*meter{written, read}
	}
}

func smallBatches() []kgo.Opt {
	return []kgo.Opt{kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(batchBytes)}
}

// produce writes so many records as fast as it may, and passes on each one when it is acknowledged.
func produce(ctx context.Context, client *kgo.Client, topic string, count int, acknowledged func(*kgo.Record)) error {
	var failure error
	value := make([]byte, recordBytes)
	for range count {
		client.Produce(ctx, &kgo.Record{Topic: topic, Value: value}, func(r *kgo.Record, err error) {
			if err != nil {
				failure = fmt.Errorf("write to %s: %w", topic, err)
				return
			}
			acknowledged(r)
		})
	}
	if err := client.Flush(ctx); err != nil {
		return err
	}
	return failure
}

// fill writes so many records to the topic that the throttled consumer reads.
func fill(t testing.TB, client *kgo.Client, records int) {
	t.Helper()
	must(t, produce(bounded(t), client, "read", records, func(*kgo.Record) {}))
}

// limit gives the client id held a quota of so many bytes a second, in each direction.
func limit(t testing.TB, admin *kgo.Client, rate float64) {
	t.Helper()
	entry := kmsg.NewAlterClientQuotasRequestEntry()
	of := kmsg.NewAlterClientQuotasRequestEntryEntity()
	of.Type, of.Name = "client-id", new(held)
	entry.Entity = append(entry.Entity, of)
	for _, key := range []string{"producer_byte_rate", "consumer_byte_rate"} {
		op := kmsg.NewAlterClientQuotasRequestEntryOp()
		op.Key, op.Value = key, rate
		entry.Ops = append(entry.Ops, op)
	}
	r := kmsg.NewPtrAlterClientQuotasRequest()
	r.Entries = append(r.Entries, entry)
	altered, err := r.RequestWith(bounded(t), admin)
	must(t, err)
	for _, one := range altered.Entries {
		must(t, kerr.ErrorForCode(one.ErrorCode))
	}
}

// bounded returns a context that ends with the test, or after node.Deadline.
func bounded(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	t.Cleanup(cancel)
	return ctx
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
