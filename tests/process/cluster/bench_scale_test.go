package cluster

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// BenchmarkManyPartitions creates 10,000 partitions of 3 replicas on 9 nodes. It reports the time until every
// partition has a leader, the time until every one has acknowledged a record, the processor time of all nodes
// until then, and the processor use of the busiest node when the cluster is idle afterwards.
func BenchmarkManyPartitions(b *testing.B) {
	const topics, partitions = 10, 1000
	for b.Loop() {
		c := newCluster(b, lab.Options{Nodes: 9})
		c.StartAll()
		awaitBrokers(c, 9)
		var names []string
		before, begun := totalCPU(c), time.Now()
		for i := range topics {
			names = append(names, fmt.Sprintf("many-%d", i))
			c.Create(names[i], partitions, 3)
		}
		awaitLeaders(c, names)
		b.ReportMetric(time.Since(begun).Seconds(), "s-until-led")
		b.ReportMetric((totalCPU(c) - before).Seconds(), "cpu-s-until-led")
		writeToEach(b, c, names, partitions)
		b.ReportMetric(time.Since(begun).Seconds(), "s-until-written")
		b.ReportMetric((totalCPU(c) - before).Seconds(), "cpu-s-until-written")
		// The reconciler plans more often in a node's first half minute, and then once in the time that is measured.
		lab.Pass(b.Context(), 2*settling)
		b.ReportMetric(busiestNode(b.Context(), c, 135*time.Second), "idle-%-of-a-core")
		c.End()
	}
	b.ReportMetric(0, "ns/op")
}

func totalCPU(c *lab.Cluster) (used time.Duration) {
	for _, n := range c.Running() {
		used += n.CPU()
	}
	return used
}

// awaitLeaders returns when the first node tells clients a leader for every partition of the topics.
func awaitLeaders(c *lab.Cluster, names []string) {
	for _, name := range names {
		c.Until(lab.Patience, "leaders for "+name, func(ctx context.Context) error {
			view, err := c.Node(1).View(ctx, name)
			if err != nil {
				return err
			}
			return ledByRunning(c, view[name])
		})
	}
}

// writeToEach returns when every partition of the topics has acknowledged a record with acks=all.
func writeToEach(b *testing.B, c *lab.Cluster, names []string, partitions int32) {
	client := c.Client(c.Node(1), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	var records []*kgo.Record
	for _, name := range names {
		for p := range partitions {
			records = append(records, &kgo.Record{Topic: name, Partition: p, Value: []byte("first")})
		}
	}
	ctx, cancel := context.WithTimeout(b.Context(), lab.Patience)
	defer cancel()
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		b.Fatal(err)
	}
}
