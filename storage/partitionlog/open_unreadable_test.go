package partitionlog

import (
	"errors"
	"fmt"
	"path"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestProgressThatCannotBeReadIsNotTakenForDamaged: it may tell of a swap of segments that is half done.
func TestProgressThatCannotBeReadIsNotTakenForDamaged(t *testing.T) {
	fs := newMem(t)
	l := openLog(t, fs, compactConfig(), nil, Boot)
	for i := range 60 {
		keyed(t, l, batch.Options{}, fmt.Sprint("k", i%3), fmt.Sprint("value ", i))
	}
	age(t, l)
	flush, err := l.Capture()
	must(t, err)
	state, err := flush()
	must(t, err)

	disk := fs.DurableClone()
	failing := vfs.NewFaulty(disk, func(op vfs.Op) error {
		if path.Base(op.Name) == format.NameProgress {
			return vfs.ErrInjected
		}
		return nil
	})
	if _, err := Open(failing, testDir, compactConfig(), state, Boot); !errors.Is(err, vfs.ErrInjected) {
		t.Fatalf("got %v, want the error of the disk", err)
	}
	wantContents(t, openLog(t, disk, compactConfig(), state, Boot).View(), contents(t, l.View())...)
}

// TestManifestIsWaitedForWhileDescriptorsAreShort: without it a start does not see that a segment is gone.
func TestManifestIsWaitedForWhileDescriptorsAreShort(t *testing.T) {
	l := leaderLog(t)
	state := checkpoint(t, l)
	failing := vfs.NewFaulty(l.files.fs.(*vfs.Mem).DurableClone(), func(op vfs.Op) error {
		if path.Base(op.Name) == format.NameManifest {
			return syscall.EMFILE
		}
		return nil
	})
	if _, err := Open(failing, testDir, smallConfig(), state, Boot); !vfs.IsNoSpace(err) {
		t.Fatalf("got %v, want too many open files", err)
	}
}

func TestProgressThatIsTooLargeIsDamaged(t *testing.T) {
	l := leaderLog(t)
	state := checkpoint(t, l)
	disk := l.files.fs.(*vfs.Mem).DurableClone()
	must(t, vfs.WriteFileSync(disk, l.files.path(format.NameProgress), make([]byte, format.MaxProgressBytes+1)))
	same(t, openLog(t, disk, smallConfig(), state, Boot), l)
}
