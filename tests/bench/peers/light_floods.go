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

var (
	batchCosts   = []metric{{figure: batchCPU, unit: "µs"}, {figure: batchWakeUps}, {figure: batchCalls}}
	floodMetrics = append([]metric{{figure: "rate", unit: "batches/s", higherIsBetter: true}}, batchCosts...)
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
	for _, f := range lightFloods {
		all = append(all, scenario{
			name: prefix + "flood-" + f.name, on: on, run: f.run,
			about: fmt.Sprintf("%d light producers with %d requests of %d x %d B in flight, compression %s, "+
				"%d partitions, %d x read", f.producers, f.inFlight, f.perRequest, f.batch, f.compression,
				f.partitions, f.readers),
			metrics: floodMetrics,
		})
	}
	all = append(all, scenario{
		name: prefix + "paced", about: "500 batches of Java's size a second", on: on, run: paceBatches,
		metrics: append([]metric{{figure: "p50", unit: "ms"}}, batchCosts...),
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

// meanGoals bound rows of floodMeans.
var meanGoals = []goal{
	{"three nodes, mean of the floods: rate / Kafka's", "rf3-flood-mean", "rate", kafkaName, "", 2},
	{"one node, mean of the floods: rate / Kafka's", "flood-mean", "rate", kafkaName, "", 1.05},
}

// lightPrefixes begin the names of the light scenarios.
var lightPrefixes = []string{"", "rf3-", "tls-", "tls-rf3-"}

// floodMeans returns rows with the geometric mean of the floods in each round that all of them have.
func floodMeans(rows []row) (means []row) {
	for _, prefix := range lightPrefixes {
		runs := map[string][]figures{}
		for _, system := range []string{chronikName, kafkaName, beforeName} {
			for round := 0; ; round++ {
				mean, isWhole := meanOfRound(rows, prefix, system, round)
				if !isWhole {
					break
				}
				runs[system] = append(runs[system], mean)
			}
		}
		if len(runs) > 0 {
			mean := scenario{name: prefix + "flood-mean", about: "geometric mean of the floods", metrics: floodMetrics}
			means = append(means, rowsOf(&mean, runs)...)
		}
	}
	return means
}

func meanOfRound(rows []row, prefix, system string, round int) (mean figures, isWhole bool) {
	mean = figures{}
	for _, m := range floodMetrics {
		product := 1.0
		for _, f := range lightFloods {
			r := find(rows, prefix+"flood-"+f.name, m.figure)
			if r == nil || len(r.Runs[system]) <= round {
				return nil, false
			}
			product *= r.Runs[system][round]
		}
		mean[m.figure] = math.Pow(product, 1/float64(len(lightFloods)))
	}
	return mean, true
}
