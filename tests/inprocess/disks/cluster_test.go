package disks

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// cluster knows what each partition has acknowledged: the value of a record is its name and its offset.
type cluster struct {
	*testcluster.Cluster
	t      *testing.T
	ctx    context.Context
	client *kgo.Client
	ends   map[string][]int64 // by topic and partition
}

// run starts nodes with the disks /disk1 (data_dir) to /disk3, which configure may change.
func run(t *testing.T, nodes int, configure func(*testcluster.Node), test func(*testing.T, *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 6*time.Hour)
		defer cancel()
		c := &cluster{t: t, ctx: ctx, ends: map[string][]int64{}}
		c.Cluster = testcluster.Start(t, nodes, func(n *testcluster.Node) {
			n.Config.DataDir, n.Config.DataDirs = "/disk1", "/disk1,/disk2,/disk3"
			n.Config.Storage.WALFileBytes, n.Config.Storage.CheckpointBytes = 1<<20, 2<<20
			if configure != nil {
				configure(n)
			}
		})
		c.client = c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.SeedBrokers(c.Addrs()...),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		test(t, c)
	})
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// create makes a topic with a replica on each node.
func (c *cluster) create(topic string, partitions int32) {
	c.t.Helper()
	c.must(topics.CreateReplicated(c.ctx, c.client, topic, partitions, int16(len(c.Nodes)), nil))
	c.ends[topic] = make([]int64, partitions)
}

func valueOf(topic string, partition int32, offset int64) string {
	return fmt.Sprintf("%s-%d@%d", topic, partition, offset)
}

// produce writes count records to each partition of a topic.
func (c *cluster) produce(topic string, count int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	var records []*kgo.Record
	for partition := range int32(len(c.ends[topic])) {
		for range count {
			value := valueOf(topic, partition, c.ends[topic][partition])
			records = append(records, &kgo.Record{Topic: topic, Partition: partition, Value: []byte(value)})
			c.ends[topic][partition]++
		}
	}
	c.must(c.client.ProduceSync(ctx, records...).FirstErr())
}

// checkRecords reads all that a topic has acknowledged.
func (c *cluster) checkRecords(topic string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	reader := c.Client(c.t, kgo.ConsumeTopics(topic), kgo.SeedBrokers(c.Addrs()...))
	defer reader.Close()
	next, missing := make([]int64, len(c.ends[topic])), int64(0)
	for _, end := range c.ends[topic] {
		missing += end
	}
	for missing > 0 {
		fetches := reader.PollFetches(ctx)
		if ctx.Err() != nil {
			c.t.Fatalf("read %s up to %v, want %v", topic, next, c.ends[topic])
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if want := valueOf(topic, r.Partition, next[r.Partition]); string(r.Value) != want {
				c.t.Fatalf("got %q, want %q", r.Value, want)
			}
			next[r.Partition]++
			missing--
		})
	}
}

// listed returns the number of replicas on each further shard of a stopped node, by disk and shard number.
func (c *cluster) listed(n *testcluster.Node) map[string]int {
	c.t.Helper()
	dir, err := datadir.Open(n.Disk, n.Config.DataDir, n.Config.NodeID)
	c.must(err)
	defer dir.Close()
	list, err := dir.Shards()
	c.must(err)
	counts := map[string]int{}
	for _, shard := range list {
		counts[fmt.Sprint(shard.Disk, "#", shard.Number)] = len(shard.Replicas)
	}
	return counts
}
