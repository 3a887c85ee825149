package chroniktest

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The WAL renames its open files, and shrinks them to make room.
func TestARenamedFileShrinksOnAFullDisk(t *testing.T) {
	d := &disk{FS: vfs.NewMem()}
	files := vfs.NewFaulty(d, d.refuseIfFull)
	file, err := files.Create("/1.wal")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := errors.Join(file.Preallocate(8192), files.Rename("/1.wal", "/2.spare")); err != nil {
		t.Fatal(err)
	}
	d.full.Store(true)
	if err := file.Truncate(4096); err != nil {
		t.Errorf("shrink the file: %v", err)
	}
	if err := file.Preallocate(8192); !vfs.IsNoSpace(err) {
		t.Errorf("enlarge the file: got %v, want a full disk", err)
	}
}
