//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	idleClusterPartitions = 300
	clusterCPURate        = 10_000
)

// clusterCPUScenarios compare the CPU use of two builds on three nodes. A fixed rate gives both the same
// work, in requests so small that the cost of each message between actors shows.
func clusterCPUScenarios() []scenario {
	return []scenario{
		{
			name: "idle-rf3", on: threeNodes, cold: true, withoutKafka: true,
			about:   fmt.Sprintf("three nodes that hold %d empty partitions", idleClusterPartitions),
			metrics: []metric{{figure: "CPU per node", unit: "% of a core"}},
			fixture: idleFixture(idleClusterPartitions), run: idleCPUPerNode,
		},
		{
			name: "cpu-rf3", on: threeNodes, withoutKafka: true, allRounds: true,
			about:   fmt.Sprintf("CPU of three nodes that receive and deliver %d records a second", clusterCPURate),
			metrics: []metric{{figure: "broker CPU", unit: "ms"}}, run: fixedRateCPU(clusterCPURate),
		},
	}
}

func idleCPUPerNode(ctx context.Context, b *bench, s *system) (figures, error) {
	got, err := idleFor(ctx, s, b.sizes.idleTime)
	return figures{"CPU per node": got["CPU"] / float64(len(s.nodes))}, err
}

// fixedRateCPU measures the CPU time for receiving and delivering so many records a second.
func fixedRateCPU(rate float64) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		return b.onTopic(ctx, s, pacePartitions, func(topic string) (figures, error) {
			var paced stats.FixedRateResult
			used, err := usageDuring(s.nodes, func() (time.Duration, error) {
				return runClientTimed(ctx, &paced, s.client, b.paceArgs(s, topic, rate, pacePartitions)...)
			})
			if missing := paced.Lost + paced.Failed; err == nil && missing > 0 {
				err = fmt.Errorf("%d records were lost or refused", missing)
			}
			return figures{"broker CPU": used.cpu.Seconds() * 1e3}, err
		})
	}
}
