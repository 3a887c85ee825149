//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	shareMiB   = 256
	shareRate  = 1000
	idleShares = 1000
)

// shareScenarios send records through share groups.
func shareScenarios() []scenario {
	var all []scenario
	for _, consumers := range []int{1, 10, 100} {
		all = append(all, scenario{
			name: fmt.Sprintf("share-%d", consumers), on: single, run: shareGroup(consumers), long: true,
			about: fmt.Sprintf("1 KiB records through a share group of %d consumers: %d MiB that wait, then "+
				"%d a second, from due to acknowledged", consumers, shareMiB, shareRate),
			metrics: []metric{
				{figure: "rate", unit: "records/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
				{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"}, {figure: "max", unit: "ms"},
			},
		})
	}
	return append(all, scenario{
		name: "share-state-rf3", on: threeNodes, run: shareState, long: true,
		about: "one acknowledgement in flight, beside what it would take with the state of records on another node",
		metrics: []metric{
			{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"},
			{figure: "p50 elsewhere", unit: "ms"}, {figure: "p99 elsewhere", unit: "ms"},
		},
	}, scenario{
		name: "share-idle", about: fmt.Sprintf("%d share groups that nobody uses", idleShares), on: single,
		metrics: []metric{{figure: "CPU", unit: "% of a core"}, {figure: "RSS", unit: "MiB"}},
		fixture: idleSharesFixture, run: idle, long: true,
	})
}

func shareGroup(consumers int) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
			var output stats.ShareResult
			used, err := usageDuring(s.nodes, func() (time.Duration, error) {
				return runClientTimed(ctx, &output, s.client, "share", "-broker", s.seeds(), "-topic", topic,
					"-partitions", pacePartitions, "-connections", consumers, "-record", paceRecord, "-mib", shareMiB,
					"-rate", shareRate, "-for", b.paced())
			})
			if err == nil && output.Failed > 0 {
				err = fmt.Errorf("%d records were refused", output.Failed)
			}
			return figures{
				"rate": float64(output.Records) / output.Seconds, "broker CPU": used.cpu.Seconds() * 1e3 / shareMiB,
				"p50": output.Latency.P50 / 1e3, "p99": output.Latency.P99 / 1e3, "max": output.Latency.Max / 1e3,
			}, err
		})
	}
}

// shareState measures the gain from storing a share-partition's state in the partition's own log.
func shareState(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
		var output stats.ShareStateResult
		err := runClient(ctx, &output, s.client, "state", "-broker", s.seeds(), "-topic", topic, "-for", b.duration)
		return figures{
			"p50": output.Local.P50 / 1e3, "p99": output.Local.P99 / 1e3,
			"p50 elsewhere": output.Remote.P50 / 1e3, "p99 elsewhere": output.Remote.P99 / 1e3,
		}, err
	})
}

func idleSharesFixture(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, 1); err != nil {
		return nil, err
	}
	err := runClient(ctx, nil, s.client, "shares", "-broker", s.seeds(), "-topic", topic, "-groups", idleShares)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error { return s.deleteTopic(ctx, topic) }, b.settle(s)
}
