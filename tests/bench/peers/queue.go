//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	fastWorkers = 10
	slowWorkers = 100
	slowJobTime = 10 * time.Millisecond
	// dueRate is how many scheduled jobs of package jobs become due in a second.
	dueRate = 1000

	orderedRatio = "ordered / unordered"
	idealShare   = "share of the ideal"
)

// queueScenarios send jobs through a work queue with one partition. The build of -before takes no part,
// because it may have no queues.
func queueScenarios() []scenario {
	systems := []string{chronikName, natsName}
	return []scenario{{
		name: "queue-rate", only: systems, run: queueRate,
		about: fmt.Sprintf("%d workers drain a backlog of jobs of 200 B with 10,000 random keys", fastWorkers),
		metrics: []metric{
			{figure: "unordered", unit: "jobs/s", higherIsBetter: true},
			{figure: "ordered", unit: "jobs/s", higherIsBetter: true}, {figure: orderedRatio, higherIsBetter: true},
		},
	}, {
		name: "queue-workers", only: systems, run: onNewNodes(1, queueWorkers),
		about: fmt.Sprintf("%d workers that sleep %v for each job drain a backlog", slowWorkers, slowJobTime),
		metrics: []metric{
			{figure: "rate", unit: "jobs/s", higherIsBetter: true}, {figure: idealShare, higherIsBetter: true},
			{figure: "first tenth", unit: "s"}, {figure: "actual sleep", unit: "ms"},
		},
	}, {
		name: "queue-scheduled", only: systems, run: onNewNodes(1, queueScheduled), long: true,
		about: "from due to received, for 1,000 jobs a second that are scattered among a million that wait",
		metrics: []metric{
			{figure: "p50", unit: "ms"}, {figure: "p99", unit: "ms"}, {figure: "max", unit: "ms"},
			{figure: "peak RSS", unit: "MiB"},
		},
	}}
}

func queueRate(ctx context.Context, b *bench, s *system) (figures, error) {
	drain := func(ordered bool) runFunc {
		return onNewNodes(1, func(ctx context.Context, b *bench, s *system) (figures, error) {
			result, err := b.runQueue(ctx, s, ordered, "-jobs", b.sizes.jobs/2, "-workers", fastWorkers)
			return figures{"rate": result.Rate}, err
		})
	}
	unordered, err := drain(false)(ctx, b, s)
	if err != nil || s.isNATS { // JetStream has no order by key.
		return figures{"unordered": unordered["rate"]}, err
	}
	ordered, err := drain(true)(ctx, b, s)
	return figures{
		"unordered": unordered["rate"], "ordered": ordered["rate"],
		orderedRatio: ordered["rate"] / unordered["rate"],
	}, err
}

func queueWorkers(ctx context.Context, b *bench, s *system) (figures, error) {
	result, err := b.runQueue(ctx, s, false, "-jobs", b.sizes.jobs/10, "-workers", slowWorkers,
		"-work", slowJobTime)
	return figures{
		"rate": result.Rate, idealShare: result.Rate * slowJobTime.Seconds() / slowWorkers,
		"first tenth": result.StartSeconds, "actual sleep": result.JobSeconds * 1e3,
	}, err
}

func queueScheduled(ctx context.Context, b *bench, s *system) (figures, error) {
	// The due times are in the jobs, so the time for adding all of them must be allowed for in advance.
	perJob := 15 * time.Microsecond
	if s.isNATS {
		perJob *= 6
	}
	result, err := b.runQueue(ctx, s, false, "-jobs", int(dueRate*b.paced().Seconds()), "-workers", fastWorkers,
		"-waiting", b.sizes.jobs, "-lead", 2*time.Second+time.Duration(b.sizes.jobs)*perJob)
	if err != nil {
		return nil, err
	}
	used, err := usageOf(s.nodes)
	return figures{
		"p50": result.Late.P50 / 1e3, "p99": result.Late.P99 / 1e3, "max": result.Late.Max / 1e3,
		"peak RSS": float64(used.peak) / mib,
	}, err
}

// runQueue creates a queue as a user would, and runs the client on it with further flags. The client of NATS
// creates its stream itself.
func (b *bench) runQueue(
	ctx context.Context, s *system, ordered bool, flags ...any,
) (result stats.QueueResult, err error) {
	name, order := b.nextTopic(), fmt.Sprint("--ordered=", ordered)
	if !s.isNATS {
		err = runClient(ctx, nil, s.nodes[0].program, "queue", "create", name, "--group", name, "--partitions", 1,
			order, "--server", s.seeds())
		if err != nil {
			return result, err
		}
	}
	defer b.profileCPU(ctx, s)()
	args := append([]any{"queue", "-broker", s.seeds(), "-topic", name, order}, flags...)
	err = runClient(ctx, &result, s.client, args...)
	return result, err
}
