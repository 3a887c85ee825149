package report

import (
	"encoding/json"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/raftactor/link"
)

func TestOneNodeHasTheTurnAlthoughNoticesAreLostOrLateAndClocksDiffer(t *testing.T) {
	asked, releases := admin.StopQuery{Wait: time.Hour}, 0
	for seed := range uint64(100) {
		var turns [3]stopTurn
		var sent [3][]*stopNotice
		known := [3]map[int32]stopPeer{{1: {}, 2: {}}, {0: {}, 2: {}}, {0: {}, 1: {}}}
		random := rand.New(rand.NewPCG(seed, 0))
		for range 1000 {
			id := random.Int32N(3)
			turn, other := &turns[id], (id+1+random.Int32N(2))%3
			switch step := random.IntN(40); {
			case step == 0:
				turn.withdraw(admin.StopQuery{})
			case step == 1:
				turn.advance(40)
			case step < 10:
				own := turn.claim(time.UnixMilli(random.Int64N(3)), asked)
				if len(own.rivals(id, known[id])) == 0 && turn.hold(own.Ticket, asked) {
					releases++
				}
			default:
				sent[other] = append(sent[other], turns[other].advance(0))
				reported := sent[other][max(0, len(sent[other])-1-random.IntN(4))]
				turn.hear(other, reported)
				known[id][other] = stopPeer{reported: reported}
			}
			if turn.own.Held && (turns[(id+1)%3].own.Held || turns[(id+2)%3].own.Held) {
				t.Fatalf("seed %d: two nodes have the turn", seed)
			}
		}
	}
	if releases < 100 {
		t.Errorf("only %d nodes were released", releases)
	}
}

func TestANodeThatStoppedFirstAgreesToTheEndOfTheClusterForAWhile(t *testing.T) {
	asked := admin.StopQuery{Wait: time.Hour, Delay: time.Second}
	peers := map[int32]stopPeer{1: {}, 2: {reported: &stopNotice{stopClaim: stopClaim{Together: true}}}}
	var turn stopTurn
	turn.withdraw(asked)
	turn.hear(1, &stopNotice{stopClaim: stopClaim{Ticket: 1, Held: true, Together: true}})
	for passed := time.Duration(0); passed <= lateTime; passed += roundEvery {
		if got := turn.endsClusterLate(peers, asked); got != (passed < lateTime) {
			t.Fatalf("after %v, the cluster ends: %v", passed, got)
		}
		turn.withdraw(asked)
		turn.advance(1)
	}
}

func TestANodeThatIsStartingAgainDoesNotAgreeToTheEndOfTheCluster(t *testing.T) {
	asked := admin.StopQuery{Wait: time.Hour, Delay: time.Second}
	peers := map[int32]stopPeer{1: {}, 2: {reported: &stopNotice{stopClaim: stopClaim{Together: true}}}}
	e := exchange{received: map[int32]notice{}, silence: map[int32]int{}}
	e.turn.withdraw(asked)
	for _, step := range []struct {
		sent notice
		ends bool
	}{
		{notice{Instance: 7, Stop: &stopNotice{stopClaim: stopClaim{Ticket: 1, Held: true, Together: true}}}, true},
		{notice{Instance: 7, Stop: &stopNotice{NotServing: true}}, true}, // The controlled shutdown takes long.
		{notice{Instance: 8, Stop: &stopNotice{NotServing: true}}, false},
	} {
		body, err := json.Marshal(step.sent)
		if err != nil {
			t.Fatal(err)
		}
		e.receive(link.Noticed{From: 1, Body: body})
		if got := e.turn.endsClusterLate(peers, asked); got != step.ends {
			t.Fatalf("after the notice %s, the cluster ends: %v", body, got)
		}
	}
}
