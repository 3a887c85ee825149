package broker

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// One fetch needs several reads, which together take much longer than limits.hang_time.
func TestASlowReadIsNoHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		ctx, d := bounded(t), memoryDisk()
		d.fs = vfs.NewFaulty(d.fs, func(op vfs.Op) error {
			if slow.Load() && op.Kind == vfs.OpRead {
				time.Sleep(time.Duration(op.Length) * time.Second / (200 << 10))
			}
			return nil
		})
		n := startNodeOn(t, d, memnet.New())
		defer n.stop()
		writer := n.newClient(kgo.AllowAutoTopicCreation(), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer writer.Close()
		const records = 24
		for range records {
			if err := writer.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: make([]byte, 100<<10)}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		slow.Store(true)
		reader := n.newClient(kgo.ConsumeTopics("orders"), kgo.FetchMaxPartitionBytes(4<<20), kgo.RequestTimeoutOverhead(time.Minute))
		defer reader.Close()
		begun := time.Now()
		if got := reader.PollFetches(ctx); got.NumRecords() != records || time.Since(begun) < 10*time.Second {
			t.Errorf("got %d records and %v after %v, want all %d from one slow fetch", got.NumRecords(), got.Err(), time.Since(begun), records)
		}
		slow.Store(false)
		page, err := n.get(ctx, "/metrics")
		if err != nil || !strings.Contains(string(page), `chronik_actor_hangs_total{kind="fetch"} 0`) {
			t.Errorf("got %v, or a fetch was counted as hung", err)
		}
	})
}
