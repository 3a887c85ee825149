package assignor

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// checkShared checks the promises of Simple, for members that all read the same.
func checkShared(t *testing.T, g Group, got map[string]records.Partitions) {
	t.Helper()
	partitions, holders, most, least := 0, map[topicPartition]int{}, 0, 1<<30
	for _, count := range g.Partitions {
		partitions += int(count)
	}
	for _, m := range g.Members {
		for topic, list := range got[m.ID] {
			for _, index := range list {
				holders[topicPartition{topic, index}]++
			}
		}
		most, least = max(most, got[m.ID].Len()), min(least, got[m.ID].Len())
	}
	each := (len(g.Members) + partitions - 1) / partitions
	if len(holders) != partitions || most-least > 1 || least == 0 && len(g.Members) <= partitions*each && each > 1 {
		t.Fatalf("got %d of %d partitions with members, which have %d to %d", len(holders), partitions, least, most)
	}
	for at, count := range holders {
		if count != each {
			t.Fatalf("got %d members for %v, want %d", count, at, each)
		}
	}
}

// TestEachPartitionHasAsManyMembersAsKeepAllBusy: random groups change one by one, and what can stay stays.
func TestEachPartitionHasAsManyMembersAsKeepAllBusy(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for range 200 {
		a, b := records.TopicID{1}, records.TopicID{2}
		g := Group{Partitions: map[records.TopicID]int32{a: 1 + random.Int32N(7), b: 1 + random.Int32N(4)}}
		for n := range 1 + random.IntN(30) {
			g.Members = append(g.Members, Member{ID: fmt.Sprintf("m%02d", n), Topics: []records.TopicID{b, a}})
		}
		for range 8 {
			got := Simple(g)
			checkShared(t, g, got)
			for i := range g.Members {
				g.Members[i].Previous = got[g.Members[i].ID]
			}
			for id, again := range Simple(g) {
				if !again.Equal(got[id]) {
					t.Fatalf("%s: got %v after %v, want no change", id, again, got[id])
				}
			}
			if at := random.IntN(len(g.Members)); random.IntN(2) == 0 && len(g.Members) > 1 {
				g.Members = append(g.Members[:at:at], g.Members[at+1:]...)
			} else {
				id := fmt.Sprintf("n%d", random.Uint32())
				g.Members = append(g.Members, Member{ID: id, Topics: []records.TopicID{a, b}})
			}
			g.Partitions[a] = max(1, g.Partitions[a]+random.Int32N(3)-1)
		}
	}
}

// TestMembersWithOtherTopicsShareTheirOwn: each partition has a reader who subscribes to it, and nobody else.
func TestMembersWithOtherTopicsShareTheirOwn(t *testing.T) {
	a, b, c := records.TopicID{1}, records.TopicID{2}, records.TopicID{3}
	got := Simple(Group{
		Partitions: map[records.TopicID]int32{a: 2, b: 1, c: 3},
		Members: []Member{
			{ID: "1", Topics: []records.TopicID{a}}, {ID: "2", Topics: []records.TopicID{a, b}},
			{ID: "3", Topics: []records.TopicID{b}}, {ID: "4"},
		},
	})
	want := map[string]records.Partitions{"1": {a: {0}}, "2": {a: {1}, b: {0}}, "3": {b: {0}}, "4": {}}
	for id, p := range want {
		if !got[id].Equal(p) {
			t.Errorf("%s: got %v, want %v", id, got[id], p)
		}
	}
}
