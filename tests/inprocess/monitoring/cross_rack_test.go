//test:race

package monitoring

import (
	"context"
	"crypto/rand"
	"math"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// The topics of these tests have three partitions, each with the same number of large records.
const (
	largeRecord  = 64 << 10
	largeRecords = 3 * 16
	topicBytes   = largeRecords * largeRecord
)

// rackCluster measures the traffic between racks in units of topicBytes.
type rackCluster struct {
	*cluster
	ctx context.Context
}

// inRacks runs a test on three nodes that are in the given racks.
func inRacks(t *testing.T, racks [3]string, test func(rackCluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		test(rackCluster{start(t, func(n *testcluster.Node) { n.Config.Rack = racks[n.Config.NodeID-1] }), ctx})
	})
}

// produce creates a topic with the given replicas for each partition, and writes topicBytes to it.
func (c rackCluster) produce(topic string, replicas ...[]int32) {
	if err := topics.CreateAssigned(c.ctx, c.client, topic, replicas, nil); err != nil {
		c.t.Fatal(err)
	}
	time.Sleep(time.Second) // All replicas follow their leaders by then, in virtual time.
	for i := range int32(largeRecords) {
		record := &kgo.Record{Topic: topic, Partition: i % 3, Value: make([]byte, largeRecord)}
		rand.Read(record.Value)
		if err := c.client.ProduceSync(c.ctx, record).FirstErr(); err != nil {
			c.t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
}

func (c rackCluster) consume(topic, rack string) {
	client := c.Client(c.t, kgo.ConsumeTopics(topic), kgo.Rack(rack))
	defer client.Close()
	for read := 0; read < largeRecords; {
		fetches := client.PollFetches(c.ctx)
		if err := fetches.Err(); err != nil {
			c.t.Fatal(err)
		}
		read += fetches.NumRecords()
	}
}

// values returns a series of each node, which is 0 where it is left out.
func (c rackCluster) values(series string) (byNode [3]float64) {
	for i, n := range c.Nodes {
		page, err := c.scrape(c.ctx, n, "/metrics")
		if err != nil {
			c.t.Fatal(err)
		}
		byNode[i], _ = strconv.ParseFloat(page[series], 64)
	}
	return byNode
}

// grows checks by how many times topicBytes a series of each node grows during an action.
func (c rackCluster) grows(series string, want [3]float64, action func()) {
	c.t.Helper()
	before := c.values(series)
	action()
	for i, after := range c.values(series) {
		got := (after - before[i]) / topicBytes
		if math.Abs(got-want[i]) > 0.05 || want == [3]float64{} && got != 0 {
			c.t.Errorf("%s of node %d: got %.3f times the topic, want %.3f", series, i+1, got, want[i])
		}
	}
}

const (
	replicationSeries = `chronik_cross_rack_bytes_total{traffic="replication"}`
	consumerSeries    = `chronik_cross_rack_bytes_total{traffic="consumer"}`
	third             = 1.0 / 3
)

var ledByNode1 = [][]int32{{1, 2, 3}, {1, 3, 2}, {1, 2, 3}}

// These are the figures of "Traffic between racks" in docs/operate/production.md.
func TestTrafficBetweenThreeRacks(t *testing.T) {
	inRacks(t, [3]string{"a", "b", "c"}, func(c rackCluster) {
		c.grows(replicationSeries, [3]float64{2 * third, 2 * third, 2 * third}, func() {
			c.produce("spread", []int32{1, 2, 3}, []int32{2, 3, 1}, []int32{3, 1, 2})
		})
		c.grows(replicationSeries, [3]float64{2, 0, 0}, func() { c.produce("together", ledByNode1...) })

		c.grows(consumerSeries, [3]float64{}, func() { c.consume("spread", "") })
		c.grows(consumerSeries, [3]float64{third, third, third}, func() { c.consume("spread", "elsewhere") })
		c.grows(consumerSeries, [3]float64{}, func() { c.consume("together", "a") })
		c.grows(consumerSeries, [3]float64{}, func() {
			c.grows(`chronik_topic_bytes_out_total{topic="together"}`, [3]float64{0, 1, 0}, func() {
				c.consume("together", "b") // The follower in that rack serves it.
			})
		})

		// Without followers, a consumer reads from the leaders, as it does without client.rack.
		c.produce("alone", []int32{1}, []int32{2}, []int32{3})
		c.grows(consumerSeries, [3]float64{0, third, third}, func() { c.consume("alone", "a") })
	})
}

func TestTrafficWithinARackIsNotCounted(t *testing.T) {
	inRacks(t, [3]string{"a", "a", "b"}, func(c rackCluster) {
		c.grows(replicationSeries, [3]float64{1, 0, 0}, func() { c.produce("orders", ledByNode1...) })
	})
}

func TestTrafficOfANodeWithoutARackIsNotCounted(t *testing.T) {
	inRacks(t, [3]string{"a", "a", ""}, func(c rackCluster) {
		c.grows(replicationSeries, [3]float64{}, func() {
			c.produce("orders", []int32{1, 2, 3}, []int32{2, 3, 1}, []int32{3, 1, 2})
		})
		c.grows(consumerSeries, [3]float64{third, third, 0}, func() { c.consume("orders", "b") })
	})
}

func TestTheRefillOfANodeIsCountedOnce(t *testing.T) {
	inRacks(t, [3]string{"a", "b", "c"}, func(c rackCluster) {
		c.produce("orders", ledByNode1...)
		before, emptied := c.values(replicationSeries), c.Nodes[2]
		if err := emptied.Kill(); err != nil {
			c.t.Fatal(err)
		}
		emptied.Disk = vfs.NewMem()
		if err := emptied.Start(); err != nil {
			c.t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		after := c.values(replicationSeries)
		if got := (after[0] - before[0] + after[1] - before[1] + after[2]) / topicBytes; got < 1 || got > 1.2 {
			c.t.Errorf("got %.3f times the topic (%v, then %v), want 1", got, before, after)
		}
	})
}
