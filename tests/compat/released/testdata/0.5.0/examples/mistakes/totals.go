package mistakes

import (
	"context"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Total is the sum of the amounts in a partition before the offset Next.
type Total struct{ Sum, Next int64 }

// Totals is a database with the Total of each partition.
type Totals struct {
	mu   sync.Mutex
	rows map[int32]Total
}

// Load returns the total of a partition.
func (t *Totals) Load(partition int32) Total {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.rows[partition]
}

// Store keeps a total unless it has a newer one. So a member that has lost the partition does no harm.
func (t *Totals) Store(partition int32, total Total) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rows == nil {
		t.rows = make(map[int32]Total)
	}
	if total.Next > t.rows[partition].Next {
		t.rows[partition] = total
	}
}

// Connect returns a client with further options.
type Connect func(...kgo.Opt) *kgo.Client

// SumKeepingState loads the total of each partition once. If a partition goes to another member and comes
// back, the amounts that the other member has added are missing.
func SumKeepingState(ctx context.Context, connect Connect, totals *Totals) error {
	return sum(ctx, connect(sumOptions()...), totals, new(sync.Map))
}

// Sum forgets its totals whenever it is assigned partitions.
func Sum(ctx context.Context, connect Connect, totals *Totals) error {
	cached := new(sync.Map)
	forget := kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { cached.Clear() })
	return sum(ctx, connect(append(sumOptions(), forget)...), totals, cached)
}

// sumOptions keep a partition from being revoked between a poll and AllowRebalance.
func sumOptions() []kgo.Opt {
	return []kgo.Opt{kgo.ConsumerGroup("totals"), kgo.ConsumeTopics("amounts"), kgo.BlockRebalanceOnPoll()}
}

func sum(ctx context.Context, client *kgo.Client, totals *Totals, cached *sync.Map) error {
	for ; ctx.Err() == nil; client.AllowRebalance() {
		for _, record := range client.PollFetches(ctx).Records() {
			row, found := cached.Load(record.Partition)
			if !found {
				row = totals.Load(record.Partition)
			}
			total := row.(Total)
			if record.Offset < total.Next {
				continue
			}
			amount, err := strconv.ParseInt(string(record.Value), 10, 64)
			if err != nil {
				return err
			}
			total = Total{Sum: total.Sum + amount, Next: record.Offset + 1}
			cached.Store(record.Partition, total)
			totals.Store(record.Partition, total)
		}
	}
	return ctx.Err()
}
