package disks

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// BenchmarkMove moves the only replica of a partition of 1 GiB between two real directories, while a producer
// has one record in flight. It reports the speed, and the longest that a record has taken around the switch.
func BenchmarkMove(b *testing.B) {
	const size, recordBytes = 1 << 30, 512 << 10
	root := b.TempDir()
	dirs := []string{filepath.Join(root, "a"), filepath.Join(root, "b")}
	if err := node.FormatDisk(dirs[1]); err != nil {
		b.Fatal(err)
	}
	nodes := testcluster.Start(b, 1, func(n *testcluster.Node) {
		n.UseLoopback()
		n.UseDirectory(dirs[0])
		n.Config.DataDirs = dirs[1]
	})
	client := nodes.Client(b, kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond),
		kgo.RetryBackoffFn(func(int) time.Duration { return 5 * time.Millisecond }))
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	ctx, value := context.Background(), make([]byte, recordBytes)
	rand.Read(value)
	must(topics.Create(ctx, client, "orders", 1, nil))
	for range size / recordBytes {
		must(client.ProduceSync(ctx, kgo.SliceRecord(value)).FirstErr())
	}
	b.SetBytes(size)
	var pause, beside time.Duration
	for moves := 0; b.Loop(); moves++ {
		_, err := kadm.NewClient(client).AlterAllReplicaLogDirs(ctx,
			kadm.AlterReplicaLogDirsReq{dirs[moves%2]: {"orders": {0: {}}}})
		must(err)
		// The move ends with an election.
		for epoch := int32(-1); ; {
			begun := time.Now()
			must(client.ProduceSync(ctx, kgo.SliceRecord(value[:1024])).FirstErr())
			took := time.Since(begun)
			_, now, err := client.PartitionLeader("orders", 0)
			if must(err); epoch >= 0 && now > epoch {
				pause = max(pause, took)
				break
			}
			epoch, beside = now, max(beside, took)
		}
	}
	b.ReportMetric(float64(pause.Milliseconds()), "pause-ms")
	b.ReportMetric(float64(beside.Milliseconds()), "slowest-other-ms")
}
