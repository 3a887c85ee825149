package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/drive"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
)

// hungTopic is led by the node whose disk hangs.
const hungTopic = "hung"

// driveBytes is room for all that the test writes.
const driveBytes = 512 << 20

// newDrives gives each of three nodes a disk of its own, or skips the test.
func newDrives(t *testing.T) (folders []string, disks []*drive.Drive) {
	t.Helper()
	for range 3 {
		folder := t.TempDir()
		disk, err := drive.New(t.TempDir(), folder, driveBytes)
		if err != nil {
			t.Skipf("no disks of their own: %v (it takes root, loop devices and mkfs.ext4)", err)
		}
		t.Cleanup(func() {
			if err := disk.Close(); err != nil {
				t.Error(err)
			}
		})
		folders, disks = append(folders, folder), append(disks, disk)
	}
	return folders, disks
}

// TestDiskHangs keeps the disk of one node from answering. While the disk hangs, the node answers a write to
// a partition that it leads, and the partitions that it follows go on acknowledging records.
func TestDiskHangs(t *testing.T) {
	parallel(t)
	folders, disks := newDrives(t)
	c := newCluster(t, lab.Options{
		Folders: folders, Warnings: []string{linkLost, controllerLost, heldUp, lab.NodeUnhealthy, lab.ActorHangs},
		Env: []string{"CHRONIK_STORAGE_WAL_FILE_BYTES=4MiB", "CHRONIK_STORAGE_CHECKPOINT_BYTES=16MiB", neverExits},
	})
	c.StartAll()
	node := followerOf(c, loadPartitions)
	disk := disks[node.ID-1]
	t.Cleanup(func() { _ = disk.GoOn() }) // before the processes are ended, which hang with it
	c.CreateAssigned(hungTopic, [][]int32{{node.ID, node.ID%3 + 1, (node.ID+1)%3 + 1}})
	c.AwaitInSync(lab.Patience, topic, hungTopic)
	// The node has a second to answer. The client waits much longer, so that a timeout can only be the node's.
	client := c.Client(node, kgo.DisableIdempotentWrite(), kgo.RecordRetries(0), kgo.ProduceRequestTimeout(time.Second),
		kgo.RequestTimeoutOverhead(lab.Patience), kgo.DefaultProduceTopic(hungTopic))
	produce := func(ctx context.Context) error { return client.ProduceSync(ctx, kgo.StringRecord("one")).FirstErr() }
	c.Until(lab.Patience, "the partition takes records", produce)
	l := startLoad(t, options(c, loadPartitions, loadRate, loadBytes))
	awaitAcked(c, l, warmUp)
	records := form(warmUp, 60*loadRate)
	well := []load.Window{awaitAcked(c, l, records)}

	hangFollower(t, c, node, disk)
	from := l.Now()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	err := produce(ctx)
	// The client reports ErrRecordRetries for a record that it must not send again, whatever the answer was.
	answered := ctx.Err() == nil && (err == nil || kerr.IsRetriable(err) || errors.Is(err, kgo.ErrRecordRetries))
	took := l.Now() - from
	awaitStallLines(c, node)
	hung := load.Window{From: from, To: awaitAcked(c, l, max(records, 2*pastElection)).To}
	lines := awaitStallLines(c, node)
	if err := disk.GoOn(); err != nil {
		t.Fatal(err)
	}
	c.Until(lab.Patience, "the partition takes records again", produce)
	c.AwaitInSync(lab.Patience, topic, hungTopic)
	well = append(well, awaitAcked(c, l, records))

	before, during := l.Summarize(well...), l.Summarize(hung)
	most := max(before.P99*12/10, 200*time.Millisecond) // A record that waited for the disk would take seconds.
	speedRow(t, "disk of another node hangs for "+show(hung.To-hung.From)+": produce p99", "≤ "+show(most),
		during.P99 <= most, "%s (%s without)", show(during.P99), show(before.P99))
	lost := finish(t, c, l)
	row(t, "disk hangs: acknowledged records lost, repeated or out of order", "0", lost == nil, "%s", outcome(lost, l))
	row(t, "leader whose disk hangs: answers a write meanwhile", "yes", answered, "%v", err)
	timeRow(t, "leader whose disk hangs: answers a write that may take a second", 2*time.Second, took)
	row(t, "disk hangs: lines in the log that say so", "1", lines == 1, "%d", lines)
}

// hangFollower makes the disk of a node hang at a moment when the node leads no partition of the load.
func hangFollower(t *testing.T, c *lab.Cluster, n *lab.Node, disk *drive.Drive) {
	t.Helper()
	c.Until(lab.Patience, "the disk of a follower hangs", func(ctx context.Context) error {
		c.AwaitPreferred(lab.Patience, topic, hungTopic)
		if err := disk.Hang(); err != nil {
			return lab.Permanent(err)
		}
		view, err := c.Node(n.ID%3+1).View(ctx, topic)
		if led := lab.LedBy(n.ID, view[topic]); len(led) > 0 {
			err = fmt.Errorf("node %d was elected for the partitions %d", n.ID, led)
		}
		if err != nil {
			return errors.Join(err, lab.Permanent(disk.GoOn()))
		}
		return nil
	})
}

// awaitStallLines waits until a node has logged that its disk stalls, and returns how often it did for this
// stall.
func awaitStallLines(c *lab.Cluster, n *lab.Node) (lines int) {
	c.Until(lab.Patience, "the node logs that its disk stalls", func(context.Context) error {
		lines = 0
		for _, entry := range n.Entries() {
			switch {
			case strings.HasPrefix(entry.Message, "disk is slow to sync the write-ahead log"):
				lines++
			case entry.Message == "disk sync has finished":
				lines = 0
			}
		}
		if lines == 0 {
			return errors.New("there is no such line")
		}
		return nil
	})
	return lines
}
