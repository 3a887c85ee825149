package vfs

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
)

// removed makes a file of a size and removes it.
func removed(t *testing.T, r *Remover, size int64) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "segment")
	if err := os.WriteFile(name, nil, fileMode); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(name, size); err != nil {
		t.Fatal(err)
	}
	if err := r.Remove(OS(), name); err != nil {
		t.Fatal(err)
	}
	if err := r.Remove(OS(), name); !IsNotExist(err) {
		t.Fatalf("a second removal says %v", err)
	}
}

func TestLargeFilesAreFreedLaterUpToABound(t *testing.T) {
	var r Remover
	for _, c := range []struct {
		size         int64
		files, later int32
	}{{largeBytes - 1, 2, 0}, {largeBytes, maxFreeing + 3, maxFreeing}, {largeBytes, 1, 1}} {
		var later atomic.Int32
		slowly := make(chan struct{})
		r.before = func() {
			<-slowly
			later.Add(1)
		}
		for range c.files {
			removed(t, &r, c.size)
		}
		close(slowly)
		if r.Wait(); later.Load() != c.later {
			t.Errorf("of %d files of %d bytes %d were freed later, not %d", c.files, c.size, later.Load(), c.later)
		}
	}
}
