package vfs

import (
	"sync"
	"sync/atomic"
)

const (
	// largeBytes is the size from which a removal is worth a goroutine. Linux takes about a millisecond to free
	// 4 MiB of cached pages, and a quarter of a second for a segment of 1 GiB.
	largeBytes = 16 << 20
	// maxFreeing bounds the descriptors and threads of files that are being freed. Further callers wait for
	// their own file.
	maxFreeing = 8
)

// Remover deletes files without making the caller wait for the kernel to free their blocks. The kernel frees
// a file in the call that drops the last reference to it, so Remover keeps a large file open while it unlinks
// the name, and closes it on another goroutine. If the process ends first, the kernel closes the file; after
// a power loss it is freed when the disk is mounted. The zero value is ready for use.
//
// On ext4 mounted with discard, freeing a segment can still stall all fsyncs of the disk for about 40 ms.
// Truncating the file in steps does not help, because a small discard often takes as long.
type Remover struct {
	freeing atomic.Int32
	busy    sync.RWMutex // read-locked once for each file that is being freed
	before  func()       // for tests: what happens before a file is freed
}

// Remove deletes the named file like [FS.Remove]. On the real file system, the disk space may become free
// shortly after Remove returns.
func (r *Remover) Remove(fsys FS, name string) error {
	if !takesLong(fsys, name) || !r.enter() {
		return fsys.Remove(name)
	}
	last, err := fsys.Open(name)
	if err != nil { // as when descriptors have run out
		r.leave()
		return fsys.Remove(name)
	}
	err = fsys.Remove(name)
	go r.free(last)
	return err
}

// Wait blocks until the disk space of all removed files has been freed.
func (r *Remover) Wait() {
	r.busy.Lock()
	defer r.busy.Unlock()
}

func takesLong(fsys FS, name string) bool {
	below := fsys
	for {
		w, wraps := below.(interface{ Unwrap() FS })
		if !wraps {
			break
		}
		below = w.Unwrap()
	}
	if _, isReal := below.(osFS); !isReal {
		return false
	}
	info, err := fsys.Stat(name)
	return err == nil && info.Size >= largeBytes
}

// enter takes a place among the files that are being freed, unless there is none or somebody waits for them.
func (r *Remover) enter() bool {
	if r.freeing.Add(1) <= maxFreeing && r.busy.TryRLock() {
		return true
	}
	r.freeing.Add(-1)
	return false
}

func (r *Remover) leave() {
	r.freeing.Add(-1)
	r.busy.RUnlock()
}

func (r *Remover) free(last File) {
	defer r.leave()
	if r.before != nil {
		r.before()
	}
	_ = last.Close() // nothing was written through it
}
