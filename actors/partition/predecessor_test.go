package partition

import (
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// afterPredecessor returns a replica that joins its group and finds the log of an earlier one in its place.
func afterPredecessor(t *testing.T) *bench {
	b := newBench(t)
	b.apply(b.propose(Append{Batch: records(3, nil)}).Data)
	flush, err := b.machine.Capture()
	if err != nil {
		t.Fatal(err)
	}
	state, err := flush()
	if err != nil {
		t.Fatal(err)
	}
	b.machine.Checkpointed(state)
	b.machine.Close()
	b.replica = again(b.replica)
	b.replica.Voters = nil
	return b
}

// TestPredecessorGoesWhicheverStepFindsNoRoom: left in place, its files pass for a log that the write-ahead
// log has lost, and the node stops. It is of the same topic, or of one that the node does not know.
func TestPredecessorGoesWhicheverStepFindsNoRoom(t *testing.T) {
	for other := range byte(2) {
		for failing, steps := 1, 1; failing <= steps; failing++ {
			b := afterPredecessor(t)
			b.replica.TopicID[0] += other
			steps = 0
			b.options.FS = vfs.NewFaulty(b.options.FS, func(vfs.Op) error {
				if steps++; steps == failing {
					return syscall.ENOSPC
				}
				return nil
			})
			machine, err := OpenMachine(b.replica, b.options, nil, false)
			if vfs.IsNoSpace(err) {
				machine, err = OpenMachine(b.replica, b.options, nil, false)
			}
			if err != nil {
				t.Fatalf("topic %d, no room at step %d: %v", other, failing, err)
			}
			if end := b.replica.View().End(); end != 0 {
				t.Errorf("topic %d, no room at step %d: got end %d, want an empty log", other, failing, end)
			}
			machine.Close()
		}
	}
}
