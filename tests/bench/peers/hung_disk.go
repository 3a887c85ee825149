//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/drive"
)

const (
	// maxHang is how long a disk hangs at most. A pause of this length means that no other node took over.
	maxHang = time.Minute
	// driveBytes leaves room for the space that Chronik reserves. The images are sparse.
	driveBytes = 8 << 30
	hungTopic  = "hung"
)

// hungDiskScenario freezes a file system, which blocks writes, fsyncs and changes of mapped files alike.
// Holding only the fsyncs would not affect Kafka, which acknowledges without them.
var hungDiskScenario = scenario{
	name: "hung-disk-rf3", restartsNodes: true, on: dedicated, cold: true, long: true, run: hangLeaderDisk,
	about:   fmt.Sprintf("the leader's disk hangs, for %v at most, to the next acknowledged write", maxHang),
	metrics: []metric{{figure: "time", unit: "ms"}},
	needs: func(_ context.Context, b *bench) error {
		disk, _, err := b.newDrive()
		if err != nil {
			return fmt.Errorf("it needs root, loop devices and mkfs.ext4: %w", err)
		}
		return errors.Join(disk.Hang(), disk.Close())
	},
}

func hangLeaderDisk(ctx context.Context, b *bench, of *system) (got figures, err error) {
	made, err := makerOf(of.name)(ctx, b, threeNodes.nodes)
	if err != nil {
		return nil, err
	}
	s := made[0]
	var disks []*drive.Drive
	defer func() {
		if err != nil {
			err = b.withLogs(s, err)
		}
		for _, disk := range disks { // A process cannot be killed while its disk hangs.
			err = errors.Join(err, disk.Close())
		}
		err = errors.Join(err, s.destroy())
	}()
	for _, node := range s.nodes {
		disk, mount, err := b.newDrive()
		if err != nil {
			return nil, err
		}
		disks = append(disks, disk)
		if err := node.moveData(mount); err != nil {
			return nil, err
		}
	}
	if err := s.start(); err != nil {
		return nil, err
	}
	if err := s.createTopic(ctx, hungTopic, 1); err != nil {
		return nil, err
	}
	pause, err := s.measureHang(ctx, disks)
	return figures{"time": pause.Seconds() * 1e3}, err
}

// newDrive mounts a new file system.
func (b *bench) newDrive() (disk *drive.Drive, mount string, err error) {
	if mount, err = b.folder("drive"); err == nil {
		disk, err = drive.New(b.data, mount, driveBytes)
	}
	return disk, mount, err
}

// moveData moves the data directory of a stopped node below mount, and leaves a link. The node's output
// stays on the other disk.
func (p *process) moveData(mount string) error {
	from, to := filepath.Join(filepath.Dir(p.log), "data"), filepath.Join(mount, "data")
	return errors.Join(os.MkdirAll(from, 0o700), os.CopyFS(to, os.DirFS(from)), os.RemoveAll(from),
		os.Symlink(to, from))
}

// measureHang hangs the leader's disk under a client that writes one record after another, and returns how
// long the writes pause, or maxHang.
func (s *system) measureHang(ctx context.Context, disks []*drive.Drive) (time.Duration, error) {
	background, err := spawn(s.client, "probe", "-broker", s.seeds(), "-topic", hungTopic)
	if err != nil {
		return 0, err
	}
	defer background.stop()
	var acked stats.Acked
	if err := background.readResult(&acked); err != nil {
		return 0, err
	}
	leader, err := s.leader(ctx, hungTopic)
	if err != nil {
		return 0, err
	}
	begun := time.Now()
	if err := disks[leader].Hang(); err != nil {
		return 0, err
	}
	if _, err := fmt.Fprintln(background.stdin); err != nil {
		return 0, err
	}
	resumed := make(chan error, 1)
	go func() { resumed <- background.readResult(&acked) }()
	select {
	case err := <-resumed:
		return time.Unix(0, acked.UnixNano).Sub(begun), err
	case <-time.After(maxHang):
		return maxHang, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}
