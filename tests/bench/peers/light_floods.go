//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	batchCPU     = "broker CPU for a batch"
	batchWakeUps = "wake-ups for a batch"
	batchCalls   = "reads and writes for a batch"
)

// lightFlood is a flood by the light client, so that the brokers are the limit even on two cores.
type lightFlood struct {
	name string
	lightLoad
	producers, inFlight, readers int
	compression                  string
}

var javaSized = lightLoad{partitions: 24, perRequest: 1, batch: javaBatch, record: 1000}

var lightFloods = []lightFlood{
	{"java", javaSized, 24, 5, 1, "none"},
	{"tiny", lightLoad{partitions: 24, perRequest: 1, batch: 200, record: 200}, 96, 1, 1, "none"},
	{"large", lightLoad{partitions: 6, perRequest: 1, batch: 256 << 10, record: 1000}, 6, 5, 1, "none"},
	{"zstd", javaSized, 24, 5, 1, "zstd"},
	{"keyed", lightLoad{partitions: 96, perRequest: 8, batch: 1000, record: 200}, 24, 5, 1, "none"},
	{"fan-out", javaSized, 24, 5, 5, "none"},
}

// lightScenarios are the floods and a paced load on a testbed, without and with TLS. Their names begin with
// prefix, or with "tls-" and prefix.
func lightScenarios(prefix string, on testbed) (all []scenario) {
	costs := []metric{{figure: batchCPU, unit: "µs"}, {figure: batchWakeUps}, {figure: batchCalls}}
	for _, f := range lightFloods {
		all = append(all, scenario{
			name: prefix + "flood-" + f.name, on: on, run: f.run,
			about: fmt.Sprintf("%d light producers with %d requests of %d x %d B in flight, compression %s, "+
				"%d partitions, %d x read", f.producers, f.inFlight, f.perRequest, f.batch, f.compression,
				f.partitions, f.readers),
			metrics: append([]metric{{figure: "rate", unit: "batches/s", higherIsBetter: true}}, costs...),
		})
	}
	all = append(all, scenario{
		name: prefix + "paced", about: "500 batches of Java's size a second", on: on, run: paceBatches,
		metrics: append([]metric{{figure: "p50", unit: "ms"}}, costs...),
	})
	for _, plain := range all {
		plain.name, plain.about, plain.run = "tls-"+plain.name, plain.about+", over TLS", overTLS(plain.run)
		all = append(all, plain)
	}
	return all
}

func (f lightFlood) run(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, f.partitions, func(topic string) (figures, error) {
		if err := b.prefaultPageCache(b.duration / 3); err != nil {
			return nil, err
		}
		var moved stats.Throughput
		got, err := s.perBatch(func() (int64, error) {
			err := runClient(ctx, &moved, s.client, append(f.args(s, "saturate", topic), "-for", b.duration,
				"-connections", f.producers, "-in-flight", f.inFlight, "-groups", f.readers,
				"-compression", f.compression)...)
			return moved.Batches, err
		})
		got["rate"] = float64(moved.Batches) / moved.Seconds
		return got, err
	})
}

func paceBatches(ctx context.Context, b *bench, s *system) (figures, error) {
	l := javaSized
	l.rate = 500
	return b.onTopic(ctx, s, l.partitions, func(topic string) (figures, error) {
		var paced stats.FixedRateResult
		got, err := s.perBatch(func() (int64, error) {
			err := runClient(ctx, &paced, s.client, append(l.args(s, "light", topic), "-for", b.paced())...)
			return int64(paced.Sent), err
		})
		got["p50"] = paced.Latency.P50 / 1e3
		return got, err
	})
}

// perBatch runs a load, and divides the costs of the brokers by the number that it returns. The CPU time is
// without that of a JVM's compilers.
func (s *system) perBatch(load func() (batches int64, err error)) (figures, error) {
	before, beforeErr := s.costs()
	batches, err := load()
	err = errors.Join(beforeErr, err, awaitQuiet(s.nodes))
	got, afterErr := s.costs()
	for figure := range got {
		got[figure] = (got[figure] - before[figure]) / float64(batches)
	}
	return got, errors.Join(err, afterErr)
}

// costs returns the totals of the brokers so far.
func (s *system) costs() (figures, error) {
	all, compilers, err := compilerUsage(s)
	totals := figures{batchCPU: float64((all - compilers).Microseconds())}
	for _, node := range s.nodes {
		wakeUps, wakeErr := stats.WakeUps(node.pid())
		calls, callErr := stats.ReadsAndWrites(node.pid())
		totals[batchWakeUps] += float64(wakeUps)
		totals[batchCalls] += float64(calls)
		err = errors.Join(err, wakeErr, callErr)
	}
	return totals, err
}

// floodGoals bound the rate of each flood.
func floodGoals() (all []goal) {
	for _, f := range lightFloods {
		name := "flood-" + f.name
		all = append(all,
			goal{"three nodes, " + name + ": rate / Kafka's", "rf3-" + name, "rate", kafkaName, "", 1.1},
			goal{"one node, " + name + ": rate / Kafka's", name, "rate", kafkaName, "", 0.9})
	}
	return all
}

// floodMeans returns the goals for the geometric mean of the floods, where all of them were measured. Its
// range combines the worst rounds, and the best ones.
func floodMeans(rows []row) (all []goalResult) {
	for _, g := range []goal{
		{what: "three nodes, mean of the floods: rate / Kafka's", scenario: "rf3-flood-", bound: 2},
		{what: "one node, mean of the floods: rate / Kafka's", scenario: "flood-", bound: 1.05},
	} {
		mean, root := spread{1, 1, 1}, 1/float64(len(lightFloods))
		for _, f := range lightFloods {
			var one spread
			if r := find(rows, g.scenario+f.name, "rate"); r != nil {
				one = r.Ratios[kafkaName].spread
			}
			mean = spread{
				mean.Median * math.Pow(one.Median, root), mean.Low * math.Pow(one.Low, root),
				mean.High * math.Pow(one.High, root),
			}
		}
		if mean.Median > 0 {
			all = append(all, goalResult{
				What: g.what, Scenario: g.scenario + "*", Figure: "rate", System: kafkaName, Now: mean,
				Goal: g.bound, HigherIsBetter: true, Reached: mean.Median >= g.bound,
			})
		}
	}
	return all
}
