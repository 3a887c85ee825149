package partitionlog

import (
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestACheckpointIsMadeUpForWhenThereIsSpaceAgain has the disk full at each place in turn where a checkpoint
// writes something. Nobody appends in between.
func TestACheckpointIsMadeUpForWhenThereIsSpaceAgain(t *testing.T) {
	for place := 0; ; place++ {
		mem, left := newMem(t), -1 // writes until the disk is full; negative: it has space
		l := openLog(t, vfs.NewFaulty(mem, func(op vfs.Op) error {
			if left < 0 || op.Kind != vfs.OpCreate && op.Kind != vfs.OpWrite {
				return nil
			}
			if left > 0 {
				left--
				return nil
			}
			if op.Kind == vfs.OpCreate {
				return syscall.ENOSPC
			}
			return &vfs.ShortWrite{Bytes: op.Length / 2, Err: syscall.ENOSPC}
		}), smallConfig(), nil, Boot)
		for i := range int32(20) {
			must(t, l.Append([]batch.Batch{sent(l.View().End(), 1, 0, i, 1)}))
		}
		left = place
		flush, err := l.Capture()
		must(t, err)
		state, err := flush()
		if err == nil {
			err = l.Checkpointed(state)
		}
		if err == nil {
			if place < 8 {
				t.Errorf("got %d writes, want those of two indexes, manifest, producers and epochs", place)
			}
			return
		}
		if !vfs.IsNoSpace(err) {
			t.Fatalf("place %d: got %v, want a full disk", place, err)
		}
		left = -1
		state = checkpoint(t, l)
		same(t, openLog(t, mem.DurableClone(), smallConfig(), state, Boot), l)
	}
}

// TestASyncThatFindsTheDiskFullIsNotTriedAgain: the kernel has dropped what it could not write.
func TestASyncThatFindsTheDiskFullIsNotTriedAgain(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpSync, vfs.OpSyncDir} {
		full := false
		l := openLog(t, vfs.NewFaulty(newMem(t), func(op vfs.Op) error {
			if full && op.Kind == kind {
				return syscall.ENOSPC
			}
			return nil
		}), smallConfig(), nil, Boot)
		appendTo(t, l, 1)
		flush, err := l.Capture()
		must(t, err)
		full = true
		if _, err := flush(); !vfs.IsNoSpace(err) {
			t.Fatalf("%s: got %v, want a full disk", kind, err)
		}
		full = false
		if _, err := l.Capture(); !vfs.IsNoSpace(err) {
			t.Errorf("%s: got %v from the next one, want the same failure", kind, err)
		}
	}
}
