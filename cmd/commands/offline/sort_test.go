package offline

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

const partitions, perPartition = 2, 70

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// filled is a node that has taken one record in each batch.
type filled struct {
	settings         config.Config
	stopped, crashed *vfs.Mem
}

func label(partition, offset int) []byte {
	return fmt.Appendf(nil, "record %d of %d.", offset, partition)
}

func fill(t *testing.T, walDir string, recordBytes int) *filled {
	f := new(filled)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cluster := testcluster.Start(t, 1, func(n *testcluster.Node) {
			s := &n.Config
			s.DataDir, s.Log.SegmentBytes, s.Storage.WALFileBytes, s.Storage.WALDir = "/data", 1<<20, 1<<20, walDir
			f.settings, f.stopped = *s, n.Disk
		}).StopAtEnd(t)
		client := cluster.Client(t,
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
		must(t, topics.Create(ctx, client, "orders", partitions, nil))
		for i := range partitions * perPartition {
			value := append(label(i%partitions, i/partitions), make([]byte, recordBytes)...)
			record := &kgo.Record{Topic: "orders", Partition: int32(i % partitions), Value: value}
			must(t, client.ProduceSync(ctx, record).FirstErr())
		}
		if _, err := Sort(ctx, f.stopped, &f.settings); err == nil || !strings.Contains(err.Error(), "in use") {
			t.Errorf("got %v, want the directory of a running node refused", err)
		}
		f.crashed = f.stopped.DurableClone()
	})
	return f
}

// files returns the paths and contents of the files in a directory that have a suffix.
func files(t *testing.T, disk *vfs.Mem, dir, suffix string) (paths []string, contents [][]byte) {
	t.Helper()
	names, err := disk.List(dir)
	must(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, suffix) {
			data, err := vfs.ReadFile(disk, path.Join(dir, name), 1<<30)
			must(t, err)
			paths, contents = append(paths, path.Join(dir, name)), append(contents, data)
		}
	}
	return paths, contents
}

func (f *filled) walDir() string { return cmp.Or(f.settings.Storage.WALDir, "/data/wal") }

func checkSegments(t *testing.T, disk *vfs.Mem, partition int) {
	t.Helper()
	_, segments := files(t, disk, fmt.Sprint("/data/topics/orders-", partition), ".log")
	data := bytes.Join(segments, nil)
	for offset := range perPartition {
		b, rest, err := batch.Split(data)
		if data = rest; err != nil || b.BaseOffset() != protocol.Offset(offset) || !bytes.Contains(b, label(partition, offset)) {
			t.Fatalf("the segments of partition %d lack offset %d: %v", partition, offset, err)
		}
	}
	if len(data) > 0 {
		t.Fatalf("got %d bytes after the last batch", len(data))
	}
}

// checkSorted checks that the durable part of a disk has all records in segment files.
func (f *filled) checkSorted(t *testing.T, disk *vfs.Mem) {
	t.Helper()
	disk = disk.DurableClone()
	for p := range partitions {
		checkSegments(t, disk, p)
		if names, _ := files(t, disk, fmt.Sprint("/data/topics/orders-", p), ".snapshot"); len(names) == 0 {
			t.Fatalf("partition %d has no producer snapshot", p)
		}
	}
	node, err := storage.OpenStopped(storage.Config{
		FS: disk, Dir: "/data", WALDir: f.settings.Storage.WALDir, NodeID: f.settings.NodeID, WALFileBytes: 1 << 20,
	})
	must(t, err)
	for _, id := range node.WAL.Groups() {
		if state, _, err := node.WAL.Load(id); err != nil || partition.DescribeCheckpoint(state.Checkpoint.Machine).Shared {
			t.Fatalf("group %d still needs the shared log: %v", id, err)
		}
	}
	must(t, node.Close())
}

func (f *filled) sort(t *testing.T, disk *vfs.Mem) Report {
	t.Helper()
	report, err := Sort(t.Context(), disk, &f.settings)
	must(t, err)
	f.checkSorted(t, disk)
	return report
}

func TestSortTwiceAfterAStopOrACrash(t *testing.T) {
	for _, walDir := range []string{"", "/wal"} {
		f := fill(t, walDir, 20<<10)
		for _, disk := range []*vfs.Mem{f.stopped, f.crashed} {
			if got := f.sort(t, disk); got.Partitions != partitions || got.SortedBytes == 0 || got.PendingBatches > 0 {
				t.Errorf("got %+v, want both partitions sorted in full", got)
			}
			if got := f.sort(t, disk); got.Partitions > 0 || got.SortedBytes > 0 {
				t.Errorf("got %+v, want nothing left for the second run", got)
			}
		}
	}
}

func TestSortSurvivesAPowerLossBeforeEachSync(t *testing.T) {
	f, random := fill(t, "", 16<<10), rand.New(rand.NewPCG(1, 1))
	var remains []*vfs.Mem
	_, err := Sort(t.Context(), vfs.NewFaulty(f.crashed, func(op vfs.Op) error {
		if op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir {
			remains = append(remains, f.crashed.CrashClone(random))
		}
		return nil
	}), &f.settings)
	must(t, err)
	for i, disk := range remains {
		remains[i] = nil
		f.sort(t, disk)
	}
}

func TestInterruptedSortGoesOnWithLittleSpace(t *testing.T) {
	f := fill(t, "", 128<<10) // 17 MiB
	f.stopped.SetCapacity(1 << 30)
	space, err := f.stopped.Free("/data")
	must(t, err)
	f.stopped.SetCapacity(space.Total - space.Free + 3<<20)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err = Sort(ctx, vfs.NewFaulty(f.stopped, func(op vfs.Op) error {
		if op.Kind == vfs.OpWrite && path.Ext(op.Name) == ".log" {
			cancel()
		}
		return nil
	}), &f.settings)
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want an interruption", err)
	}
	f.sort(t, f.stopped)
}

func TestDamagedBatchFailsTheSortAndSparesOtherPartitions(t *testing.T) {
	f := fill(t, "", 32<<10)
	names, contents := files(t, f.stopped, f.walDir(), ".wal")
	flip := func() {
		for i, data := range contents {
			if at := bytes.Index(data, label(0, perPartition/2)); at >= 0 {
				must(t, f.stopped.FlipBit(names[i], int64(at), 1))
			}
		}
	}
	flip()
	_, err := Sort(t.Context(), f.stopped, &f.settings)
	if text := fmt.Sprint(err); !strings.Contains(text, "orders-0") || !strings.Contains(text, "damaged") {
		t.Fatalf("got %v, want the damage reported", err)
	}
	checkSegments(t, f.stopped, 1)
	flip()
	f.sort(t, f.stopped)
}
