package restore

import (
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var consumed = []topicPartition{{ordersTopic, 0}, {journalTopic, 0}}

// runningConsumer is a consumer of franz-go without a group. It keeps its offsets and their leader epochs from one
// cluster to the next, although the new cluster uses some of these offsets again.
type runningConsumer struct {
	bank *bank
	seen map[*entry]bool // The mutex of the ledger guards it.
}

func (b *bank) startConsumer() *runningConsumer {
	c := &runningConsumer{bank: b, seen: map[*entry]bool{}}
	starts := map[string]map[int32]kgo.Offset{}
	for _, p := range consumed {
		starts[p.topic] = map[int32]kgo.Offset{p.index: kgo.NewOffset().AtStart()}
	}
	b.spawn(func(*rand.Rand) {
		client := b.connect(kgo.ConsumePartitions(starts), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		defer client.Close()
		for sleep(b.ctx, 500*time.Millisecond) {
			fetches := client.PollFetches(b.ctx)
			fetches.EachError(func(topic string, _ int32, err error) { b.logf("  consumer of %s: %v", topic, err) })
			fetches.EachRecord(c.note)
		}
	})
	return c
}

func (c *runningConsumer) note(r *kgo.Record) {
	e := c.bank.entryOf(r)
	c.bank.locked(func() {
		if c.seen[e] {
			failf("a consumer that kept running has read %s twice", e)
		}
		c.seen[e] = true
	})
}

// mustHaveRead waits until the consumer has read all records of its partitions.
func (c *runningConsumer) mustHaveRead(found *clusterState) {
	const catchUp = 30 * time.Second
	end := time.Now().Add(catchUp)
	for _, p := range consumed {
		for _, e := range found.logs[p] {
			for seen := false; ; sleep(c.bank.ctx, 100*time.Millisecond) {
				if c.bank.locked(func() { seen = c.seen[e] }); seen {
					break
				}
				if must(c.bank.ctx.Err()); time.Now().After(end) {
					failf("a consumer that kept running has skipped %s", e)
				}
			}
		}
	}
}
