//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/chronik-go/chronik/actors/ops/reconciler"
	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	grownProducing = "producing beside one disk"
	grownConsuming = "cold consuming beside one disk"
	grownTime      = "until the replicas are spread"
	grownSorting   = "sorting after the moves"
	// maxGrowthTime is how long the replicas may take to spread, and the first disk to free their space.
	maxGrowthTime = 5 * time.Minute
	// sortingPause is how long the node must have sorted nothing before its growth counts as complete.
	sortingPause = 10 * time.Second
	// coldMiB is how much a consumer reads for each disk.
	coldMiB = 96
)

// grownDisksScenario gives a node three more disks, and no command.
var grownDisksScenario = scenario{
	name: "grown-disks", long: true, run: growDisks, only: []string{chronikName}, needs: disksScenario.needs,
	about: fmt.Sprintf("a node with 16 partitions grows under a flood from one disk to four, each of which "+
		"reads and writes %d MiB/s", diskRate/mib),
	metrics: []metric{
		{figure: grownProducing, unit: "x", higherIsBetter: true},
		{figure: grownConsuming, unit: "x", higherIsBetter: true},
		{figure: grownTime, unit: "s"}, {figure: grownSorting, unit: "s"},
	},
}

// growingNode is the node of grownDisksScenario.
type growingNode struct {
	*system
	bench *bench
	disks *throttledDisks
	load  flood
	topic string
}

func growDisks(ctx context.Context, b *bench, _ *system) (got figures, err error) {
	err = b.onThrottledDisks(ctx, limitedDisks, 1, func(s *system, disks *throttledDisks) error {
		g := growingNode{system: s, bench: b, disks: disks, load: base, topic: b.nextTopic()}
		g.load.partitions, g.load.spread = 4*limitedDisks, true
		for _, mount := range disks.mounts {
			if err := disks.cgroup.limit(mount, "read", diskRate); err != nil {
				return err
			}
		}
		if err := s.createTopic(ctx, g.topic, g.load.partitions); err != nil {
			return err
		}
		produced, consumed, err := g.measure(ctx, 1)
		if err != nil {
			return err
		}
		spreading, sorting, err := g.grow(ctx)
		if err != nil {
			return err
		}
		producedAfter, consumedAfter, err := g.measure(ctx, limitedDisks)
		got = figures{
			grownProducing: producedAfter / produced, grownConsuming: consumedAfter / consumed,
			grownTime: spreading.Seconds(), grownSorting: sorting.Seconds(),
		}
		return err
	})
	return got, err
}

// measure returns the MiB/s of a flood, and of a consumer that reads from the disks.
func (g growingNode) measure(ctx context.Context, disks int) (produced, consumed float64, err error) {
	if produced, err = g.bench.floodThrottled(ctx, g.system, g.load, g.topic, disks); err != nil {
		return 0, 0, err
	}
	err = awaitQuiet(g.nodes)
	for _, mount := range g.disks.mounts {
		err = errors.Join(err, evictFiles(mount))
	}
	if err != nil {
		return 0, 0, err
	}
	var read stats.Throughput
	err = runClient(ctx, &read, g.client, append(append([]any{"consume"}, g.connectArgs()...),
		"-topic", g.topic, "-partitions", g.load.partitions, "-mib", coldMiB*disks)...)
	if consumed = float64(read.Bytes) / mib / read.Seconds; consumed > 1.3*float64(disks*diskRate)/mib {
		return 0, 0, fmt.Errorf("the reads are not cold: %d disks gave %.0f MiB/s", disks, consumed)
	}
	return produced, consumed, err
}

// grow restarts the node with all disks, and floods it until it has no more replicas to move and has freed
// their space. The moves leave the WAL of the first disk three quarters dead, so the node sorts the rest of
// it once. That takes the whole disk for some seconds, in which the producer waits for it.
func (g growingNode) grow(ctx context.Context) (spreading, sorting time.Duration, err error) {
	if err := g.nodes[0].stop(); err != nil {
		return 0, 0, err
	}
	if err := g.disks.start(ctx, g.system, limitedDisks); err != nil {
		return 0, 0, err
	}
	load, err := g.load.connect(g.bench, g.system, g.topic)
	if err != nil {
		return 0, 0, err
	}
	defer load.stop()
	spreading, err = floodUntil(ctx, load, func(time.Duration) (bool, error) { return g.isSpread(ctx) })
	if err != nil {
		return 0, 0, fmt.Errorf("spread the replicas: %w", err)
	}
	work := backlog{quiet: sortingPause}
	_, err = floodUntil(ctx, load, func(elapsed time.Duration) (bool, error) {
		now, err := g.progress(ctx)
		now.elapsed, now.cpu = elapsed, 0 // The CPU time is that of the flood.
		return work.observe(now), err
	})
	return spreading, work.busy, err
}

// floodUntil floods in steps of two seconds until isDone, and returns how long that has taken.
func floodUntil(ctx context.Context, load *client, isDone func(elapsed time.Duration) (bool, error)) (
	time.Duration, error,
) {
	for begun := time.Now(); time.Since(begun) < maxGrowthTime; {
		if _, err := load.flood(ctx, 2*time.Second); err != nil {
			return 0, err
		}
		if done, err := isDone(time.Since(begun)); err != nil || done {
			return time.Since(begun), err
		}
	}
	return 0, fmt.Errorf("the node is not done after %v", maxGrowthTime)
}

// isSpread only reads the plan.
func (g growingNode) isSpread(ctx context.Context) (bool, error) {
	var plan reconciler.Report
	err := get(ctx, "http://"+g.http[0]+"/admin/plan", func(body io.Reader) error {
		return json.NewDecoder(body).Decode(&plan)
	})
	used := 0
	for _, disk := range plan.Disks {
		used += min(disk.Replicas, 1)
	}
	return used == limitedDisks && !plan.Busy(), err
}
