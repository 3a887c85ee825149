//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/chronik-go/chronik/tests/harness/drive"
)

const (
	// diskRate is so low that two cores can keep four disks busy.
	diskRate     = 16 * mib
	limitedDisks = 4
	diskSpeedup  = "four disks beside one"
	// floodBuffer is the bytes that the load program buffers.
	floodBuffer = 64 * mib
)

// disksScenario limits loop devices with the kernel's I/O throttle, which counts all that a node writes.
var disksScenario = scenario{
	name: "four-disks", long: true, run: floodDisks, only: []string{chronikName},
	about: fmt.Sprintf("a flood of 16 partitions on four disks and on one, each of which writes %d MiB/s",
		diskRate/mib),
	metrics: []metric{
		{figure: diskSpeedup, unit: "x", higherIsBetter: true},
		{figure: "one disk", unit: "MiB/s", higherIsBetter: true},
		{figure: "four disks", unit: "MiB/s", higherIsBetter: true},
	},
	needs: func(_ context.Context, b *bench) error {
		disks, err := b.newThrottledDisks(1)
		if err != nil {
			return fmt.Errorf("it needs root, loop devices, mkfs.ext4 and the cgroup controller of I/O: %w", err)
		}
		return disks.close()
	},
}

func floodDisks(ctx context.Context, b *bench, _ *system) (figures, error) {
	alone, err := b.rateOnDisks(ctx, 1)
	if err != nil {
		return nil, err
	}
	together, err := b.rateOnDisks(ctx, limitedDisks)
	return figures{diskSpeedup: together / alone, "one disk": alone, "four disks": together}, err
}

// rateOnDisks returns the MiB/s of a new node with count throttled disks.
func (b *bench) rateOnDisks(ctx context.Context, count int) (rate float64, err error) {
	err = b.onThrottledDisks(ctx, count, count, func(s *system, _ *throttledDisks) error {
		f, topic := base, b.nextTopic()
		f.partitions, f.spread = 4*limitedDisks, true
		err := s.createTopic(ctx, topic, f.partitions)
		if err == nil {
			rate, err = b.floodThrottled(ctx, s, f, topic, count)
		}
		return err
	})
	return rate, err
}

// onThrottledDisks runs a new node that begins with some of count throttled disks.
func (b *bench) onThrottledDisks(
	ctx context.Context, count, used int, run func(*system, *throttledDisks) error,
) (err error) {
	disks, err := b.newThrottledDisks(count)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disks.close()) }()
	made, err := makeChronik(ctx, b, 1)
	if err != nil {
		return err
	}
	s := made[0]
	defer func() {
		if err != nil {
			err = b.withLogs(s, err)
		}
		err = errors.Join(err, s.destroy())
	}()
	if err := s.nodes[0].moveData(disks.mounts[0]); err != nil {
		return err
	}
	if err := disks.start(ctx, s, used); err != nil {
		return err
	}
	return run(s, disks)
}

// floodThrottled returns the MiB/s of a flood of a node with count throttled disks.
func (b *bench) floodThrottled(ctx context.Context, s *system, f flood, topic string, count int) (
	rate float64, err error,
) {
	load, err := f.connect(b, s, topic)
	if err != nil {
		return 0, err
	}
	defer load.stop()
	// Fewer disks take longer for what the client has buffered at the end. Each disk gets the same bytes in
	// both runs, so that the start of a new WAL weighs the same.
	const bufferTime = floodBuffer / diskRate * time.Second
	moved, err := load.flood(ctx, 2*b.duration+bufferTime-bufferTime/time.Duration(count))
	if err != nil {
		return 0, err
	}
	// The throttle allows a burst, but not a fifth of the run.
	if rate = float64(moved.Bytes) / mib / moved.Seconds; rate > 1.2*float64(count*diskRate)/mib {
		return 0, fmt.Errorf("the throttle does not hold: %d disks took %.0f MiB/s", count, rate)
	}
	return rate, nil
}

// throttledDisks are file systems to each of which the processes of a cgroup may write diskRate.
type throttledDisks struct {
	cgroup *ioGroup
	drives []*drive.Drive
	mounts []string
}

func (b *bench) newThrottledDisks(count int) (*throttledDisks, error) {
	cgroup, err := newIOGroup()
	if err != nil {
		return nil, err
	}
	d := &throttledDisks{cgroup: cgroup}
	for range count {
		disk, mount, err := b.newDrive()
		if err != nil {
			return nil, errors.Join(err, d.close())
		}
		d.drives, d.mounts = append(d.drives, disk), append(d.mounts, mount)
		if err := cgroup.limit(mount, "write", diskRate); err != nil {
			return nil, errors.Join(err, d.close())
		}
	}
	return d, nil
}

// start starts a single node with a directory on each of the first disks, and puts it under the throttle.
func (d *throttledDisks) start(ctx context.Context, s *system, count int) error {
	node := s.nodes[0]
	var further []string
	for _, mount := range d.mounts[1:count] {
		dir := filepath.Join(mount, "data")
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		further = append(further, dir)
	}
	if len(further) > 0 {
		node.env = []string{"CHRONIK_DATA_DIRS=" + strings.Join(further, ",")}
	}
	if _, err := s.startTimed(ctx); err != nil {
		return err
	}
	_, err := d.cgroup.enter(node.pid())
	return err
}

// close removes the cgroup, whose processes must have ended, and unmounts the disks.
func (d *throttledDisks) close() error {
	err := d.cgroup.close()
	for _, disk := range d.drives {
		err = errors.Join(err, disk.Close())
	}
	return err
}
