package controller_test

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func (w *world) seat(topic string) image.Partition {
	for _, moves := range w.plan(placement.Witness) {
		w.do(controller.MoveWitnesses(moves))
	}
	return w.tail.Topic(topic).Partitions[0]
}

func TestNewTopicsWithTwoReplicasGetWitnesses(t *testing.T) {
	w := newWorld(t, 0, nil)
	for id := range int32(3) {
		w.do(controller.RegisterBroker{ID: id + 1, Features: features.Registered()})
	}
	w.do(sized("one", 3, 1))
	w.do(sized("two", 6, 2))
	w.do(sized("three", 3, 3))
	w.do(onBrokers("told", 3, 1))
	held := map[int32]int{}
	for _, name := range []string{"one", "two", "three", "told"} {
		for _, p := range w.tail.Topic(name).Partitions {
			if has := p.Witness != 0; has != (len(p.Replicas) == 2) {
				t.Errorf("%s-%d has %d replicas and the witness %x", name, p.Index, len(p.Replicas), p.Witness)
			}
			if _, beside := p.ReplicaOn(p.Witness.Broker()); p.Witness != 0 && beside {
				t.Errorf("%s-%d has its witness beside a replica", name, p.Index)
			}
			held[p.Witness.Broker()]++
		}
	}
	if held[1] < 2 || held[2] < 2 || held[3] < 2 {
		t.Errorf("witnesses are not spread: %v", held)
	}
}

func TestTwoBrokersHaveNoWitness(t *testing.T) {
	w := newWorld(t, 2, nil)
	w.do(sized("a", 1, 2))
	if p := w.seat("a"); p.Witness != 0 {
		t.Errorf("got %x", p.Witness)
	}
}

func TestWitnessLeavesABrokerThatLeaves(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(onBrokers("a", 1, 2))
	id, old := w.tail.Topic("a").ID, w.tail.Topic("a").Partitions[0].Witness
	w.do(controller.Drain{Broker: old.Broker()})
	p := w.seat("a")
	if p.Witness.Broker() != 7-old.Broker() || !slices.Equal(p.Dismissed, []image.ReplicaID{old}) {
		t.Fatalf("got the witness %x, dismissed %x", p.Witness, p.Dismissed)
	}
	w.do(controller.AssignWitnesses{ID: id,
		Left: []controller.LeftWitnesses{{Replicas: []image.ReplicaID{old}}}})
	if p := w.tail.Topic("a").Partitions[0]; len(p.Dismissed) > 0 {
		t.Errorf("%x is still there", p.Dismissed)
	}
}

// TestWitnessThatHasFailedIsReplaced: on another broker if there is one, else when it has gone.
func TestWitnessThatHasFailedIsReplaced(t *testing.T) {
	for _, brokers := range []int32{3, 4} {
		w := newWorld(t, brokers, nil)
		for id := int32(1); id <= brokers; id++ {
		}
		w.do(onBrokers("a", 1, 2))
		id, old := w.tail.Topic("a").ID, w.tail.Topic("a").Partitions[0].Witness
		failed := controller.AssignWitnesses{ID: id,
			Left: []controller.LeftWitnesses{{Replicas: []image.ReplicaID{old}, Failed: true}}}
		w.do(failed)
		p := w.seat("a")
		if (p.Witness != 0) != (brokers == 4) || !slices.Equal(p.Dismissed, []image.ReplicaID{old}) {
			t.Fatalf("%d brokers: got the witness %x, dismissed %x", brokers, p.Witness, p.Dismissed)
		}
		w.do(controller.AssignWitnesses{ID: id,
			Left: []controller.LeftWitnesses{{Replicas: []image.ReplicaID{old}}}})
		next := w.seat("a").Witness
		if next == 0 || next == old || p.Witness != 0 && next != p.Witness {
			t.Errorf("%d brokers: got the witness %x after %x", brokers, next, old)
		}
		w.do(failed) // is told late, and once more
		if got := w.tail.Topic("a").Partitions[0].Witness; got != next {
			t.Errorf("%d brokers: %x was replaced, and had not failed", brokers, next)
		}
	}
}

// TestDrainedReplicaGoesBesideTheWitness, though the broker of the witness has less to carry: while a replica is
// copied there, nobody could take the place of one that fails.
func TestDrainedReplicaGoesBesideTheWitness(t *testing.T) {
	w := newWorld(t, 4, nil)
	w.do(onBrokers("two", 1, 2))
	witness := w.tail.Topic("two").Partitions[0].Witness.Broker()
	free := 3 + 4 - witness
	w.do(onBrokers("busy", free))
	w.do(onBrokers("busier", free))
	w.carryOut(controller.Drain{Broker: 2})
	if got := image.BrokersOf(w.tail.Topic("two").Partitions[0].Target()); !slices.Contains(got, free) {
		t.Errorf("got replicas on %d with the witness on %d, want one on %d", got, witness, free)
	}
}
