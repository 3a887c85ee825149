package wal_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// copying is a disk that takes new space for everything that is written, as zfs does, and gives back the old
// one after that.
type copying struct {
	vfs.FS
	disk *vfs.Mem
}

func newCopying(disk *vfs.Mem) copying {
	return copying{disk: disk, FS: vfs.NewFaulty(disk, func(op vfs.Op) error {
		if op.Kind != vfs.OpWrite {
			return nil
		}
		if space, err := disk.Free("/"); err != nil || space.Free < int64(op.Length) {
			return &vfs.ShortWrite{Bytes: int(space.Free) / 512 * 512, Err: syscall.ENOSPC}
		}
		return nil
	})}
}

type copyingFile struct{ vfs.File }

func (copyingFile) Rewriting() vfs.Rewriting { return vfs.AlwaysCopied }

func (c copying) Create(name string) (vfs.File, error) {
	file, err := c.FS.Create(name)
	return copyingFile{file}, err
}

func (c copying) OpenReadWrite(name string) (vfs.File, error) {
	file, err := c.FS.OpenReadWrite(name)
	return copyingFile{file}, err
}

// TestALogOnAFileSystemThatCopiesOutlivesAFullDisk: it refuses entries, takes what makes space, and starts
// again.
func TestALogOnAFileSystemThatCopiesOutlivesAFullDisk(t *testing.T) {
	for leave := int64(0); leave < 4<<10; leave += 700 {
		t.Run(fmt.Sprint(leave, " bytes left"), func(t *testing.T) {
			disk := vfs.NewMem()
			w := mustOpen(t, newCopying(disk), seededOptions(1))
			last := uint64(0)
			for last < 50 {
				last++
				mustAppend(t, w, entry(last, 1000))
				if err := w.Maintain(); err != nil {
					t.Fatal(err)
				}
			}
			occupy(t, disk, leave)
			for start := range uint64(5) {
				last = fillUp(t, w, last)
				for n := range uint64(100) {
					mustAppend(t, w, wal.Update{Group: 2, Hard: &wal.HardState{Term: start, Commit: n}})
				}
				last = fillUp(t, w, last)
				disk = disk.DurableClone()
				w = mustOpen(t, newCopying(disk), seededOptions(2+start))
				if state, _, err := w.Load(1); err != nil || uint64(len(state.Entries)) != last {
					t.Fatalf("got %d entries, %v; want %d", len(state.Entries), err, last)
				}
			}
			mustAppend(t, w, checkpoint(last))
			disk.SetCapacity(0)
			if err := w.Maintain(); err != nil {
				t.Fatal(err)
			}
			mustAppend(t, w, entry(last+1, 1000))
		})
	}
}

// TestAFrameThatFoundNoSpaceIsNeverMixedWithTheNext: both would have the same number, and sectors of either
// may be on the disk after a crash.
func TestAFrameThatFoundNoSpaceIsNeverMixedWithTheNext(t *testing.T) {
	for short := 0; short < 5000; short += 512 {
		disk, armed := vfs.NewMem(), false
		w := mustOpen(t, vfs.NewFaulty(disk, func(op vfs.Op) error {
			if armed && op.Kind == vfs.OpWrite {
				return &vfs.ShortWrite{Bytes: short, Err: syscall.ENOSPC}
			}
			return nil
		}), seededOptions(1))
		mustAppend(t, w, entry(1, 1000))
		files := logFiles(t, disk)
		armed = true
		if err := w.Append([]wal.Update{entry(2, 4000)}); !errors.Is(err, wal.ErrNoSpace) {
			t.Fatalf("short write of %d: got %v, want ErrNoSpace", short, err)
		}
		armed = false
		mustAppend(t, w, entry(2, 1000))
		if now := logFiles(t, disk); len(now) == len(files) {
			t.Fatalf("short write of %d: the next frame went to the same file: %q", short, now)
		}
		w = mustOpen(t, disk.DurableClone(), seededOptions(2))
		state, _, err := w.Load(1)
		if err != nil || len(state.Entries) != 2 || len(state.Entries[1].Data) != 1000 {
			t.Fatalf("short write of %d: got %d entries, %v; want the 2 that were taken", short, len(state.Entries), err)
		}
	}
}

// TestTheReserveOfThisMachinesFileSystem looks at the directory that CHRONIK_TEST_DISK names, or the one for
// temporary files, with a disk of its own if it is one that copies on write.
func TestTheReserveOfThisMachinesFileSystem(t *testing.T) {
	root := os.Getenv("CHRONIK_TEST_DISK")
	if root == "" {
		root = t.TempDir()
	}
	at := filepath.Join(root, "wal")
	t.Cleanup(func() { _ = os.RemoveAll(at) }) // only what the test has made
	w, err := wal.Open(vfs.OS(), at, wal.Options{FileBytes: 1 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	if w.Rewriting() == vfs.Copied {
		t.Error("files of the log are copied when they are written, want them marked to stay in place")
	}
}
