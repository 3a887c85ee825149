//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	scrubPassesMetric = "chronik_scrub_passes_total"
	scrubBytesMetric  = "chronik_scrub_bytes_total"
	// defaultScrubMiB is the default of storage.scrub_rate, per second.
	defaultScrubMiB = 32
	// scrubWindow is the measured time of a client, after its warm-up of two seconds.
	scrubWindow = 3 * time.Second
	// scrubbedMiB makes a pass outlast a client.
	scrubbedMiB = 12 * defaultScrubMiB
	// scrubLead lets a pass leave the current WAL file, which it reads far below its rate during writes.
	scrubLead = 3 * time.Second
	// scrubPairs is how often a window without a scrub is followed by a window with one.
	scrubPairs = 3
	// scrubProduceRate is in records a second.
	scrubProduceRate = 2000
)

var scrubScenario = scenario{
	name: "scrub-latency", about: "produce latency at 2,000 records a second, during a scrub and without",
	metrics: []metric{
		{figure: "p99 ratio", unit: "x"}, {figure: "p99 during", unit: "µs"}, {figure: "p99 without", unit: "µs"},
		{figure: "scrubbed", unit: "MiB/s", higherIsBetter: true},
	},
	only: []string{chronikName}, run: onNewNodes(1, scrubLatency),
}

// scrubLatency alternates windows with and without a scrub, because the speed of a shared disk drifts.
func scrubLatency(ctx context.Context, b *bench, s *system) (figures, error) {
	topic := b.nextTopic()
	if err := s.createTopic(ctx, topic, pacePartitions); err != nil {
		return nil, err
	}
	err := runClient(ctx, nil, s.client, "produce", "-broker", s.seeds(), "-topic", topic, "-mib", scrubbedMiB,
		"-record", paceRecord)
	if err := errors.Join(err, b.settle(s)); err != nil {
		return nil, err
	}
	var without, during, rates []float64
	for range scrubPairs {
		p99, _, err := s.acknowledgedP99(ctx, topic, false)
		if err != nil {
			return nil, err
		}
		without = append(without, p99)
		node, scrubbed := s.nodes[0], make(chan error, 1)
		go func() {
			scrubbed <- runClient(ctx, nil, node.program, "storage", "scrub", "--wait", "--config", node.args[2])
		}()
		_ = backoff.Sleep(ctx, scrubLead) // The next call reports a cancellation.
		p99, rate, err := s.acknowledgedP99(ctx, topic, true)
		if err == nil && rate < defaultScrubMiB/2 {
			err = fmt.Errorf("the scrubber read only %.1f MiB a second", rate)
		}
		if err := errors.Join(err, <-scrubbed); err != nil {
			return nil, err
		}
		during, rates = append(during, p99), append(rates, rate)
	}
	return figures{
		"p99 ratio": stats.Median(during) / stats.Median(without), "p99 during": stats.Median(during),
		"p99 without": stats.Median(without), "scrubbed": stats.Median(rates),
	}, nil
}

// acknowledgedP99 measures one window, and also returns the MiB that were scrubbed in a second. It fails
// unless the scrubber has read in every second of one pass, or not at all if scrubbing is false. The metrics
// are read equally often in both cases.
func (s *system) acknowledgedP99(
	ctx context.Context, topic string, scrubbing bool,
) (p99, rate float64, err error) {
	passes, passesErr := s.counter(ctx, scrubPassesMetric)
	first, err := s.counter(ctx, scrubBytesMetric)
	if err := errors.Join(passesErr, err); err != nil {
		return 0, 0, err
	}
	var paced stats.FixedRateResult
	done, begun, last := make(chan error, 1), time.Now(), first
	go func() {
		done <- runClient(ctx, &paced, s.client, "acked", "-broker", s.seeds(), "-topic", topic,
			"-rate", scrubProduceRate, "-record", paceRecord, "-partitions", pacePartitions, "-for", scrubWindow)
	}()
	for pause := 2 * time.Second; ; pause = time.Second { // The scrub may begin during the warm-up.
		select {
		case err := <-done:
			after, passesErr := s.counter(ctx, scrubPassesMetric)
			if err = errors.Join(err, passesErr); err == nil && after != passes {
				err = errors.New("a scrub ended within the measured time")
			}
			return paced.Latency.P99, rate, err
		case <-time.After(pause):
		}
		bytes, err := s.counter(ctx, scrubBytesMetric)
		if err == nil && (bytes > last) != scrubbing {
			err = fmt.Errorf("the scrubber read %.0f bytes in %v, want scrubbing=%t", bytes-last, pause, scrubbing)
		}
		if err != nil {
			return 0, 0, errors.Join(err, <-done)
		}
		last, rate = bytes, (bytes-first)/mib/time.Since(begun).Seconds()
	}
}
