package groupactor

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// BenchmarkHeartbeat is what a heartbeat costs that changes nothing, with all that follows from it.
func BenchmarkHeartbeat(b *testing.B) {
	for _, members := range []int{100, 1000, 10_000} {
		b.Run(fmt.Sprint(members, " members"), func(b *testing.B) {
			now := time.Unix(1000, 0)
			rules := *settings
			rules.Consumer = consumer.Settings{
				Session: 45 * time.Second, Heartbeat: 5 * time.Second, MaxSize: members, Assignors: []string{"uniform"},
			}
			core, err := newCore("g", &rules, groupOf(members), now)
			if err != nil {
				b.Fatal(err)
			}
			core.next(false)
			beat := heartbeatOf("m7", 1)
			b.ReportAllocs()
			for b.Loop() {
				core.ask(now, classic.Client{}, beat, 1)
				if answers, writes := core.take(); len(answers) != 1 || len(writes) != 0 {
					b.Fatalf("got %d answers and %d writes, want an answer alone", len(answers), len(writes))
				}
				core.summary()
				core.next(true)
			}
		})
	}
}

// groupOf returns a group of so many members in epoch 1, as the log has it.
func groupOf(members int) State {
	log := map[records.EpochGroupKey][]byte{
		{Kind: records.EpochKind, Group: "g"}:       records.EpochValue(1),
		{Kind: records.TargetEpochKind, Group: "g"}: records.EpochValue(1),
	}
	for i := range members {
		id := fmt.Sprint("m", i)
		log[records.EpochGroupKey{Kind: records.MemberKind, Group: "g", Name: id}] = records.MemberValue(&records.Member{
			Names: []string{"orders"}, RebalanceMillis: 60_000,
		})
		log[records.EpochGroupKey{Kind: records.TargetKind, Group: "g", Name: id}] = records.TargetValue(nil)
		log[records.EpochGroupKey{Kind: records.CurrentKind, Group: "g", Name: id}] =
			records.CurrentValue(&records.Current{Epoch: 1})
	}
	return State{EpochRecords: log}
}
