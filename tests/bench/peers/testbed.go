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

// testbed is the environment of a scenario: systems that are started together, and their kind of disk.
type testbed struct {
	nodes int
	// syncDelay is added to each fsync.
	syncDelay time.Duration
	// memory puts the files on tmpfs.
	memory bool
	// manyPartitions isolates scenarios with 10,000 partitions, whose deletion keeps Kafka busy for minutes.
	manyPartitions bool
	// dedicated means that no shared nodes run: each scenario starts its own.
	dedicated bool
	// promptRetention makes the brokers apply retention at every retentionCheck.
	promptRetention bool
}

var (
	single     = testbed{nodes: 1}
	threeNodes = testbed{nodes: 3}
	// slowDisk has about the fsync latency of cloud block storage.
	slowDisk       = testbed{nodes: 1, syncDelay: 2 * time.Millisecond}
	inMemory       = testbed{nodes: 1, memory: true}
	manyPartitions = testbed{nodes: 1, manyPartitions: true}
	dedicated      = testbed{nodes: 1, dedicated: true}
	steadyState    = testbed{nodes: 1, dedicated: true, promptRetention: true}
	// consumerSSD has about the fsync latency of an SSD without power-loss protection.
	consumerSSD = testbed{nodes: 1, syncDelay: time.Millisecond}
)

// testbeds lists the testbeds in the order in which they run.
var testbeds = []testbed{
	single, threeNodes, slowDisk, consumerSSD, inMemory, manyPartitions, dedicated, steadyState,
}

// maxPartitions is the partition count of the largest scenarios.
const maxPartitions = 10_000

// testbedFor returns the single-node testbed for a partition count.
func testbedFor(partitions int) testbed {
	if partitions >= maxPartitions {
		return manyPartitions
	}
	return single
}

// setUp makes on the current testbed. It fails if this machine cannot provide it.
func (b *bench) setUp(on testbed) (cleanUp func(), err error) {
	b.on, b.data, b.fastest, cleanUp = on, b.dir, 0, func() {}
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

// checkFreeSpace returns an error if dir has fewer than bytes free.
func checkFreeSpace(dir string, bytes int64) error {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return fmt.Errorf("free space in %s: %w", dir, err)
	}
	if free := int64(stat.Bavail) * stat.Bsize; free < bytes {
		return fmt.Errorf("there are %d MiB free in %s, and it needs %d", free/mib, dir, bytes/mib)
	}
	return nil
}

// checkSpaceForLongRun returns an error if the disk cannot hold a long flood.
func checkSpaceForLongRun(_ context.Context, b *bench) error {
	return checkFreeSpace(b.data, int64(longRunFactor*b.duration.Seconds()*maxBytesPerSecond))
}

// checkSyncDelay returns an error if this kernel does not let the harness delay fsyncs.
func (b *bench) checkSyncDelay() error {
	command := exec.Command(b.programs.load)
	if err := stats.Start(command, slowDisk.syncDelay); err != nil {
		return err
	}
	_ = command.Wait() // it misses its arguments
	return nil
}

// make prepares the nodes of a system for the current testbed.
func (b *bench) make(ctx context.Context, of maker) ([]*system, error) {
	made, err := of(ctx, b, b.on.nodes)
	for _, s := range made {
		for _, node := range s.nodes {
			node.syncDelay = b.on.syncDelay
		}
	}
	return made, err
}
