package chaos

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// stopTime bounds the stop of a node whose parts all answer or crash. It is less than any timeout of a stop.
const stopTime = time.Second

// TestCrashDoesNotHoldUpAStop crashes a part of a node that is stopping, anywhere in what it does for the stop: the
// stop goes on, as if that part had answered.
func TestCrashDoesNotHoldUpAStop(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		seed := seedOf(t)
		random := rand.New(rand.NewPCG(seed, 0))
		stops := 200
		if testing.Short() {
			stops = 50
		}
		w := newWorld(t, 1)
		client := w.client()
		if err := createTopic(t.Context(), client, orders, "delete"); err != nil {
			t.Fatal(err)
		}
		client.Close()
		parts := []string{
			"broker/storage/janitor", "broker/raft", "broker/raft/group-*", "broker/raft/group-*/applier",
			"broker/listener-kafka", "broker/partitions", "broker/partitions/**", "broker/metadata", "broker/groups",
			"broker/local", "broker/storage/sorter", "broker/registry*",
		}
		n, done, hit, slowest := w.nodes[0], 0, 0, time.Duration(0)
		// Most faults wait for a message that a stop does not bring, so the test goes on until enough have struck.
		for ; done < stops || hit < stops/10 && done < 10*stops; done++ {
			fault := kit.Fault{
				Path: parts[random.IntN(len(parts))], Nth: 1 + random.IntN(6), Step: 1 + random.IntN(8),
				Point: []kit.Point{kit.Before, kit.Middle, kit.After}[random.IntN(3)],
			}
			if _, err := n.Faults.Add(fault); err != nil {
				t.Fatal(err)
			}
			begun := time.Now()
			n.abandon()
			took := time.Since(begun)
			slowest = max(slowest, took)
			hit += n.Faults.List()[0].Strikes
			if took > stopTime {
				t.Errorf("the node took %v to stop, with %+v", took, fault)
			}
			n.Faults.Clear()
			n.start()
		}
		t.Logf("%d of %d stops had a crash; the slowest took %v", hit, done, slowest)
		if hit < stops/10 {
			t.Errorf("%d of %d stops had a crash, want %d", hit, done, stops/10)
		}
	})
}

// TestLostAnswerDoesNotHoldUpAStop loses each answer that a stop waits for: it goes on when the time for it
// is over, and ends within what the caller allows.
func TestLostAnswerDoesNotHoldUpAStop(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorld(t, 1)
		n := w.nodes[0]
		for _, answer := range []string{
			"raftactor.Resigned", "listener.Drained", "localactor.Drained", "janitor.CheckpointsMade",
		} {
			if _, err := n.Faults.Add(kit.Fault{Path: "broker", Message: answer, Do: kit.Drop}); err != nil {
				t.Fatal(err)
			}
			if err := n.end(2 * time.Second); err != nil {
				t.Errorf("stop without %s: %v", answer, err)
			}
			if n.Faults.List()[0].Strikes != 1 {
				t.Errorf("%s was not lost", answer)
			}
			n.Faults.Clear()
			n.start()
		}
	})
}
