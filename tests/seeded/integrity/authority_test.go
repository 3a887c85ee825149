package integrity

import (
	"bytes"
	"testing"
	"time"

	"github.com/chronik-go/chronik/cmd/commands/offline/salvage"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// writeLandmark writes a batch that all nodes store in a record of its own, for loseWALFrom.
func (c *cluster) writeLandmark() stored {
	time.Sleep(2 * time.Second)
	end := c.model.end(unsorted)
	c.write(unsorted, 1, 3000)
	time.Sleep(time.Second)
	return c.model.from(unsorted, end)[0]
}

// loseWALFrom cuts the WAL of a stopped node before a batch, and salvages the node.
func (c *cluster) loseWALFrom(landmark stored, nodes ...*node) {
	for _, n := range nodes {
		name := c.filesWith(n, landmark)[0]
		c.apply(n, damage.Cut, name, int64(landmark.position(c.content(n, name))-entryHeadBytes))
		_, err := salvage.Salvage(c.t.Context(), c.salvageOptions(n))
		c.must(err)
	}
}

// expectOnAllNodes waits until each node serves the batches as they were acknowledged.
func (c *cluster) expectOnAllNodes(topic string, batches []stored) {
	c.t.Helper()
	time.Sleep(time.Minute)
	for _, n := range c.nodes {
		for _, want := range batches {
			got, err := n.fetch(topic, want.BaseOffset())
			if err != nil || !bytes.Equal(got[0].Batch[crcPosition:], want.Batch[crcPosition:]) {
				c.t.Fatalf("node %d lacks offset %d of %s: %v", n.id, want.BaseOffset(), topic, err)
			}
		}
	}
}

func (c *cluster) expectNewOffset(topic string) {
	c.t.Helper()
	if next := c.produce(topic, batch.Build(batch.Options{}, c.newRecord("", 8))); next < c.model.end(topic) {
		c.t.Errorf("got offset %d of %s again, after %d were acknowledged", next, topic, c.model.end(topic))
	}
}

func TestTheLossOfASalvagedQuorumIsNamedAndSkipped(t *testing.T) {
	for _, kind := range []string{"three-replicas", "witness", "forgotten"} {
		runCase(t, kind, 3, func(c *cluster) {
			c.resume()
			switch kind {
			case "three-replicas":
				c.create("orders", []int32{1, 2, 3})
			case "witness":
				c.create("orders", []int32{1, 2}, "min.insync.replicas=1")
			}
			time.Sleep(20 * time.Second)
			landmark := c.writeLandmark()
			if kind == "forgotten" {
				c.create("orders", []int32{1, 2, 3})
			}
			c.write("orders", 5, 100)
			time.Sleep(time.Second)
			kept := c.model.from("orders", 0)
			c.kill(c.nodes[1])
			time.Sleep(3 * time.Second)
			c.write("orders", 10, 100)
			time.Sleep(time.Second)
			c.kill(c.nodes[0], c.nodes[2])
			c.loseWALFrom(landmark, c.nodes[0], c.nodes[2])
			c.start(c.nodes...)
			c.expectInStatus("after a salvage, orders-0 kept only the records on node")
			c.expectNewOffset("orders")
			if kind != "witness" {
				c.expectOnAllNodes("orders", kept)
			}
		})
	}
}

func TestASalvagedReplicaThatBelievesItselfAlone(t *testing.T) {
	for _, kind := range []string{"has-grown", "is-alone"} {
		runCase(t, kind, 3, func(c *cluster) {
			c.resume()
			c.create("orders", []int32{1})
			c.write("orders", 5, 100)
			landmark := c.writeLandmark()
			if kind == "has-grown" {
				c.prefer(c.nodes[0]) // It gives each topic three replicas.
				time.Sleep(40 * time.Second)
			}
			c.write("orders", 10, 100)
			time.Sleep(time.Second)
			c.kill(c.nodes[0])
			c.loseWALFrom(landmark, c.nodes[0])
			if c.start(c.nodes...); kind == "has-grown" {
				c.expectOnAllNodes("orders", c.model["orders"])
			} else {
				c.expectInStatus("after a salvage, orders-0 kept only the records on node 1")
				_, err := c.nodes[0].fetch("orders", 0)
				c.must(err)
			}
			c.expectNewOffset("orders")
		})
	}
}

func TestGivingUpABatchThatOthersHaveLosesNothing(t *testing.T) {
	onFixture(t, 3, func(c *cluster) {
		c.resume()
		batches := c.killAfterWrites()
		c.zero(c.nodes[0], batches[5], 8)
		options := c.salvageOptions(c.nodes[0])
		options.GiveUp = []string{"unsorted-0"}
		_, err := salvage.Salvage(c.t.Context(), options)
		c.must(err)
		c.start(c.nodes...)
		c.expectOnAllNodes(unsorted, batches)
	})
}
