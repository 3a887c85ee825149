package replicamanager

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// largeTopic creates topic "a" with partitions that all are on the same brokers.
func largeTopic(partitions int, brokers ...int32) *metadatapb.Command {
	command := topicOf("a", topic(1), brokers...)
	for create := command.GetCreateTopic(); len(create.Partitions) < partitions; {
		create.Partitions = append(create.Partitions, &metadatapb.Assignment{Brokers: brokers})
	}
	return command
}

func TestWorkOfAReassignmentDoesNotGrowWithTheTopic(t *testing.T) {
	allocations := func(partitions int) float64 {
		w := newWorld(t)
		w.begin(true)
		w.change(largeTopic(partitions, 1, 2, 3))
		return testing.AllocsPerRun(5, func() {
			for _, first := range []int32{4, self} {
				w.change(reassign(topic(1), first, 2, 3))
				w.change(w.complete(topic(1)))
				if hosts := w.table.Lookup("a", 0) != nil; hosts != (first == self) || w.table.Lookup("a", 1) == nil {
					t.Fatalf("got the wrong replicas after the move to node %d", first)
				}
			}
		})
	}
	if small, large := allocations(2), allocations(500); large > 2*small {
		t.Errorf("got %v allocations with 500 partitions, and %v with 2", large, small)
	}
}
