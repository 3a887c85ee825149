package offsets

import (
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

func TestAPackedTableHasTheSameOffsets(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		number := func() int64 {
			return []int64{0, -1, -2, 1, math.MaxInt64, math.MinInt64, math.MaxInt32, math.MinInt32, random.Int64()}[random.IntN(9)]
		}
		text := func() string { return []string{"", "orders", "orders-eu", "\x00\xff"}[random.IntN(4)] }
		var table Table
		for range random.IntN(30) {
			table.Put(TopicPartition{text(), int32(number())}, records.Offset{
				TopicID: records.TopicID{byte(random.IntN(2))}, Offset: number(), LeaderEpoch: int32(number()),
				Metadata: text(), Committed: number(), Expires: number(), At: number(),
			})
		}
		want := maps.Collect(table.All())
		table.Pack()
		copied := table
		for at, o := range want {
			if got, found := copied.Get(at); !found || got != o || !table.MayHave(at.Topic) {
				t.Fatalf("seed %d: got %+v for %+v, want %+v", seed, got, at, o)
			}
			copied.Remove(at)
		}
		if got := maps.Collect(table.All()); !maps.Equal(got, want) || table.Len() != len(want) || copied.Len() != 0 {
			t.Fatalf("seed %d: got %v after a copy was emptied, want %v", seed, got, want)
		}
	}
}

func TestTheOffsetsOfOneCommitTakeAFewBytesEach(t *testing.T) {
	var table Table
	for partition := range int32(1000) {
		table.Put(TopicPartition{"orders", partition}, records.Offset{
			TopicID: records.TopicID{1}, Offset: 1e9 + int64(partition%7)*1e5, LeaderEpoch: 3, Committed: 18e11, Expires: -1, At: 1e6,
		})
	}
	if table.Pack(); len(table.packed) > 6*table.Len() {
		t.Errorf("got %d bytes for %d offsets, want at most 6 for each", len(table.packed), table.Len())
	}
}
