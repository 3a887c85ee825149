//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	stats "github.com/chronik-go/chronik/tests/bench"
)

// A broker can accept records faster than it sorts, compacts or writes them back, but not for long. So a
// sustained run counts a flood together with the work that it leaves behind.

const (
	// backlogPoll is the interval at which the harness looks whether a broker still works.
	// Chronik pays for each look with a scrape of its metrics.
	backlogPoll = 500 * time.Millisecond
	// maxBacklogWait bounds the wait for the work that a flood has left.
	maxBacklogWait = 4 * time.Minute

	floodRate   = "rate of the flood alone"
	backlogTime = "work after the flood"
)

// backlogMetrics are what every run with a backlog reports.
var backlogMetrics = []metric{
	{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
	{figure: floodRate, unit: "MiB/s", higherIsBetter: true}, {figure: backlogTime, unit: "s"},
	{figure: diskBytes},
}

// progress is what a broker shows of its background work at one moment.
type progress struct {
	elapsed time.Duration // since the flood ended
	cpu     time.Duration
	moved   float64 // bytes that Chronik has sorted or compacted
	due     float64 // bytes that Chronik reports as due for sorting
	pending bool    // the work is visibly incomplete, though it may not have begun
}

// backlog follows the background work after a flood.
type backlog struct {
	// The work is done if nothing has happened for quiet, but not before earliest.
	earliest, quiet time.Duration
	// pending, if set, reports whether work is visibly incomplete.
	pending func() (bool, error)

	last     progress
	lastBusy time.Duration
	busy     time.Duration // the sum of the intervals with work
}

// observe takes the next sample and reports whether the work is done. Time in which the broker only waits
// for its next check, or for records to come of age, is not counted: in a long run it passes beside the load.
func (w *backlog) observe(now progress) (done bool) {
	interval := now.elapsed - w.last.elapsed
	if now.moved != w.last.moved || now.due > 0 || now.cpu-w.last.cpu > interval/5 {
		w.busy, w.lastBusy = w.busy+interval, now.elapsed
	}
	w.last = now
	return !now.pending && now.elapsed >= w.earliest && now.elapsed-w.lastBusy >= w.quiet
}

// await returns the time for which the broker works until its backlog is gone.
func (w backlog) await(ctx context.Context, s *system) (busy time.Duration, err error) {
	begun := time.Now()
	if w.last, err = s.progress(ctx); err != nil {
		return 0, err
	}
	for time.Since(begun) < maxBacklogWait {
		if err := backoff.Sleep(ctx, backlogPoll); err != nil {
			return 0, err
		}
		now, err := s.progress(ctx)
		if err == nil && w.pending != nil {
			now.pending, err = w.pending()
		}
		if now.elapsed = time.Since(begun); err != nil || w.observe(now) {
			return w.busy, err
		}
	}
	return 0, fmt.Errorf("the backlog is not gone %v after the flood: %+v", maxBacklogWait, w.last)
}

func (s *system) progress(ctx context.Context) (progress, error) {
	used, err := usageOf(s.nodes)
	if err != nil || !s.isChronik() {
		return progress{cpu: used.cpu}, err
	}
	sums, err := s.metrics(ctx)
	return progress{
		cpu: used.cpu, moved: sums[sortedBytesMetric] + sums[compactedBytesMetric],
		due: sums["chronik_sort_backlog_bytes"],
	}, err
}

// sustainedRun is a flood and the work that it left.
type sustainedRun struct {
	moved    stats.Throughput
	after    time.Duration
	used     usage
	peakDisk int64
}

// sustain floods s for a duration, and waits until its backlog is gone and all its files are on the disk.
func (b *bench) sustain(
	ctx context.Context, s *system, load *client, duration time.Duration, work backlog,
) (run sustainedRun, err error) {
	stopWriteback := b.writeBack(ctx, s, &run.peakDisk)
	run.used, err = usageDuring(s.nodes, func() (_ time.Duration, err error) {
		if run.moved, err = load.flood(ctx, duration); err != nil {
			return 0, err
		}
		flooded := time.Now()
		if err := b.syncData(); err != nil {
			return 0, err
		}
		synced := time.Since(flooded)
		run.after, err = work.await(ctx, s)
		run.after += synced
		return 0, err
	})
	err = errors.Join(err, stopWriteback())
	return run, err
}

// writeBack syncs the file system at every -sort-after until stop is called, and notes the most that the
// node's files occupy. The kernel would begin after 30 s, so a broker that does not fsync would either write
// nothing in a short run, or be charged for all of it afterwards, with nothing to overlap it.
func (b *bench) writeBack(ctx context.Context, s *system, peakDisk *int64) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var err error
	var syncer sync.WaitGroup
	syncer.Go(func() {
		for last := false; !last && err == nil; {
			last = backoff.Sleep(ctx, b.sortAfter) != nil
			bytes, useErr := diskUse(filepath.Dir(s.nodes[0].log))
			*peakDisk, err = max(*peakDisk, bytes), errors.Join(useErr, b.syncData())
		}
	})
	return func() error {
		cancel()
		syncer.Wait()
		return err
	}
}

func (r sustainedRun) figures() figures {
	size := float64(r.moved.Bytes) / mib
	return figures{
		"throughput": size / (r.moved.Seconds + r.after.Seconds()), "broker CPU": r.used.cpu.Seconds() * 1e3 / size,
		floodRate: size / r.moved.Seconds, backlogTime: r.after.Seconds(),
		diskBytes: float64(r.used.written) / float64(r.moved.Bytes),
	}
}
