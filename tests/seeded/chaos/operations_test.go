package chaos

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// clientBackoff and fetchWait are the defaults of the Java client.
	clientBackoff, fetchWait = 100 * time.Millisecond, 500 * time.Millisecond
	// interruption is the time from which a step counts as interrupted. A change of leader takes less.
	interruption = time.Second
)

// operation is something that an application does again and again, such as writing to one partition. Each
// step lasts until it has succeeded.
type operation struct {
	name   string
	writes bool

	mu        sync.Mutex
	begun     time.Time // of the current step; zero between steps
	steps     []step
	lastError string // of the current step
}

type step struct {
	begun, ended time.Time
	lastError    string
	unfinished   bool
}

func (s step) took() time.Duration { return s.ended.Sub(s.begun) }

// Level implements kgo.Logger.
func (*operation) Level() kgo.LogLevel { return kgo.LogLevelInfo }

// Log implements kgo.Logger. Only the log shows the errors that the client retries by itself.
func (o *operation) Log(_ kgo.LogLevel, _ string, fields ...any) {
	for _, field := range fields {
		if err, ok := field.(error); ok {
			o.noteError(err)
		}
	}
}

func (o *operation) noteError(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.lastError = err.Error()
}

func (o *operation) runStep(ctx context.Context, attempt func() error) {
	o.mu.Lock()
	o.begun, o.lastError = time.Now(), "none"
	o.mu.Unlock()
	for err := attempt(); err != nil && ctx.Err() == nil; err = attempt() {
		o.noteError(err)
		pause(ctx, clientBackoff)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.steps, o.begun = append(o.steps, step{o.begun, time.Now(), o.lastError, false}), time.Time{}
}

// stepsSince returns the steps that had not ended at a time, including the current one.
func (o *operation) stepsSince(since time.Time) (steps []step) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range o.steps {
		if !s.ended.Before(since) {
			steps = append(steps, s)
		}
	}
	if !o.begun.IsZero() {
		steps = append(steps, step{o.begun, time.Now(), o.lastError, true})
	}
	return steps
}

func (s *scenario) newOperation(format string, values ...any) *operation {
	o := &operation{name: fmt.Sprintf(format, values...)}
	s.operations = append(s.operations, o)
	return o
}

// clientFor returns a client with the default timeouts, which is closed when the load stops.
func (s *scenario) clientFor(o *operation, options ...kgo.Opt) *kgo.Client {
	client := s.world.client(append(options, kgo.WithLogger(o), kgo.WithContext(s.load.ctx),
		kgo.RetryBackoffFn(func(int) time.Duration { return clientBackoff }), kgo.MetadataMinAge(clientBackoff),
		kgo.FetchMaxWait(fetchWait), kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	context.AfterFunc(s.load.ctx, client.Close)
	return client
}

func (s *scenario) repeat(o *operation, pace time.Duration, attempt func() error) {
	s.load.all.Go(func() {
		for running := true; running; running = s.load.running(pace) {
			if !s.idle.Load() {
				o.runStep(s.load.ctx, attempt)
			}
		}
	})
}

// startRecords starts an idempotent producer and a consumer for each partition.
func (s *scenario) startRecords(pace time.Duration) {
	for partition := range int32(partitions) {
		end := new(atomic.Int64)
		s.startProducer(partition, end, pace)
		s.startConsumer(partition, end)
	}
}

func (s *scenario) startProducer(partition int32, end *atomic.Int64, pace time.Duration) {
	l, o := s.load, s.newOperation("produce to %s-%d", orders, partition)
	o.writes = true
	client := s.clientFor(o, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.StopProducerOnDataLossDetected())
	s.repeat(o, pace, func() error {
		value := l.ledger.next(fmt.Sprint("steady-", partition))
		record := &kgo.Record{Topic: orders, Partition: partition, Value: []byte(value)}
		err := client.ProduceSync(l.ctx, record).FirstErr()
		if err == nil {
			l.ledger.ack(value, partition, record.Offset)
			end.Store(record.Offset + 1)
		} else if l.ctx.Err() == nil {
			l.ledger.violation("the idempotent producer had to give up %s: %v", value, err)
		}
		return err
	})
}

// startConsumer reads, in each step, the records that were acknowledged before the step.
func (s *scenario) startConsumer(partition int32, end *atomic.Int64) {
	l, o := s.load, s.newOperation("consume %s-%d", orders, partition)
	client := s.clientFor(o, kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{orders: {partition: kgo.NewOffset().At(0)}}))
	var next int64
	s.repeat(o, time.Second, func() error {
		for want := end.Load(); next < want; {
			fetches := l.poll(l.ctx, client)
			fetches.EachPartition(func(p kgo.FetchTopicPartition) {
				for _, record := range p.Records {
					l.ledger.see(partition, record.Offset, p.HighWatermark, string(record.Value))
					next = record.Offset + 1
				}
			})
			if err := fetches.Err(); err != nil {
				return err
			}
		}
		return nil
	})
}

// requestsPace is the mean pause between two commits, transactions or new topics.
const requestsPace = 2 * time.Second

// startRequests starts commits, transactions and the creation of topics. Names that end in consecutive
// digits hash to consecutive partitions, so each coordinator has a client.
func (s *scenario) startRequests() {
	for i := range partitions {
		s.startCommits(fmt.Sprint("group-", i))
		s.startTransactions(fmt.Sprint("payer-", i))
	}
	o, number := s.newOperation("create a topic"), 0
	client := s.clientFor(o)
	s.repeat(o, requestsPace, func() error {
		err := createTopicOf(s.load.ctx, client, fmt.Sprint("temporary-", number), 1, "delete")
		if err == nil {
			number++
		}
		return err
	})
}

func (s *scenario) startCommits(group string) {
	l, o := s.load, s.newOperation("commit for %s", group)
	client, offsets := s.clientFor(o), commits{acked: -1}
	s.repeat(o, requestsPace, func() error {
		if offsets.acked >= 0 {
			got, err := fetchOffset(l.ctx, client, group, l.orders)
			if err != nil {
				return err
			}
			if got < offsets.acked || got > offsets.tried {
				l.ledger.violation("%s is at offset %d after %d was committed", group, got, offsets.acked)
			}
		}
		offsets.tried++
		err := commitOffset(l.ctx, client, group, l.orders, offsets.tried)
		if err == nil {
			offsets.acked = offsets.tried
		}
		return err
	})
}

// startTransactions aborts every third transaction. Like an application, it replaces a producer that fails.
func (s *scenario) startTransactions(id string) {
	o, number := s.newOperation("transaction of %s", id), 0
	options := []kgo.Opt{
		kgo.TransactionalID(id), kgo.DefaultProduceTopic(payments),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()),
	}
	client := s.clientFor(o, options...)
	s.repeat(o, requestsPace, func() error {
		number++
		err := s.load.transaction(client, fmt.Sprintf("%s.%d", id, number), number%3 != 0)
		if err != nil && s.load.ctx.Err() == nil {
			client.Close()
			client = s.clientFor(o, options...)
		}
		return err
	})
}
