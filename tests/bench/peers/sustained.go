//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	sortedBytesMetric = "chronik_sorted_bytes_total"
	// sorterQuiet is longer than the interval at which the sorter looks for work.
	sorterQuiet = 2500 * time.Millisecond
	// maxLagMiB is how far the consumer may be behind before the producer pauses.
	maxLagMiB = 128

	// The compacted topic has 128 MiB of live records, in segments that are small beside a short flood.
	compactedKeys    = 128 << 10
	compactedSegment = 16 * mib
	// recordOverhead is more than the bytes that a record's key and headers add to its value.
	recordOverhead = 64
)

// sustainedScenarios measure the rate that a node can hold, with its background work.
func sustainedScenarios() []scenario {
	var all []scenario
	for _, partitions := range []int{base.partitions, 100, 1000} {
		f := base
		f.partitions, f.spread = partitions, partitions > base.partitions
		all = append(all, scenario{
			name:    fmt.Sprintf("sustained-p%d", partitions),
			about:   f.String() + ", with a consumer, until the work that it leaves is done",
			metrics: slices.Concat(backlogMetrics, []metric{{figure: sortedShare, unit: "%"}, {figure: peakDiskUse}}),
			run:     f.runSustained,
		})
	}
	all = append(all, scenario{
		name: "sustained-compacted", metrics: backlogMetrics, run: sustainCompacted,
		about: fmt.Sprintf("%v, with %d random keys, until the topic is compacted", base, compactedKeys),
	})
	for i := range all {
		all[i].on, all[i].long, all[i].newChronik = single, true, true
		all[i].extraTime = func(b *bench) time.Duration { return 2*b.sustained + maxBacklogWait }
		all[i].needs = func(_ context.Context, b *bench) error {
			return checkFreeSpace(b.data, int64(2*b.sustained.Seconds()*maxBytesPerSecond))
		}
	}
	return all
}

// sorting describes when s has sorted all that will become due.
func (b *bench) sorting(s *system) backlog {
	if !s.isChronik() {
		return backlog{quiet: backlogPoll}
	}
	return backlog{earliest: b.sortAfter + sorterQuiet, quiet: sorterQuiet}
}

// onOwnTopic calls run with a new topic. Chronik gets a new node with the settings env, which no earlier run
// has left work for. Kafka keeps its process, which is warm.
func (b *bench) onOwnTopic(
	ctx context.Context, s *system, partitions int, env []string, run func(*system, string) (figures, error),
) (figures, error) {
	if !s.isChronik() {
		return b.onTopic(ctx, s, partitions, func(topic string) (figures, error) { return run(s, topic) })
	}
	got, err := onNewNodes(1, func(ctx context.Context, b *bench, fresh *system) (figures, error) {
		topic := b.nextTopic()
		fresh.configs = s.configs
		if err := errors.Join(fresh.createTopic(ctx, topic, partitions), b.settle(fresh)); err != nil {
			return nil, err
		}
		defer b.profileCPU(ctx, fresh)()
		return run(fresh, topic)
	}, env...)(ctx, b, s)
	return got, errors.Join(err, b.syncData())
}

// runSustained measures the second of two floods. The first one warms the broker up for this load. It also
// leaves as many records after Chronik's last checkpoint, which are not due yet, as the second will.
func (f flood) runSustained(ctx context.Context, b *bench, s *system) (figures, error) {
	return b.onOwnTopic(ctx, s, f.partitions, nil, func(s *system, topic string) (figures, error) {
		load, err := f.connect(b, s, topic, "-lag-mib", maxLagMiB)
		if err != nil {
			return nil, err
		}
		defer load.stop()
		first, err := b.sustain(ctx, s, load, b.sustained/3, b.sorting(s))
		if err != nil {
			return nil, err
		}
		before, err := s.progress(ctx)
		if err = errors.Join(err, b.prefaultPageCache(b.duration)); err != nil {
			return nil, err
		}
		run, err := b.sustain(ctx, s, load, b.sustained, b.sorting(s))
		if err != nil {
			return nil, err
		}
		after, err := s.progress(ctx)
		got := run.figures()
		got[peakDiskUse] = float64(run.peakDisk) / float64(first.moved.Bytes+run.moved.Bytes)
		if s.isChronik() {
			got[sortedShare] = 100 * (after.moved - before.moved) / float64(run.moved.Bytes)
		}
		return got, err
	})
}

// sustainCompacted floods for twice as long as the other sustained runs, because both brokers look for dirty
// logs only every 15 s.
func sustainCompacted(ctx context.Context, b *bench, s *system) (figures, error) {
	configured := *s
	configured.configs = map[string]string{
		"cleanup.policy": "compact", "segment.bytes": fmt.Sprint(compactedSegment),
	}
	// Neither broker compacts the active segment, or a log of which at most half is dirty.
	clean := int64(2*compactedKeys*(base.record+recordOverhead) + base.partitions*compactedSegment)
	return b.onOwnTopic(ctx, &configured, base.partitions, nil, func(s *system, topic string) (figures, error) {
		load, err := base.connect(b, s, topic, "-keys", compactedKeys)
		if err != nil {
			return nil, err
		}
		defer load.stop()
		if err := b.prefaultPageCache(b.duration); err != nil {
			return nil, err
		}
		compacting := backlog{quiet: time.Second, pending: func() (bool, error) {
			size, err := s.logSize(topic, base.partitions)
			return size > clean, err
		}}
		run, err := b.sustain(ctx, s, load, 2*b.sustained, compacting)
		if err == nil && run.moved.Bytes <= clean {
			err = fmt.Errorf("%d MiB need no compaction; -sustained is too short", run.moved.Bytes/mib)
		}
		return run.figures(), err
	})
}

// logSize returns the bytes that DescribeLogDirs lists for a topic on a single node.
func (s *system) logSize(topic string, partitions int) (bytes int64, err error) {
	conn, err := dialRaw(s.addrs[0])
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	asked := kmsg.DescribeLogDirsRequestTopic{Topic: topic}
	for i := range int32(partitions) {
		asked.Partitions = append(asked.Partitions, i)
	}
	r := kmsg.NewPtrDescribeLogDirsRequest()
	r.Version, r.Topics = 1, append(r.Topics, asked)
	response := r.ResponseKind().(*kmsg.DescribeLogDirsResponse)
	if err := conn.roundTrip(r, response); err != nil {
		return 0, err
	}
	listed := 0
	for _, dir := range response.Dirs {
		if err := kerr.ErrorForCode(dir.ErrorCode); err != nil {
			return 0, fmt.Errorf("describe %s: %w", dir.Dir, err)
		}
		for _, t := range dir.Topics {
			for _, p := range t.Partitions {
				bytes, listed = bytes+p.Size, listed+1
			}
		}
	}
	if listed != partitions {
		return 0, fmt.Errorf("DescribeLogDirs lists %d partitions of %s, want %d", listed, topic, partitions)
	}
	return bytes, nil
}
