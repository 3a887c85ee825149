//go:build linux

package mirror

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var lagFor = flag.Duration("lag-for", 5*time.Second, "length of a round at the fixed rate")

const recordsPerSecond = 10_000

// BenchmarkLag produces at a fixed rate, while one consumer reads at the source and one at the standby. A record is timed
// from the moment at which it was due.
func BenchmarkLag(b *testing.B) {
	printLoad(b)
	const topic = "steady"
	source, standby := start(b), start(b)
	source.create(topic)
	producer := source.client(kgo.ProducerLinger(0), kgo.MaxBufferedRecords(1<<20))
	fill(b, producer, topic, partitions)
	standby.follow(source.Address)
	standby.awaitCurrent(partitions, topic)
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumeStartOffset(kgo.NewOffset().At(1))}
	consumers := []*kgo.Client{source.client(options...), standby.client(options...)}
	runAtRate(b, producer, consumers, topic, time.Second) // warms up

	var p50, p99, cores [2][]float64
	for range *rounds {
		before := []time.Duration{source.cpu(), standby.cpu()}
		lags := runAtRate(b, producer, consumers, topic, *lagFor)
		for i, s := range []*server{source, standby} {
			p50[i], p99[i] = append(p50[i], lags[i].P50/1e3), append(p99[i], lags[i].P99/1e3)
			cores[i] = append(cores[i], 100*(s.cpu()-before[i]).Seconds()/lagFor.Seconds())
		}
	}
	fmt.Printf("%d records/s in %d partitions\n%-30s %-24s %-24s %s\n", recordsPerSecond, partitions, "", "p50 in ms",
		"p99 in ms", "node's % of a core")
	for i, name := range []string{"consumer at the source", "consumer at the standby"} {
		fmt.Printf("%-30s %-24s %-24s %s\n", name, spread(p50[i]), spread(p99[i]), spread(cores[i]))
	}
	found := ratios(p99[1], p99[0])
	printGoal("p99 at the standby / p99 at the source", spread(found), "<= 3", bench.Median(found) <= 3)
}

// runAtRate returns the latencies of each consumer.
func runAtRate(b *testing.B, producer *kgo.Client, consumers []*kgo.Client, topic string, length time.Duration) []bench.Latency {
	bounded, cancel := context.WithTimeout(b.Context(), length+node.Deadline)
	defer cancel()
	group, ctx := errgroup.WithContext(bounded)
	records, began := int(length.Seconds()*recordsPerSecond), time.Now()
	lags := make([]bench.Latency, len(consumers))
	for i, consumer := range consumers {
		group.Go(func() error {
			took := make([]time.Duration, 0, records)
			for len(took) < records {
				fetches := consumer.PollFetches(ctx)
				if err := fetches.Err(); err != nil {
					return err
				}
				now := time.Since(began)
				fetches.EachRecord(func(r *kgo.Record) { took = append(took, now-time.Duration(binary.BigEndian.Uint64(r.Value))) })
			}
			lags[i] = bench.Spread(took)
			return nil
		})
	}
	var first firstError
	for i := range records {
		due, value := time.Duration(i)*time.Second/recordsPerSecond, make([]byte, recordBytes)
		binary.BigEndian.PutUint64(value, uint64(due))
		time.Sleep(due - time.Since(began))
		producer.Produce(ctx, &kgo.Record{Topic: topic, Partition: int32(i % partitions), Value: value}, first.note)
	}
	check(b, producer.Flush(ctx))
	check(b, first.err)
	check(b, group.Wait())
	return lags
}
