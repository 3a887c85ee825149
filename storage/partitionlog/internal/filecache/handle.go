package filecache

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Handle is an open file. It closes when the cache and all users have released it.
//
// A write may fail on its way to the disk, after it has succeeded. The system reports that to the files that
// are open at the time and to nobody else (vfs.ErrLost), so a file that was closed and opened again syncs as
// if all were well. Therefore data of a segment is synced through the handle that wrote it: from the first
// write until a sync that covers all writes the handle stays open, whatever the cache does, and is returned
// to everybody who opens the segment.
type Handle struct {
	File vfs.File
	refs atomic.Int32
	Slot Slot
	// Orphaned says that the file was removed, and that a Repair has created another one.
	Orphaned atomic.Bool

	mu           sync.Mutex
	begun, ended uint64 // writes
	unsynced     bool   // the handle keeps a reference to itself until the next fsync
}

// Init makes h the handle of a file, with one reference.
func (h *Handle) Init(file vfs.File) *Handle {
	h.File = file
	h.refs.Store(1)
	return h
}

// Retain adds a user, unless the file is closed or about to be.
func (h *Handle) Retain() bool {
	for {
		n := h.refs.Load()
		if n <= 0 {
			return false
		}
		if h.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
}

// Release ends one use. The last one closes the file.
func (h *Handle) Release() {
	switch n := h.refs.Add(-1); {
	case n == 0:
		_ = h.File.Close() // data is synced by its own call; closing can lose nothing
	case n < 0:
		panic("BUG: got a release of a file without a retain, want one release for each")
	}
}

// End notes that a write has ended.
func (h *Handle) End() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ended++
}

// Pinned reports whether the handle has writes that are not synced.
func (h *Handle) Pinned() bool { return h.Slot.costly.Load() }

// RetainIfPinned adds a user of a handle with unsynced writes, and reports whether it has done so.
func (h *Handle) RetainIfPinned() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.unsynced && h.Retain()
}

// Begin notes that a write begins, and reports whether it is the first since a sync.
func (h *Handle) Begin() (first bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.begun++
	if h.unsynced {
		return false
	}
	h.unsynced = true
	h.refs.Add(1)
	h.Slot.costly.Store(true)
	return true
}

// Covered returns how many writes a sync that begins now makes durable; 0 if one is under way.
func (h *Handle) Covered() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ended < h.begun {
		return 0
	}
	return h.ended
}

// Unpin drops the reference that h keeps to itself for unsynced data, unless more than the given number of
// writes have begun.
func (h *Handle) Unpin(writes uint64) {
	h.mu.Lock()
	over := h.unsynced && (h.begun == writes || writes == AnyWrites)
	if over {
		h.unsynced = false
		h.Slot.costly.Store(false)
	}
	h.mu.Unlock()
	if over {
		h.Release()
	}
}

// AnyWrites makes unpin release the handle regardless of unsynced writes.
const AnyWrites = math.MaxUint64
