package metadata

import (
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
)

// TestBrokersThatAreAwayAreWaitedForAWhile counts only the time in which somebody goes on asking.
func TestBrokersThatAreAwayAreWaitedForAWhile(t *testing.T) {
	var e draining
	begin := time.Unix(1000, 0)
	brokers := []*image.Broker{{ID: 1}, {ID: 2}, {ID: 3}}
	for _, one := range []struct {
		at   time.Duration
		off  []int32
		want []int32
	}{
		{0, []int32{2, 3}, nil},
		{4 * time.Second, []int32{2}, nil},
		{8 * time.Second, []int32{2, 3}, nil},
		{20 * time.Second, []int32{2, 3}, nil}, // nobody has asked for too long
		{24 * time.Second, []int32{2, 3}, nil}, {28 * time.Second, []int32{3}, nil}, {32 * time.Second, []int32{2, 3}, nil},
		{36 * time.Second, []int32{2, 3}, nil}, {40 * time.Second, []int32{2, 3}, nil},
		{45 * time.Second, []int32{2, 3}, nil}, {49 * time.Second, []int32{2, 3}, nil},
		{50 * time.Second, []int32{2, 3}, []int32{3}},
	} {
		got := e.away(begin.Add(one.at), brokers, func(id int32) bool { return !slices.Contains(one.off, id) })
		if !slices.Equal(got, one.want) {
			t.Errorf("after %v: got %v, want %v", one.at, got, one.want)
		}
	}
}

// TestBrokerThatIsEmptiedGetsNoWitness for as long as somebody asks for that, though it is the only one there is.
func TestBrokerThatIsEmptiedGetsNoWitness(t *testing.T) {
	inCluster(t, seedOf(t), []int32{1, 2, 3}, func(w *cluster) {
		w.formThree()
		do := func(request any) image.Event {
			t.Helper()
			event, err := w.nodes[1].do(request)
			if err != nil {
				t.Fatalf("%T: %v", request, err)
			}
			return event
		}
		for id := int32(1); id <= 3; id++ {
			broker := w.nodes[1].current.Image().Broker(id)
			do(controller.RegisterBroker{
				ID: id, Directory: broker.Directory, Rack: broker.Rack, Endpoints: broker.Endpoints,
				Features: features.Registered(),
			})
		}
		two := []controller.Assignment{{Partition: 0, Brokers: []int32{1, 2}}}
		do(controller.CreateTopic{Name: "a", Partitions: -1, ReplicationFactor: -1, Assignments: two})
		topic := func() *image.Topic { return w.nodes[1].current.Image().Topic("a") }
		before := topic().Partitions[0].Witness
		if before.Broker() != 3 {
			t.Fatalf("got the witness %x, want one on broker 3", before)
		}
		do(controller.Drain{Broker: 3})
		do(controller.AssignWitnesses{ID: topic().ID, Avoid: 3})
		seat := controller.AssignWitnesses{ID: topic().ID, Avoid: controller.NoBroker,
			Left: []controller.LeftWitnesses{{Replicas: []image.ReplicaID{before}}}}
		do(seat) // as the leader of the partition does, which knows nothing of a removal
		if p := topic().Partitions[0]; p.Witness != 0 || len(p.Dismissed) > 0 {
			t.Errorf("got the witness %x, dismissed %x, want none", p.Witness, p.Dismissed)
		}
		w.advance(drainExpiry + time.Second)
		do(seat)
		if p := topic().Partitions[0]; p.Witness.Broker() != 3 {
			t.Errorf("got the witness %x after nobody removes broker 3 any more", p.Witness)
		}
		three := []controller.Assignment{{Partition: 0, Brokers: []int32{1, 2, 3}}}
		do(controller.CreateTopic{Name: "b", Partitions: -1, ReplicationFactor: -1, Assignments: three})
		if _, err := w.nodes[1].do(controller.Drain{Broker: 3}); err == nil {
			t.Error("topic b loses a copy, and nobody has allowed that")
		}
		do(seat)
		if p := topic().Partitions[0]; p.Witness.Broker() != 3 {
			t.Errorf("got the witness %x, want it where it was: broker 3 stays", p.Witness)
		}
	})
}
