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
	for _, workers := range []int{1, 10, 100} {
		all = append(all, scenario{
			name: fmt.Sprintf("share-%d", workers), on: single, run: shared(workers), long: true,
			about: fmt.Sprintf("1 KiB records through a share group of %d workers: %d MiB that wait, then "+
				"%d a second, from due to acknowledged", workers, shareMiB, shareRate),
			lines: []line{
				{figure: "rate", unit: "records/s", more: true}, {figure: "broker CPU", unit: "ms/MiB"},
				{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"}, {figure: "max", unit: "ms"},
			},
		})
	}
	return append(all, scenario{
		name: "share-state-rf3", on: threeNodes, run: settled, long: true,
		about: "one acknowledgement in flight, beside what it would take with the state of records on another node",
		lines: []line{
			{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"},
			{figure: "p50 elsewhere", unit: "ms"}, {figure: "p99 elsewhere", unit: "ms"},
		},
	}, scenario{
		name: "share-idle", about: fmt.Sprintf("%d share groups that nobody uses", idleShares), on: single,
		lines:   []line{{figure: "CPU", unit: "% of a core"}, {figure: "RSS", unit: "MiB"}},
		fixture: idleSharesFixture, run: idle, long: true,
	})
}

func shared(workers int) runs {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
			var said stats.Shared
			used, err := spent(s.nodes, func() (time.Duration, error) {
				return load(ctx, &said, s.client, "share", "-broker", s.seeds(), "-topic", topic,
					"-partitions", pacePartitions, "-connections", workers, "-record", paceRecord, "-mib", shareMiB,
					"-rate", shareRate, "-for", b.paced())
			})
			if err == nil && said.Failed > 0 {
				err = fmt.Errorf("%d records were refused", said.Failed)
			}
			return figures{
				"rate": float64(said.Records) / said.Seconds, "broker CPU": used.cpu.Seconds() * 1e3 / shareMiB,
				"p50": said.Latency.P50 / 1e3, "p99": said.Latency.P99 / 1e3, "max": said.Latency.Max / 1e3,
			}, err
		})
	}
}

// settled shows what it gains that the state of records is in the log of their own partition.
func settled(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
		var said stats.Settled
		err := ask(ctx, &said, s.client, "state", "-broker", s.seeds(), "-topic", topic, "-for", b.duration)
		return figures{
			"p50": said.Here.P50 / 1e3, "p99": said.Here.P99 / 1e3,
			"p50 elsewhere": said.There.P50 / 1e3, "p99 elsewhere": said.There.P99 / 1e3,
		}, err
	})
}

func idleSharesFixture(ctx context.Context, b *bench, s *system) (undo, error) {
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, 1); err != nil {
		return nil, err
	}
	err := ask(ctx, nil, s.client, "shares", "-broker", s.seeds(), "-topic", topic, "-groups", idleShares)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error { return s.deleteTopic(ctx, topic) }, b.settle(s)
}
