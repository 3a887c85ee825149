package integrity

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// expectAgreement fails if a running node names a difference during ten of its scrub intervals.
func (c *cluster) expectAgreement() {
	c.t.Helper()
	for end := time.Now().Add(10 * scrubInterval); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, n := range c.nodes {
			if !n.enabled {
				continue
			}
			status, err := n.status()
			if text := fmt.Sprint(status.Problems); err != nil || strings.Contains(text, "have different records") {
				c.t.Fatalf("node %d: %s, %v", n.id, text, err)
			}
		}
	}
}

// reassign gives a topic other replicas, and waits for their copies.
func (c *cluster) reassign(topic string, replicas ...int32) {
	ask(c, "", &kmsg.AlterPartitionAssignmentsRequest{
		TimeoutMillis: timeoutMillis, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{
			{Topic: topic, Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}},
		},
	}, func(r *kmsg.AlterPartitionAssignmentsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	time.Sleep(30 * time.Second)
}

// Node 1 compacts and node 2 does not. Node 3 is copied from node 1, which then leaves the partition.
func TestACopyOfALogThatWasOnceCompactedIsNoDifference(t *testing.T) {
	for kind, kept := range map[string]int32{"whole-batches": 0, "parts-of-batches": 1} {
		runCase(t, kind, 3, func(c *cluster) {
			c.nodes[0].Config.Log.CompactionCheckInterval = time.Second
			c.nodes[1].Config.Log.CompactionCheckInterval = 24 * time.Hour
			c.nodes[2].Config.Log.CompactionCheckInterval = 24 * time.Hour
			c.scrubOften(c.nodes...)
			c.start(c.nodes...)
			c.create("table", []int32{1, 2}, "cleanup.policy=compact", "internal.segment.bytes=10000",
				"min.cleanable.dirty.ratio=0.0")
			c.writeBatch("table", batch.Build(batch.Options{}, c.newRecord("first", 400)))
			c.elect(c.nodes[0])
			for i := range 40 {
				records := []batch.Record{c.newRecord("updated", 400), c.newRecord(fmt.Sprint(i), 400)}
				c.writeBatch("table", batch.Build(batch.Options{}, records[:1+kept]...))
			}
			for range 2 {
				c.seal()
				time.Sleep(10 * time.Second)
			}
			c.must(topics.Configure(c.t.Context(), c.nodes[0].Cluster.Client(c.t), "table", "cleanup.policy", "delete"))
			time.Sleep(time.Second)
			c.write("table", 1, 100) // A log takes a new config with its next batch.
			c.reassign("table", 1, 2, 3)
			c.reassign("table", 2, 3)
			c.expectAgreement()
			for n, want := range map[*node]int32{c.nodes[1]: 1 + kept, c.nodes[2]: kept} {
				if got, err := n.fetch("table", 1); err != nil || got[0].Count() != want {
					c.t.Errorf("node %d has %v and %v, want %d records in that batch", n.id, got[:min(1, len(got))], err, want)
				}
			}
		})
	}
}

// The fixture has tiered and evicted segments too. Node 3 misses the deletions, and catches up by a copy.
func TestDeletedErasedAndTieredRecordsAreNoDifference(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		for i, n := range c.nodes {
			n.Config.Log.RetentionCheckInterval = time.Duration(1+4*i) * time.Second
			n.Config.Storage.EraseAfter = time.Duration(5+10*i) * time.Second
		}
		c.resume(c.nodes...)
		c.expectAgreement()
		c.stop(c.nodes[2])
		client := c.nodes[0].Cluster.Client(c.t)
		c.must(topics.Configure(c.t.Context(), client, transactional, "retention.bytes", "10000"))
		c.write(tiered, 20, 1000)
		for _, topic := range []string{plain, unsorted} {
			c.write(topic, 4, 1000)
			inside := int64(c.model[topic][5].BaseOffset()) + 1
			ask(c, topic, &kmsg.DeleteRecordsRequest{
				TimeoutMillis: timeoutMillis, Topics: []kmsg.DeleteRecordsRequestTopic{
					{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: inside}}},
				},
			}, func(r *kmsg.DeleteRecordsResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
		}
		c.expectAgreement()
		c.start(c.nodes[2])
		c.expectAgreement()
		c.await("the cluster does not become healthy", c.checkHealth)
	})
}
