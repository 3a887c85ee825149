package group

import "testing"

func TestNewGroupWaitsForItsPreferredReplicaWhileThatIsReachable(t *testing.T) {
	const preferred = 1
	first, err := bootstrap(1, []uint64{1, 2, 3})
	if err != nil {
		t.Fatal(err)
	}
	up, second := true, campaignOrder(1, []uint64{1, 2, 3}, preferred)[1]
	core, err := NewCore(CoreConfig{
		Group: 1, Replica: second, Incarnation: 1, Log: quietLogger{}, Want: &Want{Preferred: preferred},
		Alive: func(node int32) bool { return up || node != preferred },
	}, bootstrapped(first))
	if err != nil {
		t.Fatal(err)
	}
	campaigns := func() (sent bool) {
		for effects := core.Effects(); effects != nil; effects = core.Effects() {
			sent = sent || len(effects.Send) > 0
			core.Done()
		}
		return sent
	}
	for tick := range electionTicks / 2 {
		if campaigns() {
			t.Fatalf("the replica campaigns after %d ticks", tick)
		}
		core.Tick()
	}
	up = false
	core.NodeChanged(NodeChanged{Node: preferred})
	if !campaigns() {
		t.Error("the replica still waits for a node that is down")
	}
}
