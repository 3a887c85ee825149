package report

import (
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/link"
)

func TestFindingsExpireAndBelongToOneProcess(t *testing.T) {
	e, peer := exchange{received: map[int32]notice{}}, link.Contact{Node: 2, Instance: 7}
	expect := func(rounds, offline int, missing bool) {
		t.Helper()
		e.age([]link.Contact{peer}, rounds)
		if got := e.findingsOf(peer); got.Node != 2 || got.Offline != offline || got.Missing != missing {
			t.Errorf("got %+v", got)
		}
	}
	expect(staleRounds-1, 0, false)
	expect(1, 0, true)
	e.receive(link.Noticed{From: 2, Body: []byte(`{"instance":7,"offline":3,"newer":1}`)})
	expect(staleRounds-1, 3, false)
	e.receive(link.Noticed{From: 2, Body: []byte(`{`)})
	expect(1, 0, true)
	e.age(nil, 0)
	peer.Instance++
	expect(1, 0, false)
}

func TestAShortStartIsNotShared(t *testing.T) {
	var e exchange
	for round := 1; round <= settleRounds; round++ {
		got := e.settle(admin.Findings{NotServing: "starting", Offline: 1}, 1)
		if got.Offline != 1 || (got.NotServing != "") != (round == settleRounds) {
			t.Errorf("round %d: got %+v", round, got)
		}
	}
}
