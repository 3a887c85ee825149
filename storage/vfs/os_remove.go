package vfs

import (
	"os"
	"sync/atomic"
)

// RemoveLarge is FS.Remove for a file that may be large, by somebody for whom others wait. The name is gone
// when it returns, but on the real file system the room may come back a moment later.
func RemoveLarge(fsys FS, name string) error {
	if _, isReal := fsys.(osFS); isReal {
		return sharedRemover.remove(name)
	}
	return fsys.Remove(name)
}

const (
	// largeBytes is the size from which a removal is worth a goroutine. Linux takes about a millisecond to free
	// 4 MiB of cached pages, and a quarter of a second for a segment of 1 GiB.
	largeBytes = 16 << 20
	// mostFreeing bounds the descriptors and threads of files that are being freed. Further callers wait for
	// their own file.
	mostFreeing = 8
)

// remover removes files without waiting until they are freed. The kernel does that work for whoever gives up
// the last reference, so it keeps the file open while the name goes, and closes it on another goroutine. If the
// process ends first, the kernel closes it; after a power loss the file system frees it when it is mounted.
type remover struct {
	free    func(*os.File) error
	freeing atomic.Int32
}

var sharedRemover = remover{free: (*os.File).Close}

func (r *remover) remove(name string) error {
	if info, err := os.Stat(name); err != nil || info.Size() < largeBytes {
		return os.Remove(name)
	}
	if r.freeing.Add(1) > mostFreeing {
		r.freeing.Add(-1)
		return os.Remove(name)
	}
	last, err := os.Open(name)
	if err != nil { // as when descriptors have run out
		r.freeing.Add(-1)
		return os.Remove(name)
	}
	err = os.Remove(name)
	go func() {
		defer r.freeing.Add(-1)
		_ = r.free(last) // nothing was written through it
	}()
	return err
}
