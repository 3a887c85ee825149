package tiered

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// TestSilentBucketDelaysNoLocalRecord has the time bounds for this case.
func TestDeadBucketDelaysOnlyReadersOfOldRecords(t *testing.T) {
	t.Parallel()
	const fresh = "fresh"
	s := newSite(t, troubled(1))
	s.StartAll()
	first := s.fill(60)
	s.create(fresh, 1, tiered())
	ctx := bounded(t)
	silence, giveUp := context.WithCancel(ctx)
	defer giveUp()
	s.proxy.follow(func(request) treatment { return treatment{cut: before, hold: func() { <-silence.Done() }} })

	// One client wants old records of one topic and new ones of another, in the same requests. It begins with the new
	// ones: a request for old ones alone waits for the bucket, and the client sends no other meanwhile.
	both := s.reader(fresh, 0, kgo.FetchMaxWait(200*time.Millisecond))
	tail := s.reader(orders, s.offset(orders, topics.Latest))
	second, other := s.produce(orders, 1, 1), s.produce(fresh, 1, 0)
	must(t, both.PollFetches(ctx).Err())
	both.AddConsumePartitions(map[string]map[int32]kgo.Offset{orders: {0: kgo.NewOffset().At(0)}})
	for read := 0; read < 200; {
		fetches := both.PollFetches(ctx)
		must(t, fetches.Err())
		for _, record := range fetches.Records() {
			if record.Topic == orders {
				t.Fatalf("offset %d came without the bucket", record.Offset)
			}
			read++
		}
	}
	for read := 0; read < 200; {
		fetches := tail.PollFetches(ctx)
		must(t, fetches.Err())
		read += fetches.NumRecords()
	}
	s.stop(second)
	s.stop(other)
	giveUp()
	s.awaitLog("the connection was cut")
	s.proxy.follow(nil)
	s.verify(first, second)
	s.awaitOffset(fresh, 1, earliestLocal, 150)
	s.verify(other)
}

func TestWrongKeyIsNamedAndCostsNoRecord(t *testing.T) {
	t.Parallel()
	s := newSite(t, troubled(1))
	n := s.Node(1)
	right := n.Env
	n.Env = append(n.Env, "CHRONIK_REMOTE_SECRET_KEY=another0")
	n.Start()
	s.create(orders, 1, tiered())
	l := s.produce(orders, 1, 0)
	s.awaitOffset(orders, 1, topics.Latest, 60)
	s.awaitLog("wrong key|credentials are wrong")
	s.stop(l)
	if local, uploaded := s.offset(orders, earliestLocal), s.offset(orders, latestTiered); local != 0 || uploaded != -1 {
		t.Errorf("records are local from %d on and uploaded up to %d", local, uploaded)
	}
	n.Stop()
	n.Env = right
	n.Start()
	s.awaitOffset(orders, 1, earliestLocal, 40)
	s.verify(l)
}

func TestClocksApart(t *testing.T) {
	t.Parallel()
	s := newSite(t, troubled(1, "CHRONIK_ADMIN_FAULTS=true"))
	s.Expect("clock", "faults")
	var ahead atomic.Int64 // the clock of S3, which refuses by Amazon's rule
	ahead.Store(int64(time.Hour))
	s.proxy.follow(func(r request) treatment {
		if now := time.Now().Add(time.Duration(ahead.Load())); now.Sub(r.signed).Abs() > 15*time.Minute {
			return treatment{status: http.StatusForbidden, code: "RequestTimeTooSkewed", date: now}
		}
		return treatment{}
	})
	s.StartAll()
	s.create(orders, 1, tiered())
	l := s.produce(orders, 1, 0)
	s.awaitLog("clocks")
	ahead.Store(int64(10 * time.Minute))
	// Nor does a node whose own clock jumps over remote.grace take what it is uploading for an orphan.
	for _, jump := range []time.Duration{0, 3 * time.Hour, -3 * time.Hour} {
		must(t, s.Node(1).Jump(bounded(t), jump))
		s.awaitOffset(orders, 1, earliestLocal, s.offset(orders, topics.Latest)+1)
	}
	s.stop(l)
	s.verify(l)
}

func TestDiskFillsWhileTheBucketIsAway(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	if err := syscall.Mount("tmpfs", disk, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("mount a small file system: %v (it takes root)", err)
	}
	t.Cleanup(func() { must(t, syscall.Unmount(disk, syscall.MNT_DETACH)) })
	options := troubled(1, "CHRONIK_STORAGE_RESERVE_BYTES=24MiB", "CHRONIK_STORAGE_WAL_FILE_BYTES=2MiB",
		"CHRONIK_STORAGE_CHECKPOINT_BYTES=4MiB")
	options.Folders, options.Warnings = []string{disk}, []string{"disk", "space"}
	s := newSite(t, options)
	s.proxy.follow(func(request) treatment { return treatment{status: http.StatusBadGateway, code: "BadGateway"} })
	s.StartAll()
	s.create(orders, 1, tiered("local.retention.ms=1", "internal.segment.bytes=4194304"))
	client := s.Client(s.Node(1), kgo.DefaultProduceTopic(orders), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerLinger(0), kgo.DisableIdempotentWrite(), kgo.RecordRetries(1), kgo.ProduceRequestTimeout(node.Deadline))
	var acked []int64 // offsets, by the number of the record
	write := func(ctx context.Context) error {
		record := &kgo.Record{Value: numbered(len(acked), 512<<10)}
		err := client.ProduceSync(ctx, record).FirstErr()
		if err == nil {
			acked = append(acked, record.Offset)
		}
		return err
	}
	s.Until(node.Deadline, "a full disk", func(ctx context.Context) error {
		if err := write(ctx); !errors.Is(err, kerr.KafkaStorageError) {
			return fmt.Errorf("a producer gets %v", err)
		}
		return nil
	})
	s.awaitLog("502")
	if start, local := s.offset(orders, topics.Earliest), s.offset(orders, earliestLocal); start != 0 || local != 0 {
		t.Fatalf("the log begins at %d, and locally at %d, though nothing is uploaded", start, local)
	}
	s.proxy.follow(nil)
	s.Until(node.Deadline, "room again", write)
	must(t, readNumbered(bounded(t), s.reader(orders, 0), acked, 0))
}
