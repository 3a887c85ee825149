//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	// javaBatch is about the values in a batch of Kafka's producer, whose batch.size is 16 KiB.
	javaBatch = 15 << 10

	requestCPU   = "broker CPU for a request"
	requestSyncs = "fsyncs for a request"
)

// everydayScenarios have the loads of the clients that most people run: small batches, keys and transactions.
func everydayScenarios() []scenario {
	small := lightLoad{rate: 1000, partitions: 6, perRequest: 1, batch: javaBatch, record: 1024}
	keyed := lightLoad{rate: 100, partitions: 50, perRequest: 50, batch: 200, record: 100}
	alone := lightLoad{rate: 1000, partitions: 1, active: 1, perRequest: 1, batch: 100, record: 100}
	amongIdle := alone
	amongIdle.partitions = 1000
	encrypted := small.scenario("light-tls", single)
	encrypted.about, encrypted.run = encrypted.about+", over TLS", overTLS(small.run)
	return []scenario{
		javaScenario("java", "none", single), javaScenario("java-lz4", "lz4", single),
		javaScenario("java-zstd", "zstd", single), javaScenario("java-slow-disk", "none", slowDisk),
		small.scenario("light", single), encrypted, small.scenario("light-slow-disk", slowDisk),
		small.scenario("light-rf3", threeNodes),
		keyed.scenario("keyed", single), keyed.scenario("keyed-slow-disk", slowDisk),
		alone.scenario("light-p1", single), amongIdle.scenario("light-idle-p1000", single),
		transactionScenario("commits", single, 1), transactionScenario("commits-64", single, manyConnections),
		transactionScenario("commits-slow-disk", slowDisk, 1),
	}
}

func javaScenario(name, compression string, on testbed) scenario {
	records := "records of 1 KiB"
	if compression != "none" {
		records = "JSON of 180 B, " + compression
	}
	run := func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.floodWithJava(ctx, s, compression)
	}
	return scenario{
		name: name, about: "Kafka's Java producer with its defaults, 6 partitions, " + records, on: on,
		metrics: []metric{
			{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
			{figure: diskBytes},
		},
		needs: kafkaJars, run: run,
		fixture: func(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
			_, err := run(ctx, b, s) // It warms up the producer's JVM.
			return func(context.Context) error { return nil }, err
		},
	}
}

// floodWithJava has the one JVM of Flood.java flood a new topic.
func (b *bench) floodWithJava(ctx context.Context, s *system, compression string) (_ figures, err error) {
	if b.javaProducer == nil {
		b.javaProducer, err = spawn("java", "-Xmx512M", "--enable-native-access=ALL-UNNAMED",
			"-cp", b.kafka.classpath, filepath.Join(b.kafka.dir, floodName))
		if err != nil {
			return nil, err
		}
	}
	return b.onTopic(ctx, s, base.partitions, func(topic string) (figures, error) {
		if err := b.prefaultPageCache(b.duration / 3); err != nil {
			return nil, err
		}
		var moved stats.Throughput
		used, err := usageDuring(s.nodes, func() (_ time.Duration, err error) {
			moved, err = b.javaProducer.ask(ctx, s.seeds(), topic, compression, b.duration.Milliseconds())
			return 0, err
		})
		if err != nil {
			b.stopJavaProducer()
		}
		got := throughput(moved, used)
		got[diskBytes] = float64(used.written) / float64(moved.Bytes)
		return got, err
	})
}

func (b *bench) stopJavaProducer() {
	if b.javaProducer != nil {
		b.javaProducer.stop()
		b.javaProducer = nil
	}
}

// lightLoad is a load of the light client, which also consumes all partitions.
type lightLoad struct {
	rate               float64 // requests a second
	partitions, active int     // Only the first so many get batches; 0: all.
	perRequest         int     // batches
	batch, record      int     // bytes of values
}

func (l lightLoad) scenario(name string, on testbed) scenario {
	about := fmt.Sprintf("the light client, %g requests a second of %d x %d B, %d partitions", l.rate,
		l.perRequest, l.batch, l.partitions)
	if l.active > 0 {
		about += fmt.Sprintf(" of which %d are idle", l.partitions-l.active)
	}
	return scenario{name: name, about: about, on: on, run: l.run, metrics: []metric{
		{figure: requestCPU, unit: "µs"}, {figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"},
		{figure: requestSyncs},
	}}
}

func (l lightLoad) args(s *system, command, topic string) []any {
	return append(append([]any{command}, s.connectArgs()...), "-topic", topic, "-partitions", l.partitions,
		"-active", l.active, "-per-request", l.perRequest, "-batch", l.batch, "-record", l.record, "-rate", l.rate)
}

func (l lightLoad) run(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, l.partitions, func(topic string) (figures, error) {
		var paced stats.FixedRateResult
		got, err := s.perRequest(ctx, func() (int, error) {
			err := runClient(ctx, &paced, s.client, append(l.args(s, "light", topic), "-for", b.paced())...)
			return paced.Sent, err
		})
		got["p50"], got["p99"] = paced.Latency.P50/1e3, paced.Latency.P99/1e3
		return got, err
	})
}

// perRequest runs a load, and divides the brokers' CPU time and the fsyncs of Chronik's first WAL by the
// number that it returns.
func (s *system) perRequest(ctx context.Context, load func() (requests int, err error)) (figures, error) {
	syncs := func() (float64, error) {
		if !s.isChronik() {
			return 0, nil
		}
		return s.counter(ctx, "chronik_wal_sync_seconds_count")
	}
	before, beforeErr := syncs()
	requests := 0
	used, err := usageDuring(s.nodes, func() (_ time.Duration, err error) {
		requests, err = load()
		return 0, err
	})
	after, afterErr := syncs()
	got := figures{requestCPU: used.cpu.Seconds() * 1e6 / float64(requests)}
	if s.isChronik() {
		got[requestSyncs] = (after - before) / float64(requests)
	}
	return got, errors.Join(beforeErr, err, afterErr)
}

func transactionScenario(name string, on testbed, producers int) scenario {
	return scenario{
		name: name, about: fmt.Sprintf("%d x franz-go commits transactions of one record", producers), on: on,
		metrics: []metric{
			{figure: "rate", unit: "commits/s", higherIsBetter: true}, {figure: requestCPU, unit: "µs"},
			{figure: requestSyncs},
		},
		run: func(ctx context.Context, b *bench, s *system) (figures, error) {
			partitions := min(producers, base.partitions)
			return b.onTopic(ctx, s, partitions, func(topic string) (figures, error) {
				var commits stats.RoundTrips
				got, err := s.perRequest(ctx, func() (int, error) {
					err := runClient(ctx, &commits, s.client, "transact", "-broker", s.seeds(), "-topic", topic,
						"-for", b.duration, "-connections", producers, "-partitions", partitions)
					return commits.Requests, err
				})
				got["rate"] = commits.Rate()
				return got, err
			})
		},
	}
}
