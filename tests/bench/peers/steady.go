//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	// Most records go to steadyTopic. Those of keptTopic lie between them in a shared log and outlive them.
	steadyTopic, keptTopic = "steady", "kept"
	// retainedSegments is how many segments make up retention.bytes, if Kafka's minimum of 1 MiB allows it.
	retainedSegments = 4
	// retentionCheck is how often the brokers of the steadyState testbed apply retention.
	retentionCheck = time.Second
	// sampleInterval is no multiple of retentionCheck, so the samples fall on all phases of retention.
	sampleInterval = 1700 * time.Millisecond

	sortedShare = "share sorted"
	peakDiskUse = "peak disk use per live byte"
)

// steadyScenarios measure a node that deletes as much as it receives.
func steadyScenarios() []scenario {
	var all []scenario
	for _, partitions := range []int{base.partitions, 100, 1000} {
		f := base
		f.partitions, f.spread = partitions, partitions > base.partitions
		all = append(all, scenario{
			name: fmt.Sprintf("steady-p%d", partitions), on: steadyState, cold: true, once: true,
			about: f.String() + ", with a consumer and retention, and 1 % more in a topic that is kept long",
			metrics: []metric{
				{figure: "throughput", unit: "MiB/s", higherIsBetter: true}, {figure: "broker CPU", unit: "ms/MiB"},
				{figure: diskBytes}, {figure: sortedShare, unit: "%"}, {figure: peakDiskUse},
				{figure: "median disk use per live byte"}, {figure: "peak RSS", unit: "MiB"},
				{figure: "time measured", unit: "s"},
			},
			run: onNewNodes(1, f.runSteady), extraTime: func(b *bench) time.Duration { return b.steady },
			needs: func(_ context.Context, b *bench) error { return checkFreeSpace(b.data, b.maxSteadyBytes()) },
		})
	}
	return all
}

// maxSteadyBytes returns the disk use at which a run is given up.
func (b *bench) maxSteadyBytes() int64 { return int64(3*b.sizes.retainedMiB+2048) * mib }

// sample is the state of a node at one moment of a steady-state run.
type sample struct {
	elapsed           time.Duration
	produced, deleted int64 // bytes of record values so far
	disk              int64 // bytes that the node's files occupy
	used              usage
	sorts             bool // whether the broker is Chronik, which reports sorted
	sorted            float64
}

func (f flood) runSteady(ctx context.Context, b *bench, s *system) (figures, error) {
	retained := b.sizes.retainedMiB
	err := errors.Join(s.createRetained(ctx, steadyTopic, f.partitions, retained),
		s.createRetained(ctx, keptTopic, base.partitions, retained/4), b.settle(s))
	if err != nil {
		return nil, err
	}
	defer b.profileCPU(ctx, s)()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	retention, segment := retentionOf(f.partitions, retained)
	filled := int64(f.partitions) * (retention + segment/2) // what the client writes before its flood
	done := make(chan struct{})
	go func() {
		defer close(done)
		args := slices.Concat([]any{"steady"}, f.args(s, steadyTopic, b),
			[]any{"-for", b.steady, "-kept", keptTopic, "-mib", retained / 8},
			[]any{"-retention", retention, "-segment", segment})
		if err := runClient(ctx, nil, s.client, args...); err != nil {
			fail(err)
		}
	}()
	var samples []sample
	for begun := time.Now(); time.Since(begun)+sampleInterval < b.steady; {
		if backoff.Sleep(ctx, sampleInterval) != nil {
			break
		}
		one, err := s.sample(ctx, f, begun)
		if err != nil {
			fail(err)
		}
		if one.disk > b.maxSteadyBytes() {
			fail(fmt.Errorf("the disk is not freed: it holds %d MiB for %d MiB of live records", one.disk/mib,
				(one.produced-one.deleted)/mib))
		}
		if one.produced > filled {
			samples = append(samples, one)
		}
	}
	<-done
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	return steadyFigures(samples, b.steady/6)
}

// retentionOf returns retention.bytes and segment.bytes for partitions that together retain sizeMiB.
func retentionOf(partitions, sizeMiB int) (retention, segment int64) {
	retention = int64(sizeMiB) * mib / int64(partitions)
	return retention, max(retention/retainedSegments, mib)
}

// createRetained creates a topic whose partitions together retain sizeMiB.
func (s *system) createRetained(ctx context.Context, topic string, partitions, sizeMiB int) error {
	retention, segment := retentionOf(partitions, sizeMiB)
	configured := *s
	configured.configs = map[string]string{
		"retention.bytes": fmt.Sprint(retention), "segment.bytes": fmt.Sprint(segment),
	}
	if err := configured.createTopic(ctx, topic, partitions); err != nil {
		return err
	}
	return s.awaitRecords(ctx, topic, partitions, 0)
}

// sample derives the live records from offsets, so that it relies neither on a broker's own account of its
// sizes nor on the layout of its files.
func (s *system) sample(ctx context.Context, f flood, begun time.Time) (one sample, err error) {
	for _, t := range []struct {
		name       string
		partitions int
	}{{keptTopic, base.partitions}, {steadyTopic, f.partitions}} {
		start, startErr := s.sumOfOffsets(t.name, t.partitions, earliest)
		end, endErr := s.sumOfOffsets(t.name, t.partitions, latest)
		if err := errors.Join(startErr, endErr); err != nil {
			return one, err
		}
		one.deleted += start * int64(f.record)
		one.produced += end * int64(f.record)
	}
	one.elapsed = time.Since(begun)
	if one.used, err = usageOf(s.nodes); err != nil {
		return one, err
	}
	if one.disk, err = diskUse(filepath.Dir(s.nodes[0].log)); err != nil {
		return one, err
	}
	if !s.isChronik() {
		return one, nil
	}
	one.sorted, err = s.counter(ctx, sortedBytesMetric)
	one.sorts = true
	return one, err
}

// diskUse returns the bytes that are allocated to the files below dir.
func diskUse(dir string) (bytes int64, err error) {
	err = eachFile(dir, func(_ string, entry fs.DirEntry) error {
		info, err := entry.Info()
		if err == nil {
			bytes += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return err
	})
	return bytes, err
}

// steadyFigures evaluates the samples that follow both the warm-up and the first deletion. It fails if they
// do not show a steady state.
func steadyFigures(samples []sample, warmUp time.Duration) (figures, error) {
	if len(samples) == 0 {
		return nil, errors.New("-steady is too short to fill the topic up to its retention")
	}
	last := samples[len(samples)-1]
	from := slices.IndexFunc(samples, func(s sample) bool { return s.elapsed >= warmUp && s.deleted > 0 })
	if from < 0 || samples[from].deleted == last.deleted {
		return nil, fmt.Errorf("retention deleted nothing in the measured time, with %d MiB produced; "+
			"-steady may be too short", last.produced/mib)
	}
	first := samples[from]
	produced := float64(last.produced - first.produced)
	if produced == 0 {
		return nil, errors.New("nothing was produced in the measured time")
	}
	var ratios []float64
	for _, s := range samples[from:] {
		ratios = append(ratios, float64(s.disk)/float64(max(s.produced-s.deleted, 1)))
	}
	seconds := (last.elapsed - first.elapsed).Seconds()
	got := figures{
		"throughput": produced / mib / seconds,
		"broker CPU": (last.used.cpu - first.used.cpu).Seconds() * 1e3 / (produced / mib),
		diskBytes:    float64(last.used.written-first.used.written) / produced,
		peakDiskUse:  slices.Max(ratios), "median disk use per live byte": stats.Median(ratios),
		"peak RSS": float64(last.used.peak) / mib, "time measured": seconds,
	}
	if last.sorts {
		if last.sorted == first.sorted {
			return nil, errors.New("nothing was sorted in the measured time")
		}
		got[sortedShare] = 100 * (last.sorted - first.sorted) / produced
	}
	return got, nil
}
