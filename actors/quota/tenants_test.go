package quota

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

func TestTrafficOfOtherNodesIsChargedOverItsOwnTime(t *testing.T) {
	const rate = 1000
	for moved, want := range map[int64]time.Duration{60 * rate: 0, 120 * rate: 57 * time.Second} {
		now := time.Unix(0, 0)
		manager := New(func() *quotas.Set { return nil }, Options{Now: func() time.Time { return now }})
		all := NewTenants(manager, func() tenants.Set { return tenants.Set{{Name: "a", Prefix: "a", ConsumeRate: rate}} })
		hear := func(after time.Duration, moved int64) {
			now = now.Add(after)
			counts := map[string]Counts{"a": {Moved: [directions]int64{quotas.ConsumerByteRate: moved}}}
			all.Update(map[uint64]Report{7: {manager.time(), counts}}, func(*tenants.Tenant) int64 { return 0 })
		}
		hear(time.Second, 1<<40) // The past of a node that this one has not known is free.
		hear(time.Minute, 1<<40+moved)
		if wait, _ := all.Account().MayFetch("a-1"); wait != want {
			t.Errorf("after %d bytes in a minute: got a wait of %v, want %v", moved, wait, want)
		}
	}
}

func TestOnlyANewProducerIsRefusedForTheDebtOfItsTenant(t *testing.T) {
	const rate = 1000
	now := time.Unix(0, 0)
	manager := New(func() *quotas.Set { return nil }, Options{Now: func() time.Time { return now }})
	set := tenants.Set{{Name: "a", Prefix: "a", ProduceRate: rate}}
	all := NewTenants(manager, func() tenants.Set { return set })
	modest, greedy, newcomer := all.Account(), all.Account(), all.Account()
	if !modest.Produce("a-1", 1) || !greedy.Produce("a-1", 60*rate) || !newcomer.Produce("b", 1) {
		t.Fatal("a produce is refused before there is a debt")
	}
	if !modest.Produce("a-1", 1) || modest.Wait() == 0 {
		t.Error("a producer that has never been throttled is not served and muted")
	}
	if newcomer.Produce("a-1", 1) {
		t.Error("a produce to another topic has let a new producer in")
	}
}
