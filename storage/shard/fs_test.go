package shard

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

// hanging returns a disk with the file /f. Its operations of one kind wait until answer is called.
func hanging(t *testing.T, kind vfs.OpKind) (mem *vfs.Mem, disk vfs.FS, answer func()) {
	mem, answers := vfs.NewMem(), make(chan struct{})
	if err := vfs.WriteFileSync(mem, "/f", []byte("old")); err != nil {
		t.Fatal(err)
	}
	return mem, vfs.NewFaulty(mem, func(op vfs.Op) error {
		if op.Kind == kind {
			<-answers
		}
		return nil
	}), func() { close(answers); synctest.Wait() }
}

func TestACallerThatHasLeftOwnsItsBufferAgain(t *testing.T) {
	for _, kind := range []vfs.OpKind{vfs.OpRead, vfs.OpWrite} {
		synctest.Test(t, func(t *testing.T) {
			mem, disk, answer := hanging(t, kind)
			c, buffer := new(Condition), []byte("new")
			f, _ := c.FS(disk, Replicas).OpenReadWrite("/f")
			call, want := f.ReadAt, "old"
			if kind == vfs.OpWrite {
				call, want = f.WriteAt, "new"
			}
			time.AfterFunc(time.Second, func() { c.SetStalled(true) })
			if _, err := call(buffer, 0); !errors.Is(err, ErrStalled) || vfs.IsNoSpace(err) != (kind == vfs.OpRead) {
				t.Errorf("%s: got %v, want a stall that counts as a shortage only for a read", kind, err)
			}
			if oldest, _ := c.Waits(); oldest != time.Second {
				t.Errorf("%s: the call has run for %v, want it to count until it ends", kind, oldest)
			}
			copy(buffer, "own")
			answer()
			if stored, _ := vfs.ReadFile(mem, "/f", 3); string(stored) != want || string(buffer) != "own" {
				t.Errorf("%s: got %q in the file and %q in the buffer", kind, stored, buffer)
			}
		})
	}
}

func TestTheWALOutlastsAStallAndKeepsTheLockAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem, disk, answer := hanging(t, vfs.OpSync)
		c, begun := new(Condition), time.Now()
		lock, _ := c.FS(disk, Storage).Lock("/lock")
		f, _ := c.FS(disk, WAL).OpenReadWrite("/f")
		c.SetStalled(true)
		time.AfterFunc(time.Minute, func() { c.SetLimit(time.Second) })
		if err := f.Sync(); err == nil || c.Failure() == nil || time.Since(begun) != time.Minute+time.Second {
			t.Errorf("got %v after %v, want a failure at the limit", err, time.Since(begun))
		}
		if err := lock.Close(); err != nil {
			t.Error(err)
		}
		if _, err := mem.Lock("/lock"); !errors.Is(err, vfs.ErrLocked) {
			t.Errorf("got %v, want the lock to be held while the fsync runs", err)
		}
		answer()
		if _, err := mem.Lock("/lock"); err != nil {
			t.Errorf("got %v, want the lock to be free", err)
		}
	})
}

func TestAStallOutlastsAWriteWhoseCallerHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, disk, answer := hanging(t, vfs.OpWrite)
		c := new(Condition)
		f, _ := c.FS(disk, Replicas).OpenReadWrite("/f")
		time.AfterFunc(time.Second, func() { c.SetStalled(true) })
		if _, err := f.WriteAt([]byte("new"), 0); !errors.Is(err, ErrStalled) {
			t.Errorf("got %v, want a stall", err)
		}
		if c.SetStalled(false); c.Offline() == nil {
			t.Error("the disk is in use again while the write can still arrive")
		}
		if answer(); c.Offline() != nil {
			t.Errorf("got %v after the write, want the disk to work", c.Offline())
		}
	})
}

func TestNoFileIsCreatedInAMountPoint(t *testing.T) {
	mem, c := vfs.NewMem(), &Condition{disk: "/disk2"}
	c.identified.Store(true)
	if err := mem.MkdirAll("/disk2"); err != nil {
		t.Fatal(err)
	}
	err := vfs.WriteFileSync(c.FS(mem, Storage), "/disk2/meta.properties", nil)
	if names, _ := mem.List("/disk2"); err == nil || len(names) > 0 || c.Failure() == nil {
		t.Errorf("got %v and the files %q, want the disk to fail", err, names)
	}
}
