//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	diskReads             = "disk reads for a MiB"
	firstRead, secondRead = "first read", "second read"
	// coldReadDelay is longer than Chronik needs to notice that a partition was read alone.
	coldReadDelay = 7 * time.Second
)

// unsortedScenarios measure what it costs to leave the batches of Java's producer in the WAL.
func unsortedScenarios() []scenario {
	rate := metric{figure: "throughput", unit: "MiB/s", higherIsBetter: true}
	cpu := metric{figure: "broker CPU", unit: "ms/MiB"}
	return []scenario{
		{
			name: "consume-small", about: "batches of 15 KiB from the page cache, not sorted, by their headers",
			metrics: []metric{cpu, rate}, run: onNewNodes(1, skimSmall(false)),
		},
		{
			name: "consume-small-cold", about: "the same from the disk",
			metrics: []metric{{figure: diskReads}, rate, cpu}, run: onNewNodes(1, skimSmall(true)),
		},
		{
			name: "consume-cold-twice", about: "one partition among 100 from the disk, twice",
			metrics: []metric{
				{figure: firstRead, unit: "MiB/s", higherIsBetter: true},
				{figure: secondRead, unit: "MiB/s", higherIsBetter: true},
			},
			run: onNewNodes(1, readColdTwice),
		},
		{
			name: "refill-rf3", about: "an emptied node copies 100 partitions from the disks",
			metrics: []metric{rate}, run: onNewNodes(3, refill, "CHRONIK_RECONCILER_MOVE_RATE=unlimited"),
		},
		{
			name: "growth-unsorted", about: "a start with -mib of small batches in 1,000 partitions, and 10 x that",
			metrics: []metric{
				{figure: "heap ratio"}, {figure: "start ratio"},
				{figure: "heap", unit: "MiB"}, {figure: "start", unit: "ms"},
			},
			run: onNewNodes(1, growUnsorted, "CHRONIK_ADMIN_PPROF=true"), once: true,
			needs: func(_ context.Context, b *bench) error {
				return checkFreeSpace(b.data, int64(growthFactor+2)*int64(b.readMiB)*mib)
			},
		},
	}
}

func smallBatchesOf(partitions int) lightLoad {
	return lightLoad{partitions: partitions, perRequest: 100, batch: javaBatch, record: 1024}
}

// fillSmall adds so many MiB to storedTopic, which it creates if necessary.
func (b *bench) fillSmall(ctx context.Context, s *system, partitions, mebibytes int) error {
	if err := s.createTopic(ctx, storedTopic, partitions); err != nil {
		return err
	}
	args := append(smallBatchesOf(partitions).args(s, "fill", storedTopic), "-mib", mebibytes)
	return errors.Join(runClient(ctx, nil, s.client, args...), b.settle(s))
}

// fillAndAge is fillSmall, and waits for all sorting that this causes.
func (b *bench) fillAndAge(ctx context.Context, s *system, partitions int) error {
	if err := b.fillSmall(ctx, s, partitions, b.readMiB); err != nil {
		return err
	}
	for _, node := range s.nodes { // After a restart, no batch waits for its first checkpoint.
		if err := node.stop(); err != nil {
			return err
		}
	}
	if _, err := s.startTimed(ctx); err != nil {
		return err
	}
	_, err := b.sorting(s).await(ctx, s)
	return errors.Join(err, s.awaitReplicas(ctx, storedTopic, partitions), b.settle(s))
}

func skimSmall(isCold bool) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		err := b.fillSmall(ctx, s, readPartitions, b.readMiB)
		skim := smallBatchesOf(readPartitions).args(s, "skim", storedTopic)
		if isCold {
			err = errors.Join(err, s.evict())
		} else if err == nil { // A hypervisor may have reclaimed pages meanwhile.
			err = runClient(ctx, nil, s.client, skim...)
		}
		before, countErr := readsOfDisk(b.data)
		if err = errors.Join(err, countErr); err != nil {
			return nil, err
		}
		defer b.profileCPU(ctx, s)()
		var moved stats.Throughput
		used, err := usageDuring(s.nodes, func() (time.Duration, error) {
			return runClientTimed(ctx, &moved, s.client, skim...)
		})
		after, countErr := readsOfDisk(b.data)
		got := throughput(moved, used)
		got[diskReads] = (after - before) / (float64(moved.Bytes) / mib)
		return got, errors.Join(err, countErr)
	}
}

// readsOfDisk returns how many reads the block device of a directory has completed.
func readsOfDisk(dir string) (float64, error) {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return 0, err
	}
	name := fmt.Sprintf("/sys/dev/block/%d:%d/stat", unix.Major(stat.Dev), unix.Minor(stat.Dev))
	text, err := os.ReadFile(name)
	if err != nil {
		return 0, fmt.Errorf("the disk of %s: %w", dir, err)
	}
	reads, _, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	return strconv.ParseFloat(reads, 64)
}

func readColdTwice(ctx context.Context, b *bench, s *system) (figures, error) {
	const partitions = 100
	if err := b.fillAndAge(ctx, s, partitions); err != nil {
		return nil, err
	}
	first, _, err := b.readAlone(s, partitions)
	if err != nil {
		return nil, err
	}
	if _, err := (backlog{earliest: coldReadDelay, quiet: time.Second}).await(ctx, s); err != nil {
		return nil, err
	}
	if err := b.settle(s); err != nil {
		return nil, err
	}
	second, _, err := b.readAlone(s, partitions)
	return figures{firstRead: first, secondRead: second}, err
}

func refill(ctx context.Context, b *bench, s *system) (figures, error) {
	const partitions = 100
	if err := b.fillAndAge(ctx, s, partitions); err != nil {
		return nil, err
	}
	emptied := s.nodes[len(s.nodes)-1]
	data := filepath.Join(filepath.Dir(emptied.log), "data")
	if err := errors.Join(emptied.stop(), os.RemoveAll(data), b.syncData(), s.evict()); err != nil {
		return nil, err
	}
	if err := emptied.start(); err != nil {
		return nil, err
	}
	// The time counts from a tenth of the bytes on, which leaves out how the node joins.
	var passed [2]time.Time
	var stored [2]int64
	for i, percent := range []int64{10, 95} {
		err := poll(ctx, "refill", 50*time.Millisecond, func() (_ bool, err error) {
			if stored[i], err = diskUse(filepath.Join(data, "topics")); errors.Is(err, os.ErrNotExist) {
				err = nil
			}
			return stored[i] >= int64(b.readMiB)*mib*percent/100, err
		})
		if passed[i] = time.Now(); err != nil {
			return nil, err
		}
	}
	rate := float64(stored[1]-stored[0]) / mib / passed[1].Sub(passed[0]).Seconds()
	return figures{"throughput": rate}, s.awaitReplicas(ctx, storedTopic, partitions)
}

func growUnsorted(ctx context.Context, b *bench, s *system) (figures, error) {
	const partitions, starts = 1000, 3
	var heaps, times [2]float64
	empty, err := s.liveHeap(ctx) // It has the ballast of the collector, which would hide any growth.
	if err != nil {
		return nil, err
	}
	for i, mebibytes := range []int{b.readMiB, (growthFactor - 1) * b.readMiB} {
		if err := b.fillSmall(ctx, s, partitions, mebibytes); err != nil {
			return nil, err
		}
		var took []float64
		for range starts {
			if err := errors.Join(s.nodes[0].stop(), s.evict()); err != nil {
				return nil, err
			}
			begun := time.Now()
			_, err := s.startTimed(ctx)
			if err = errors.Join(err, s.awaitReplicas(ctx, storedTopic, partitions)); err != nil {
				return nil, err
			}
			took = append(took, millisecondsSince(begun))
			if _, err := (backlog{earliest: sorterQuiet}).await(ctx, s); err != nil {
				return nil, err
			}
		}
		heap, err := s.liveHeap(ctx)
		if err != nil {
			return nil, err
		}
		heaps[i], times[i] = (heap-empty)/mib, stats.Median(took)
	}
	return figures{
		"heap ratio": heaps[1] / heaps[0], "start ratio": times[1] / times[0], "heap": heaps[1], "start": times[1],
	}, nil
}
