package broker

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestAFullDiskIsReportedEverywhereAndHeals takes the room away from under a node that serves, and gives it back.
func TestAFullDiskIsReportedEverywhereAndHeals(t *testing.T) {
	for _, reserve := range []config.Size{2 << 20, 0} { // without a reserve it is the log that finds no room
		t.Run(fmt.Sprint("reserve ", reserve), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := bounded(t)
				disk, registry := vfs.NewMem(), prometheus.NewRegistry()
				n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
					o.FS, o.Metrics, o.Config.Storage.ReserveBytes = disk, registry, reserve
					o.Config.Storage.WALFileBytes, o.Config.Storage.CheckpointBytes = 1<<20, 4<<20
				})
				defer n.stop()
				client := n.newClient(kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("orders"),
					kgo.RecordRetries(0), kgo.DisableIdempotentWrite(), kgo.ProducerBatchCompression(kgo.NoCompression()))
				defer client.Close()
				produce := func() error {
					return client.ProduceSync(ctx, &kgo.Record{Value: make([]byte, 200<<10)}).FirstErr()
				}
				eventually(ctx, t, "records to be taken", func() bool { return produce() == nil })
				if err := n.readiness(ctx); err != nil {
					t.Fatalf("with room: %v", err)
				}
				space, _ := disk.Free("/") // one in memory always tells
				disk.SetCapacity(space.Total - space.Free)
				eventually(ctx, t, "records to be refused for the disk", func() bool {
					return errors.Is(produce(), kerr.KafkaStorageError)
				})
				begun := time.Now()
				if err := produce(); !errors.Is(err, kerr.KafkaStorageError) || time.Since(begun) > 5*time.Second {
					t.Errorf("got %v after %v, want the reason at once", err, time.Since(begun))
				}
				if err := n.readiness(ctx); err == nil || !strings.Contains(err.Error(), "disk") {
					t.Errorf("/readyz: got %v, want it to speak of the disk", err)
				}
				status := n.status(ctx)
				if !status.Disk.Full || status.Healthy() || !strings.Contains(status.Problems[0], "takes no records") {
					t.Errorf("status: got %+v and problems %q", status.Disk, status.Problems)
				}
				if got := valueOf(t, registry, "chronik_disk_full"); got != 1 {
					t.Errorf("chronik_disk_full is %v, want 1", got)
				}
				disk.SetCapacity(space.Total)
				eventually(ctx, t, "records to be taken again", func() bool { return produce() == nil })
				eventually(ctx, t, "the node to be ready again", func() bool { return n.readiness(ctx) == nil })
				if status := n.status(ctx); status.Disk.Full || !status.Healthy() {
					t.Errorf("status after that: got %+v and problems %q", status.Disk, status.Problems)
				}
				if got := valueOf(t, registry, "chronik_disk_full"); got != 0 {
					t.Errorf("chronik_disk_full is %v after that, want 0", got)
				}
			})
		})
	}
}

func valueOf(t *testing.T, registry *prometheus.Registry, name string) float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if family.GetName() == name {
			return family.GetMetric()[0].GetGauge().GetValue()
		}
	}
	t.Fatalf("no metric %s", name)
	return 0
}
