//go:build linux

package main

import (
	"context"
	"errors"
	"slices"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	smallPartitions = 6
	manyConnections = 64
	// smallFrameBytes is the size of one small record in the WAL, whose frames are padded to a page.
	smallFrameBytes = 4096
)

// concurrencyMetrics are the figures of oneAndMany.
var concurrencyMetrics = []metric{
	{figure: "rate", unit: "requests/s", higherIsBetter: true}, {figure: "broker CPU", unit: "µs/request"},
	{figure: "speedup", unit: "x", higherIsBetter: true},
	{figure: "serial p50", unit: "µs"}, {figure: "serial p99", unit: "µs"},
}

// groupCommitScenarios measure how much concurrent producers gain by sharing an fsync. If the floor's speedup
// is below the goal too, the machine has too few CPUs for the client and the broker.
func groupCommitScenarios() []scenario {
	return []scenario{
		{
			name: "group-commit", about: "small produce requests on 64 connections and on one", on: single,
			withoutKafka: true, others: []string{floorName}, run: groupCommit, needs: needsFloor,
			metrics: slices.Concat(concurrencyMetrics, []metric{
				{figure: "fdatasync p50", unit: "µs"}, {figure: "p50 beyond fdatasync", unit: "µs"},
			}),
		},
		{
			name: "group-commit-slow", about: "the same with each fsync 1 ms longer", on: consumerSSD,
			withoutKafka: true, others: []string{floorName}, run: oneAndMany("small", smallPartitions),
			metrics: concurrencyMetrics,
		},
	}
}

func needsFloor(_ context.Context, b *bench) error {
	if b.programs.floor == "" {
		return errors.New("the floor program measures the fdatasync; add it to -systems")
	}
	return nil
}

// groupCommit also compares the latency of one request with a bare write and fdatasync.
func groupCommit(ctx context.Context, b *bench, s *system) (figures, error) {
	var syncs stats.RoundTrips
	err := runClient(ctx, &syncs, b.programs.floor, "sync", "-dir", b.data, "-bytes", smallFrameBytes,
		"-for", b.duration)
	if err != nil {
		return nil, err
	}
	got, err := oneAndMany("small", smallPartitions)(ctx, b, s)
	if err != nil {
		return nil, err
	}
	got["fdatasync p50"], got["p50 beyond fdatasync"] = syncs.P50, got["serial p50"]-syncs.P50
	return got, nil
}

// oneAndMany runs a command of the load program on one connection and then on manyConnections. The CPU time
// per request distinguishes a slower broker from a busier machine.
func oneAndMany(command string, partitions int) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.onTopic(ctx, s, partitions, func(topic string) (figures, error) {
			one, err := b.roundTrips(ctx, s, command, topic, partitions, 1)
			if err != nil {
				return nil, err
			}
			var many stats.RoundTrips
			used, err := usageDuring(s.nodes, func() (_ time.Duration, err error) {
				many, err = b.roundTrips(ctx, s, command, topic, partitions, manyConnections)
				return 0, err
			})
			return figures{
				"rate": many.Rate(), "broker CPU": used.cpu.Seconds() * 1e6 / float64(many.Requests),
				"speedup": many.Rate() / one.Rate(), "serial p50": one.P50, "serial p99": one.P99,
			}, err
		})
	}
}

// roundTrips runs a command of the load program that keeps one request in flight on each connection.
func (b *bench) roundTrips(
	ctx context.Context, s *system, command, topic string, partitions, connections int,
) (got stats.RoundTrips, err error) {
	err = runClient(ctx, &got, s.client, command, "-broker", s.addrs[0], "-topic", topic,
		"-partitions", partitions, "-connections", connections, "-for", b.duration)
	return got, err
}
