//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"time"

	"golang.org/x/sys/unix"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// testbed is what scenarios run on: systems that were started together, and their disk.
type testbed struct {
	nodes int
	// syncDelay is by how much each sync takes longer than the machine's disk does.
	syncDelay time.Duration
	// memory has the files, and no disk.
	memory bool
	// manyPartitions beds see ten thousand partitions, which keep Kafka busy for minutes after they are gone.
	manyPartitions bool
}

var (
	single     = testbed{nodes: 1}
	threeNodes = testbed{nodes: 3}
	// slowDisk syncs as slowly as those that clouds rent out.
	slowDisk       = testbed{nodes: 1, syncDelay: 2 * time.Millisecond}
	inMemory       = testbed{nodes: 1, memory: true}
	manyPartitions = testbed{nodes: 1, manyPartitions: true}
)

// testbeds in their order.
var testbeds = []testbed{single, threeNodes, slowDisk, inMemory, manyPartitions}

// maxPartitions is how many partitions make a bed a crowded one.
const maxPartitions = 10_000

// testbedFor is the bed of one node for so many partitions.
func testbedFor(partitions int) testbed {
	if partitions >= maxPartitions {
		return manyPartitions
	}
	return single
}

// setUp goes to a bed and returns how to leave it, or says why this machine has no such bed.
func (b *bench) setUp(on testbed) (cleanUp func(), err error) {
	b.on, b.data, cleanUp = on, b.dir, func() {}
	switch {
	case on.syncDelay > 0:
		err = b.checkSyncDelay()
	case on.memory:
		if err = checkFreeSpace(memoryFolder, memoryBytes); err != nil {
			break
		}
		b.data, err = os.MkdirTemp(memoryFolder, "bench-peers-")
		data := b.data
		cleanUp = func() { _ = os.RemoveAll(data) } // the memory is free again at the next start at the latest
	}
	return cleanUp, err
}

const (
	memoryFolder = "/dev/shm"
	// memoryBytes is what short runs need at a GiB a second, with the logs of all systems.
	memoryBytes = 8 << 30
	// maxBytesPerSecond is what a flood of one node may write in a second, in bytes.
	maxBytesPerSecond = 600 * mib
)

// checkFreeSpace says whether there is less of it than a scenario needs.
func checkFreeSpace(dir string, bytes int64) error {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return fmt.Errorf("room in %s: %w", dir, err)
	}
	if free := int64(stat.Bavail) * stat.Bsize; free < bytes {
		return fmt.Errorf("there are %d MiB free in %s, and it needs %d", free/mib, dir, bytes/mib)
	}
	return nil
}

// checkSpaceForLongRun says whether the disk is too small for what a long flood leaves on it.
func checkSpaceForLongRun(_ context.Context, b *bench) error {
	return checkFreeSpace(b.data, int64(longRunFactor*b.duration.Seconds()*maxBytesPerSecond))
}

// checkSyncDelay says why syncs cannot be slowed down here; nil if they can.
func (b *bench) checkSyncDelay() error {
	command := exec.Command(b.programs.load)
	if err := stats.Start(command, slowDisk.syncDelay); err != nil {
		return err
	}
	_ = command.Wait() // it misses its arguments
	return nil
}

// make prepares the nodes of a system for the bed.
func (b *bench) make(ctx context.Context, of maker) ([]*system, error) {
	made, err := of(ctx, b, b.on.nodes)
	for _, s := range made {
		for _, node := range s.nodes {
			node.syncDelay = b.on.syncDelay
		}
	}
	return made, err
}
