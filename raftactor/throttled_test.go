package raftactor

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestThrottledFetchesHaveALineOfTheirOwn: they may take hours, and a replica that heals must not wait for them.
func TestThrottledFetchesHaveALineOfTheirOwn(t *testing.T) {
	const throttled, another = 5, 6
	h := &host{config: Config{Network: &Network{Limit: func(group wal.GroupID, sends bool) throttle.Limit {
		return func() (int64, bool) { return 1, group == throttled && !sends }
	}}}}
	h.network.fetches, h.network.throttledFetches = catchup.NewAdmissionQueue(1), catchup.NewAdmissionQueue(1)
	var admitted []string
	fetch := func(name string) kit.Address {
		return kit.AddressFor(name, func(any) { admitted = append(admitted, name) })
	}
	first, waits := fetch("throttled"), fetch("throttled, too")
	h.enter(catchup.Enter{Who: first, Group: throttled})
	h.enter(catchup.Enter{Who: waits, Group: throttled})
	h.enter(catchup.Enter{Who: fetch("another"), Group: another})
	if len(admitted) != 2 || admitted[0] != "throttled" || admitted[1] != "another" {
		t.Fatalf("admitted %q", admitted)
	}
	h.leave(catchup.Leave{Who: first})
	if len(admitted) != 3 || admitted[2] != "throttled, too" {
		t.Errorf("admitted %q when the first was over", admitted)
	}
}

func TestRestartedFollowerDoesNotWaitForMoves(t *testing.T) {
	const node, moved, restarted = 3, 5, 6
	h := newHost(Config{Network: &Network{MoveLimit: func(group wal.GroupID, to int32) throttle.MoveLimit {
		return func() (throttle.Move, bool) { return throttle.Move{}, group == moved && to == node }
	}}})
	h.network.fetches, h.network.throttledFetches = catchup.NewAdmissionQueue(1), catchup.NewAdmissionQueue(1)
	admitted := map[wal.GroupID]int{}
	for _, id := range []wal.GroupID{moved, moved, restarted} {
		h.units[id] = &unit{spec: Spec{Replica: node << 32}}
		h.enter(catchup.Enter{Who: kit.AddressFor("fetch", func(any) { admitted[id]++ }), Group: id})
	}
	if admitted[moved] != 1 || admitted[restarted] != 1 {
		t.Errorf("admitted transfers by group: got %v, want one of each", admitted)
	}
}
