//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	stats "github.com/chronik-go/chronik/tests/bench"
)

// startScenario starts a node on an empty directory. Formatting Kafka's directory is not timed.
var startScenario = scenario{
	name: "start", about: "start of the process on an empty directory to the first acknowledged write",
	on: single, cold: true, others: []string{natsName, "nats-always"}, run: start,
	metrics: []metric{{figure: "time", unit: "ms"}}, longFor: []string{kafkaName},
}

func start(ctx context.Context, b *bench, s *system) (figures, error) {
	fresh, err := b.make(ctx, makerOf(s.name))
	if err != nil {
		return nil, err
	}
	defer fresh[0].destroy()
	return startOne(fresh[0])
}

func startOne(s *system) (figures, error) {
	// The client is already polling when the broker starts, so the client's own start is not timed.
	background, err := spawn(s.client, "first", "-broker", s.seeds(), "-topic", "first")
	if err != nil {
		return nil, err
	}
	defer background.stop()
	var polling stats.Acked
	if err := background.readResult(&polling); err != nil {
		return nil, err
	}
	begun := time.Now()
	if err := s.start(); err != nil {
		return nil, err
	}
	var acked stats.Acked
	if err := background.readResult(&acked); err != nil {
		return nil, err
	}
	return figures{"time": time.Unix(0, acked.UnixNano).Sub(begun).Seconds() * 1e3}, nil
}

// idleScenarios look at nodes that hold partitions and do nothing.
func idleScenarios() []scenario {
	var all []scenario
	for _, partitions := range []int{1, 1000, maxPartitions} {
		var others []string
		if partitions == 1 {
			others = []string{natsName, "nats-always"}
		}
		all = append(all, scenario{
			name: fmt.Sprintf("idle-%d", partitions), on: testbedFor(partitions), cold: true, others: others,
			metrics: []metric{{figure: "CPU", unit: "% of a core"}, {figure: "RSS", unit: "MiB"}},
			about:   fmt.Sprintf("a node that holds %d empty partitions", partitions),
			fixture: idleFixture(partitions), run: idle,
		})
	}
	return all
}

func idleFixture(partitions int) func(context.Context, *bench, *system) (cleanupFunc, error) {
	return func(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
		topic := b.nextTopic()
		if err := s.createTopic(ctx, topic, partitions); err != nil {
			return nil, err
		}
		return func(ctx context.Context) error { return s.deleteTopic(ctx, topic) }, b.settle(s)
	}
}

// idle waits at least for the idle time, because an idle node does some work only every few seconds.
func idle(ctx context.Context, b *bench, s *system) (figures, error) {
	return idleFor(ctx, s, max(b.duration, b.sizes.idleTime))
}

// idleFor measures the CPU use of the nodes over a duration, and the largest RSS at its end.
func idleFor(ctx context.Context, s *system, duration time.Duration) (figures, error) {
	before, err := usageOf(s.nodes)
	if err != nil {
		return nil, err
	}
	begun := time.Now()
	if err := backoff.Sleep(ctx, duration); err != nil {
		return nil, err
	}
	after, err := usageOf(s.nodes)
	if err != nil {
		return nil, err
	}
	var resident int64
	for _, node := range s.nodes {
		rss, err := stats.RSS(node.pid())
		if err != nil {
			return nil, err
		}
		resident = max(resident, rss)
	}
	return figures{
		"CPU": (after.cpu - before.cpu).Seconds() / time.Since(begun).Seconds() * 100,
		"RSS": float64(resident) / mib,
	}, nil
}
