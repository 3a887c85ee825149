package restore

import (
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var followed = []topicPartition{{ordersTopic, 0}, {journalTopic, 0}}

// follower is a consumer of franz-go without a group. It keeps its offsets and their leader epochs from one
// cluster to the next, although the new cluster uses some of these offsets again.
type follower struct {
	bank *bank
	seen map[*entry]bool // The mutex of the ledger guards it.
}

func (b *bank) startFollower() *follower {
	f := &follower{bank: b, seen: map[*entry]bool{}}
	starts := map[string]map[int32]kgo.Offset{}
	for _, p := range followed {
		starts[p.topic] = map[int32]kgo.Offset{p.index: kgo.NewOffset().AtStart()}
	}
	b.spawn(func(*rand.Rand) {
		client := b.connect(kgo.ConsumePartitions(starts), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
		defer client.Close()
		for sleep(b.ctx, 500*time.Millisecond) {
			fetches := client.PollFetches(b.ctx)
			fetches.EachError(func(topic string, _ int32, err error) { b.logf("  follower of %s: %v", topic, err) })
			fetches.EachRecord(f.note)
		}
	})
	return f
}

func (f *follower) note(r *kgo.Record) {
	e := f.bank.entryOf(r)
	f.bank.locked(func() {
		if f.seen[e] {
			failf("a consumer that kept running has read %s twice", e)
		}
		f.seen[e] = true
	})
}

// mustHaveRead waits until the follower has read all records of its partitions.
func (f *follower) mustHaveRead(found *books) {
	const catchUp = 30 * time.Second
	end := time.Now().Add(catchUp)
	for _, p := range followed {
		for _, e := range found.logs[p] {
			for seen := false; ; sleep(f.bank.ctx, 100*time.Millisecond) {
				if f.bank.locked(func() { seen = f.seen[e] }); seen {
					break
				}
				if must(f.bank.ctx.Err()); time.Now().After(end) {
					failf("a consumer that kept running has skipped %s", e)
				}
			}
		}
	}
}
