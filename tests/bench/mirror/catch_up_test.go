//go:build linux

package mirror

import (
	"cmp"
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	mib      = flag.Int("mib", 1024, "size of the topic that a standby catches up on")
	batchKiB = flag.Int("batch-kib", 16, "size of its batches; the default is that of Java's producer")
)

const roundTrip = 80 * time.Millisecond

// copying is one way to copy a topic, with its figures in each round.
type copying struct {
	name, topic string
	// begin starts the copy, and returns the function that ends it.
	begin func(target *server, topic string) (stop func())

	rates   []float64 // in MiB/s, from a tenth of the records to the last one
	seconds []float64 // from the command to the last record
	costs   []float64 // in ms of CPU time for a MiB, of both nodes and this process
}

// BenchmarkCatchUp copies the same records to a new node in several ways, which take turns.
func BenchmarkCatchUp(b *testing.B) {
	printLoad(b)
	source, line := startSource(b)
	source.create("closed", "open")
	transaction := source.client(kgo.TransactionalID("open"), kgo.TransactionTimeout(15*time.Minute))
	check(b, transaction.BeginTransaction())
	fill(b, transaction, "open", partitions)
	for _, topic := range []string{"closed", "open"} {
		fill(b, source.client(kgo.ProducerBatchMaxBytes(int32(*batchKiB<<10))), topic, *mib<<20/recordBytes)
	}
	mirror := func(from string, delay time.Duration) func(*server, string) func() {
		return func(target *server, topic string) func() {
			line.SetRoundTrip(delay)
			target.follow(from, topic)
			return func() {}
		}
	}
	franz := &copying{name: "franz-go", topic: "closed", begin: source.copyWithFranz}
	direct := &copying{name: "mirror", topic: "closed", begin: mirror(source.Address, 0)}
	open := &copying{name: "mirror, transaction open", topic: "open", begin: mirror(source.Address, 0)}
	near := &copying{name: "mirror, relay without delay", topic: "closed", begin: mirror(line.Address, 0)}
	far := &copying{name: "mirror, relay with 80 ms", topic: "closed", begin: mirror(line.Address, roundTrip)}
	all := []*copying{franz, direct, open, near, far}
	for round := range *rounds {
		for i := range all {
			all[(i+round)%len(all)].measure(b, source)
		}
	}
	fmt.Printf("%d MiB in %d partitions and batches of %d KiB\n%-30s %-24s %-24s %s\n", *mib, partitions, *batchKiB,
		"", "MiB/s", "seconds with the start", "CPU ms/MiB")
	for _, c := range all {
		fmt.Printf("%-30s %-24s %-24s %s\n", c.name, spread(c.rates), spread(c.seconds), spread(c.costs))
	}
	compare := func(over, under *copying, goal float64) {
		found := ratios(over.rates, under.rates)
		printGoal(over.name+" / "+under.name, spread(found), fmt.Sprint(">= ", goal), bench.Median(found) >= goal)
	}
	compare(direct, franz, 1.5)
	compare(open, franz, 1.5)
	compare(far, near, 0.7)
}

// fill writes records to all partitions of a topic in turn.
func fill(b *testing.B, client *kgo.Client, topic string, records int) {
	b.Helper()
	value, first := make([]byte, recordBytes), firstError{}
	must(rand.Read(value))(b)
	for i := range records {
		client.Produce(b.Context(), &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: value}, first.note)
	}
	check(b, client.Flush(b.Context()))
	check(b, first.err)
}

// measure copies the topic to a new node once.
func (c *copying) measure(b *testing.B, source *server) {
	syscall.Sync()
	target, total := start(b), source.offsets(c.topic)
	defer target.end()
	check(b, bench.TouchCache(target.data, int64(*mib)<<20))
	cpu := func() time.Duration { return source.cpu() + target.cpu() + must(bench.CPU(os.Getpid()))(b) }
	began, cpuBefore := time.Now(), cpu()
	defer c.begin(target, c.topic)()
	var from time.Time
	var copied, uncounted int64
	for ; copied < total; copied = target.offsets(c.topic) {
		if from.IsZero() && copied >= total/10 {
			from, uncounted = time.Now(), copied
		}
		if time.Since(began) > node.Deadline {
			b.Fatalf("%s has copied %d of %d records", c.name, copied, total)
		}
		time.Sleep(20 * time.Millisecond)
	}
	if from.IsZero() {
		b.Fatalf("%s has ended before it could be measured; raise -mib", c.name)
	}
	c.rates = append(c.rates, float64((total-uncounted)*recordBytes)/(1<<20)/time.Since(from).Seconds())
	c.seconds = append(c.seconds, time.Since(began).Seconds())
	c.costs = append(c.costs, (cpu()-cpuBefore).Seconds()*1e3/float64(*mib))
}

// copyWithFranz consumes a topic and produces its records, with large fetches and batches and without compression.
func (s *server) copyWithFranz(target *server, topic string) (stop func()) {
	target.create(topic)
	consumer := s.client(kgo.ConsumeTopics(topic), kgo.FetchMaxBytes(16<<20), kgo.FetchMaxPartitionBytes(1<<20))
	producer := target.client(kgo.MaxBufferedRecords(64<<20/recordBytes), kgo.ProducerLinger(5*time.Millisecond))
	ctx, cancel := context.WithCancel(s.b.Context())
	ended := make(chan error, 1)
	var first firstError
	go func() {
		var err error
		for err == nil {
			fetches := consumer.PollFetches(ctx)
			fetches.EachRecord(func(r *kgo.Record) { producer.Produce(s.b.Context(), r, first.note) })
			err = fetches.Err()
		}
		ended <- err
	}()
	return func() {
		defer producer.Close()
		defer consumer.Close()
		cancel()
		if err := <-ended; err != context.Canceled {
			s.b.Fatal(err)
		}
		err := producer.Flush(s.b.Context())
		check(s.b, cmp.Or(err, first.err))
	}
}
