package powerloss

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	faultTopic   = "faults"
	faultSegment = dataDir + "/topics/faults-0/00000000000000000000.log"
)

var firstWALFile = wal.FilePath(dataDir+"/wal", 1)

// startBroker runs a whole broker with sockets on a file system in memory.
func startBroker(t *testing.T, fs vfs.FS, changes ...func(*config.Storage)) *testcluster.Node {
	t.Helper()
	return testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.UseLoopback()
		n.FS, n.Timeout = fs, kittest.Deadline
		n.Config.DataDir, n.Config.Storage.WALFileBytes = dataDir, 1<<20
		for _, change := range changes {
			change(&n.Config.Storage)
		}
	}).Nodes[0]
}

func sortAtOnce(s *config.Storage) { s.SortAfter = time.Nanosecond }

func connect(t *testing.T, running *testcluster.Node) *kgo.Client {
	t.Helper()
	return running.Cluster.Client(t, kgo.AllowAutoTopicCreation(),
		kgo.ProducerLinger(0), kgo.DefaultProduceTopic(faultTopic), kgo.DisableIdempotentWrite(),
		// A request that timed out on a slow machine would be repeated, and write its record twice.
		kgo.ProduceRequestTimeout(kittest.Deadline), kgo.RequestTimeoutOverhead(kittest.Deadline),
		kgo.RecordDeliveryTimeout(kittest.Deadline))
}

// fetchAt returns the batch at an offset, or the error of the broker.
func fetchAt(client *kgo.Client, offset int64) (batch.Batch, error) {
	ctx, cancel := context.WithTimeout(context.Background(), kittest.Deadline)
	defer cancel()
	metadata := kmsg.NewPtrMetadataRequest()
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = new(faultTopic)
	metadata.Topics = append(metadata.Topics, topic)
	known, err := metadata.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	r := kmsg.NewPtrFetchRequest()
	r.MaxBytes, r.SessionEpoch, r.MinBytes = 1<<20, -1, 1
	p := kmsg.NewFetchRequestTopicPartition()
	p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch = offset, 1, -1
	one := kmsg.NewFetchRequestTopic()
	one.Topic, one.TopicID, one.Partitions = faultTopic, known.Topics[0].TopicID, append(one.Partitions, p)
	r.Topics = append(r.Topics, one)
	response, err := r.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	got := response.Topics[0].Partitions[0]
	return batch.Batch(got.RecordBatches), kerr.ErrorForCode(got.ErrorCode)
}

// fetchLed is fetchAt once the partition has its leader: one whose log is damaged gets there by a rebuild.
func fetchLed(client *kgo.Client, offset int64) (batch.Batch, error) {
	for end := time.Now().Add(kittest.Deadline); ; time.Sleep(time.Millisecond) {
		b, err := fetchAt(client, offset)
		if !errors.Is(err, kerr.NotLeaderForPartition) || time.Now().After(end) {
			return b, err
		}
	}
}

// whileItRuns returns a context that ends with a node, after which nobody answers any more, and why the node ended.
func whileItRuns(t *testing.T, running *testcluster.Node) (context.Context, <-chan error) {
	ctx, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	reason, failed := make(chan error, 1), running.Failed()
	go func() {
		<-failed
		reason <- running.Failure()
		cancel()
	}()
	return ctx, reason
}

// TestFailingSyncStopsTheNode: nothing is acked that was not synced, and the node says why it stops.
func TestFailingSyncStopsTheNode(t *testing.T) {
	t.Parallel()
	disk := vfs.NewMem()
	var failing atomic.Bool
	running := startBroker(t, vfs.NewFaulty(disk, func(op vfs.Op) error {
		if failing.Load() && op.Kind == vfs.OpSync && strings.Contains(op.Name, "/wal/") {
			return vfs.ErrInjected
		}
		return nil
	}))
	ctx, reason := whileItRuns(t, running)
	client := connect(t, running)
	acked := 0
	for n := range 100 {
		if n == 50 {
			failing.Store(true)
		}
		if client.ProduceSync(ctx, kgo.StringRecord(fmt.Sprint(n))).FirstErr() != nil {
			break
		}
		acked++
	}
	client.Close()
	if acked != 50 {
		t.Errorf("%d records were acked, 50 of them before syncs failed", acked)
	}
	select {
	case err := <-reason:
		if !errors.Is(err, vfs.ErrInjected) || !strings.Contains(err.Error(), "write-ahead log") {
			t.Errorf("got %v for a reason", err)
		}
	case <-time.After(kittest.Deadline):
		t.Fatal("the node goes on after a failed sync")
	}
	_ = running.Stop() // it says that the node had failed
	again := startBroker(t, disk.DurableClone())
	reader := connect(t, again)
	for n := range acked {
		if _, err := fetchLed(reader, int64(n)); err != nil {
			t.Errorf("record %d was acked: %v", n, err)
		}
	}
	reader.Close()
	if err := again.Stop(); err != nil {
		t.Error(err)
	}
}

// writeAndStop returns the disk of a stopped node, and the batches that it has in a kept file of its WAL.
func writeAndStop(t *testing.T) (disk *vfs.Mem, written []string) {
	t.Helper()
	disk = vfs.NewMem()
	running := startBroker(t, disk)
	client := connect(t, running)
	for n := range 80 { // So many are worth a checkpoint at the stop.
		record := kgo.StringRecord(strings.Repeat(fmt.Sprint(n), 20))
		if err := client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
		b, err := fetchAt(client, int64(n))
		if err != nil {
			t.Fatal(err)
		}
		written = append(written, string(b))
	}
	client.Close()
	if err := running.Stop(); err != nil {
		t.Fatal(err)
	}
	return disk, written
}

// sortAndStop runs a node until its sorter has synced the segment, with the given result.
func sortAndStop(t *testing.T, disk *vfs.Mem, result error) {
	t.Helper()
	ctx, synced := context.WithTimeout(t.Context(), kittest.Deadline)
	defer synced()
	running := startBroker(t, vfs.NewFaulty(disk, func(op vfs.Op) error {
		if op.Kind != vfs.OpSync || op.Name != faultSegment {
			return nil
		}
		synced()
		return result
	}), sortAtOnce)
	if <-ctx.Done(); errors.Is(ctx.Err(), context.DeadlineExceeded) {
		t.Error("the sorter has not synced the segment")
	}
	for end := time.Now().Add(kittest.Deadline); result == nil; time.Sleep(time.Millisecond) {
		if _, err := disk.Stat(firstWALFile); vfs.IsNotExist(err) {
			break
		} else if time.Now().After(end) {
			t.Fatalf("%s is not freed: %v", firstWALFile, err)
		}
	}
	if err := running.Stop(); err != nil && result == nil {
		t.Error(err)
	}
}

// TestFailingSyncOfASortLosesNothing: batches stay in the shared log unless their copy is durable.
func TestFailingSyncOfASortLosesNothing(t *testing.T) {
	t.Parallel()
	disk, written := writeAndStop(t)
	sortAndStop(t, disk, vfs.ErrInjected)
	again := startBroker(t, disk.DurableClone())
	reader := connect(t, again)
	for n, want := range written {
		if b, err := fetchLed(reader, int64(n)); err != nil || string(b) != want {
			t.Errorf("record %d was acked: %d bytes, %v", n, len(b), err)
		}
	}
	reader.Close()
	if err := again.Stop(); err != nil {
		t.Error(err)
	}
}

// TestFlippedBitIsNeverServed flips one bit of a batch while the node is down, before and after it is sorted.
// What is served afterwards is what was written; the damaged batch is KAFKA_STORAGE_ERROR.
func TestFlippedBitIsNeverServed(t *testing.T) {
	t.Parallel()
	disk, written := writeAndStop(t)
	flipBits(t, disk, firstWALFile, written)
	sortAndStop(t, disk, nil)
	flipBits(t, disk, faultSegment, written)
}

func flipBits(t *testing.T, disk *vfs.Mem, name string, written []string) {
	t.Helper()
	content, err := vfs.ReadFile(disk, name, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(*firstSeed, 7))
	for range 10 {
		damaged, n := disk.CrashClone(random), random.IntN(len(written))
		start := bytes.Index(content, []byte(written[n]))
		if start < 0 {
			t.Fatalf("batch %d is not in %s", n, name)
		}
		at, bit := start+random.IntN(len(written[n])), uint(random.IntN(8))
		if err := damaged.FlipBit(name, int64(at), bit); err != nil {
			t.Fatal(err)
		}
		expectDamage(t, damaged, written, fmt.Sprintf("%s byte %d bit %d", name, at, bit))
	}
}

func expectDamage(t *testing.T, disk *vfs.Mem, written []string, where string) {
	t.Helper()
	running := startBroker(t, disk)
	client := connect(t, running)
	refused := 0
	for n := range written {
		b, err := fetchLed(client, int64(n))
		switch {
		case errors.Is(err, kerr.KafkaStorageError):
			refused++
		case err != nil:
			t.Errorf("%s: offset %d: %v", where, n, err)
		case string(b) != written[n]:
			t.Errorf("%s: damaged bytes were served at offset %d", where, n)
		}
	}
	if refused == 0 {
		t.Errorf("%s: nobody noticed", where)
	}
	client.Close()
	_ = running.Stop() // a damaged partition may not be checkpointed
}
