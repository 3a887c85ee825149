package partition

import (
	"path"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// TestPredecessorIsLookedForAgainAfterDescriptorsWereShort: left in place, its files pass for a log that the
// write-ahead log has lost, and the node stops.
func TestPredecessorIsLookedForAgainAfterDescriptorsWereShort(t *testing.T) {
	b := newBench(t)
	b.apply(b.propose(Append{Batch: records(3, nil), AppendTime: -1}).Data)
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

	short := true
	b.options.FS = vfs.NewFaulty(b.options.FS, func(op vfs.Op) error {
		if short && path.Base(op.Name) == "partition.metadata" {
			short = false
			return syscall.EMFILE
		}
		return nil
	})
	if _, err := OpenMachine(b.replica, b.options, nil, false); !vfs.IsNoSpace(err) {
		t.Fatalf("got %v, want too many open files", err)
	}
	b.open(nil, false)
	if end := b.replica.View().End(); end != 0 {
		t.Errorf("got end %d, want an empty log to copy into", end)
	}
}
