//test:race TestConcurrent

package wal_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestConcurrentSyncMakesItsFramesDurable has several syncs run on goroutines of their own while the log
// takes more and starts new files, and looks at each end what a power failure would leave at that moment.
func TestConcurrentSyncMakesItsFramesDurable(t *testing.T) {
	disk, options := vfs.NewMem(), seededOptions(1)
	options.Syncs = 3
	w := mustOpen(t, disk, options)
	ended, begun := make(chan *wal.PipelinedSync, options.Syncs), 0
	last := map[uint64]uint64{} // entry by frame
	end := func(s *wal.PipelinedSync) {
		begun--
		if err := w.EndSync(s); err != nil {
			t.Fatal(err)
		}
		left := mustOpen(t, disk.DurableClone(), seededOptions(2))
		state, _, err := left.Load(1)
		if want := last[w.Durable()]; err != nil || uint64(len(state.Entries)) < want {
			t.Fatalf("entry %d was durable, and a power failure leaves %d, %v", want, len(state.Entries), err)
		}
		_ = left.Close()
	}
	for index := uint64(1); index <= 300; index++ {
		if err := w.Append([]wal.Update{entry(index, 300)}); err != nil {
			t.Fatal(err)
		}
		last[w.Frame()] = index
		s := w.BeginSync()
		if s == nil {
			end(<-ended)
			continue
		}
		begun++
		go func() {
			s.Run()
			ended <- s
		}()
	}
	for begun > 0 {
		end(<-ended)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestEachSyncHearsOfALostFrame: the system tells each open file once that something has not reached the disk.
// If the sync that ends first was the only one to hear it, the other one would call the frame durable.
func TestEachSyncHearsOfALostFrame(t *testing.T) {
	for _, order := range [][2]int{{0, 1}, {1, 0}} {
		lose := false
		fsys := vfs.NewFaulty(vfs.NewMem(), func(op vfs.Op) error {
			if lose && op.Kind == vfs.OpWrite {
				lose = false
				return vfs.ErrLost
			}
			return nil
		})
		options := seededOptions(1)
		options.Syncs = 2
		w := mustOpen(t, fsys, options)
		durable := w.Durable()
		var syncs [2]*wal.PipelinedSync
		lose = true
		for i := range syncs {
			if err := w.Append([]wal.Update{entry(uint64(i)+1, 100)}); err != nil {
				t.Fatal(err)
			}
			syncs[i] = w.BeginSync()
		}
		for _, i := range order {
			syncs[i].Run()
		}
		for _, i := range []int{order[1], order[0]} {
			if err := w.EndSync(syncs[i]); !errors.Is(err, syscall.EIO) {
				t.Errorf("order %v: sync %d got %v, want that a frame was lost", order, i, err)
			}
		}
		if now := w.Durable(); now != durable {
			t.Errorf("order %v: frame %d counts as durable, want none after %d", order, now, durable)
		}
		if w.BeginSync() != nil {
			t.Error("a failed log begins another sync")
		}
	}
}
