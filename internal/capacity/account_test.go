package capacity

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/rs/zerolog"
)

const memory = 256 << 20

func TestAFullAccountKeepsRoomForOthers(t *testing.T) {
	var withLedger []Resource
	for r := range NumResources {
		if !resources[r].isObserved {
			withLedger = append(withLedger, r)
		}
	}
	for _, flooded := range withLedger {
		account := NewAccount(1, memory, zerolog.Nop())
		ledger := account.Open()
		ledger.Add(flooded, "flood", Of(255, 1<<20))
		if refusal := account.Admit(flooded, "flood", 1<<20); refusal != nil {
			t.Errorf("%s: what fits got %v", flooded, refusal)
		}
		ledger.Add(flooded, "flood", Of(100, 1<<20)) // Stored data may exceed the memory.
		if refusal := account.Admit(flooded, "flood", 1); refusal == nil || !strings.Contains(refusal.Message, MemorySetting) {
			t.Errorf("%s: got %v, want a refusal that names the setting", flooded, refusal)
		}
		for _, r := range withLedger {
			admitted := int64(0)
			for user := 0; account.Admit(r, fmt.Sprint(user), 1<<20) == nil; user++ {
				ledger.Add(r, fmt.Sprint(user), Of(1, 1<<20))
				admitted += 1 << 20
			}
			if admitted != account.reserve(r) {
				t.Errorf("%s full: small users got %d bytes of %s, want its reserve", flooded, admitted, r)
			}
		}
		ledger.Close()
		ledger.Add(flooded, "late", Of(1, 1))
		if u := account.usages[flooded]; account.total.Load() != 0 || u.smallBytes != 0 || len(u.users) > 0 {
			t.Errorf("%s: a closed ledger leaves %+v", flooded, u)
		}
	}
}

func TestAnObservedResourceCountsBetweenObservations(t *testing.T) {
	account := NewAccount(1, memory, zerolog.Nop())
	observed := maps.All(map[string]Amount{"orders": Of(250, 1<<20), "logs": Of(1, 1<<20)})
	for range 2 {
		account.Observe(Producers, observed)
		admitted := 0
		for ; account.Admit(Producers, "orders", 1<<20) == nil; admitted++ {
		}
		if admitted != 5 {
			t.Errorf("%d were admitted, want 5", admitted)
		}
	}
}

func TestNearLimitsNameTheLargestUsers(t *testing.T) {
	account := NewAccount(1, memory, zerolog.Nop())
	account.WatchCount(Connections, "limits.connections", func() int { return 10 })
	ledger := account.Open()
	ledger.Add(Groups, "report-*", Of(190, 1<<20))
	ledger.Add(Connections, "a", Of(8, 1))
	if near := account.NearLimits(); near != nil || account.MaxReplicas() != (66<<20-8)/ReplicaBytes {
		t.Errorf("got %v, and room for %d replicas", near, account.MaxReplicas())
	}
	ledger.Add(Offsets, "billing", Of(5, 1<<20))
	ledger.Add(Connections, "b", Of(2, 1))
	const want = `[76 % of limits.state_memory (256 MiB), most of all for 190 groups of ids like "report-*", ` +
		`5 offsets of groups like "billing", 8 connections of address "a" ` +
		`100 % of limits.connections (10), most of all for 8 connections of address "a", 2 connections of address "b"]`
	if near := account.NearLimits(); fmt.Sprint(near) != want || near[0].Refuses || !near[1].Refuses {
		t.Errorf("got %v, want %s", near, want)
	}
}

func TestOnlySmallTopicsGetTheReserveOfReplicas(t *testing.T) {
	var log strings.Builder
	account := NewAccount(1, memory, zerolog.New(&log))
	admits := func(held, wanted int) bool { return account.AdmitReplicas(2, 2560, held, wanted) == nil }
	if !admits(0, 2560) || !admits(2560, 2570) || admits(2560, 2571) || admits(2640, 2641) {
		t.Error("want up to 2,560 replicas, and 80 more in topics of up to 10")
	}
	if strings.Count(log.String(), MemorySetting) != 1 || account.usages[Replicas].refused != 2 {
		t.Errorf("got the log %s, want one line for two counted refusals", log.String())
	}
}

func TestUserOf(t *testing.T) {
	for id, want := range map[string]string{
		"billing": "billing", "report-a3f2-77": "report-*", "console-consumer-4711": "console-consumer-*",
		"app7": "app*", "7": "*", "": "", strings.Repeat("x", 100): strings.Repeat("x", maxUserBytes) + "*",
	} {
		if got := UserOf(id); got != want {
			t.Errorf("%q: got %q, want %q", id, got, want)
		}
	}
}
