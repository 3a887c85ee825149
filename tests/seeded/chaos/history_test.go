package chaos

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// finish checks the clients' history and the data on the disks.
func (c *campaign) finish() {
	c.checkHistory()
	c.compareReplicas()
}

// checkHistory stops the load and checks the responses that the clients received.
func (c *campaign) checkHistory() {
	c.load.stop()
	c.t.Logf("%d records acked; slowest requests: %s", c.load.ledger.count(), c.load.slowest())
	c.load.ledger.verifyTransactions(c.committed())
	c.load.ledger.verify(c.content())
	c.checkSchemas()
	c.load.ledger.report(c.t)
}

// content reads the topic from its beginning to its end.
func (c *campaign) content() map[int32][]string {
	content := map[int32][]string{}
	c.readAll(orders, false, func(r *kgo.Record) {
		if int(r.Offset) != len(content[r.Partition]) {
			c.t.Fatalf("partition %d has a hole before offset %d", r.Partition, r.Offset)
		}
		content[r.Partition] = append(content[r.Partition], string(r.Value))
	})
	return content
}

// committed counts what a reader of committed records gets, by transaction.
func (c *campaign) committed() map[string]int {
	counts := map[string]int{}
	c.readAll(payments, true, func(r *kgo.Record) { counts[string(r.Value)]++ })
	return counts
}

// readAll reads what a topic has. A marker in each partition says where that ends: it is written now.
func (c *campaign) readAll(topic string, committed bool, fn func(*kgo.Record)) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*stepTimeout)
	defer cancel()
	ends := map[int32]int64{}
	for p := range int32(partitions) {
		record := &kgo.Record{Topic: topic, Partition: p, Value: []byte("end/1")}
		for c.prober.ProduceSync(ctx, record).FirstErr() != nil {
			if ctx.Err() != nil {
				c.t.Fatalf("the end of %s-%d was not written", topic, p)
			}
			time.Sleep(retryPause)
			record = &kgo.Record{Topic: topic, Partition: p, Value: []byte("end/1")}
		}
		ends[p] = record.Offset
	}
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())}
	if committed {
		options = append(options, kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	}
	reader := c.world.client(options...)
	defer reader.Close()
	for len(ends) > 0 {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			c.t.Fatalf("%s: the end of %v was not read: %v", topic, ends, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if end, open := ends[r.Partition]; open && r.Offset == end {
				delete(ends, r.Partition)
			} else if open && string(r.Value) != "end/1" {
				fn(r)
			}
		})
	}
}

// compareReplicas wipes one node, waits until all replicas of each partition have the same length, and
// compares their bytes up to that length.
func (c *campaign) compareReplicas() {
	if len(c.world.nodes) == 1 {
		return
	}
	if loss := (provocation{cuts: true, wipes: true}); c.ready(loss, nil) {
		c.carryOut(loss, c.anyNode(), false)
	}
	for name, length := range c.lengths() {
		first := c.batches(c.world.nodes[0], name, length)
		for _, n := range c.world.nodes[1:] {
			if !bytes.Equal(first, c.batches(n, name, length)) {
				c.t.Errorf("VIOLATION: the replicas of %s on nodes 1 and %d differ within %d bytes", name, n.id, length)
			}
		}
	}
}

// lengths returns the bytes of each partition, when all nodes have as many: a follower may have the end yet to apply,
// and one that has just lost its disk nearly everything.
func (c *campaign) lengths() map[string]int64 {
	look := time.NewTicker(20 * time.Millisecond)
	defer look.Stop()
	for begun := time.Now(); ; <-look.C {
		all := make([]map[string]int64, len(c.world.nodes))
		for i, n := range c.world.nodes {
			all[i] = c.sizes(n)
		}
		same := len(all[0]) == 2*partitions
		for _, one := range all[1:] {
			same = same && maps.Equal(all[0], one)
		}
		if same {
			return all[0]
		}
		if waited := time.Since(begun); waited > stepTimeout {
			c.t.Fatalf("VIOLATION: after %v the nodes have so many bytes of each partition: %v", waited, all)
		}
	}
}

// sizes asks a node for the bytes in its logs of what the load writes, by partition.
func (c *campaign) sizes(n *node) map[string]int64 {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	request := kmsg.NewPtrDescribeLogDirsRequest()
	for _, name := range []string{orders, payments} {
		topic := kmsg.NewDescribeLogDirsRequestTopic()
		topic.Topic = name
		for p := range int32(partitions) {
			topic.Partitions = append(topic.Partitions, p)
		}
		request.Topics = append(request.Topics, topic)
	}
	answer, err := request.RequestWith(ctx, c.prober.Broker(int(n.id)))
	if err != nil {
		c.t.Fatalf("node %d does not describe its logs: %v", n.id, err)
	}
	sizes := map[string]int64{}
	for _, dir := range answer.Dirs {
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				sizes[fmt.Sprintf("%s-%d", topic.Topic, p.Partition)] = p.Size
			}
		}
	}
	return sizes
}

// batches reads the first bytes of a replica from its node's disk.
func (c *campaign) batches(n *node, name string, size int64) []byte {
	for over := after(stepTimeout); n.observer.View(name) == nil; time.Sleep(retryPause) {
		if over() {
			c.t.Fatalf("node %d has no replica of %s", n.id, name)
		}
	}
	all, err := sharedlogtest.ReadAll(n.observer.View(name))
	if err != nil {
		c.t.Fatalf("VIOLATION: node %d cannot read %s: %v", n.id, name, err)
	}
	if int64(len(all)) < size {
		c.t.Fatalf("node %d has %d bytes of %s on disk, want %d", n.id, len(all), name, size)
	}
	return all[:size]
}
