package partitionlog

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/vfs"
)

// handle is an open file. It closes when the cache and all users have released it.
//
// A write may fail on its way to the disk, after it has succeeded. The system reports that to the files that
// are open at the time and to nobody else (vfs.ErrLost), so a file that was closed and opened again syncs as
// if all were well. Therefore data of a segment is synced through the handle that wrote it: from the first
// write until a sync that covers all writes the handle stays open, whatever the cache does, and is returned
// to everybody who opens the segment.
type handle struct {
	file vfs.File
	refs atomic.Int32
	slot slot
	// orphaned says that the file was removed, and that a Repair has created another one.
	orphaned atomic.Bool

	mu           sync.Mutex
	begun, ended uint64 // writes
	unsynced     bool   // the handle keeps a reference to itself until the next fsync
}

// init makes h the handle of a file, with one reference.
func (h *handle) init(file vfs.File) *handle {
	h.file = file
	h.refs.Store(1)
	return h
}

// retain adds a user, unless the file is closed or about to be.
func (h *handle) retain() bool {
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

// release ends one use. The last one closes the file.
func (h *handle) release() {
	switch n := h.refs.Add(-1); {
	case n == 0:
		_ = h.file.Close() // data is synced by its own call; closing can lose nothing
	case n < 0:
		panic("BUG: got a release of a file without a retain, want one release for each")
	}
}

// write runs something that writes to the file of the segment.
func (s *Segment) write(h *handle, do func() error) error {
	if h.orphaned.Load() {
		return errReplaced
	}
	if h.begin() {
		// Another handle with writes is older than this one, or it would have been returned instead; so this
		// one also learns of errors of those writes.
		if before := s.written.Swap(h); before != nil && before != h {
			before.unpin(anyWrites)
		}
	}
	err := do()
	h.end()
	return err
}

// end notes that a write has ended.
func (h *handle) end() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ended++
}

// pinned reports whether the handle has writes that are not synced.
func (h *handle) pinned() bool { return h.slot.costly.Load() }

// retainIfPinned adds a user of a handle with unsynced writes, and reports whether it has done so.
func (h *handle) retainIfPinned() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.unsynced && h.retain()
}

// begin notes that a write begins, and reports whether it is the first since a sync.
func (h *handle) begin() (first bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.begun++
	if h.unsynced {
		return false
	}
	h.unsynced = true
	h.refs.Add(1)
	h.slot.costly.Store(true)
	return true
}

// anyWrites makes unpin release the handle regardless of unsynced writes.
const anyWrites = math.MaxUint64

// covered returns how many writes a sync that begins now makes durable; 0 if one is under way.
func (h *handle) covered() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ended < h.begun {
		return 0
	}
	return h.ended
}

// unpin drops the reference that h keeps to itself for unsynced data, unless more than the given number of
// writes have begun.
func (h *handle) unpin(writes uint64) {
	h.mu.Lock()
	over := h.unsynced && (h.begun == writes || writes == anyWrites)
	if over {
		h.unsynced = false
		h.slot.costly.Store(false)
	}
	h.mu.Unlock()
	if over {
		h.release()
	}
}

// writtenTo returns the handle that has to be synced, with a reference, nil if there is none.
func (s *Segment) writtenTo() *handle {
	if h := s.written.Load(); h != nil && !h.orphaned.Load() && h.retainIfPinned() {
		return h
	}
	return nil
}

// sync makes the data of the log file durable. Flushes and the sorter both call it, and the kernel
// reports lost bytes only once, to the first caller. The second one may call while the first is about to
// report the error, or later, and must not mistake its own result for success.
func (s *Segment) sync(h *handle) error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	written, covered := s.written.Load(), uint64(0)
	if written != nil {
		covered = written.covered()
	}
	if s.syncFailed == nil {
		if err := h.file.Sync(); err != nil {
			s.syncFailed = new(fmt.Errorf("sync %s: %w", s.Name(), err))
		}
	}
	if written != nil {
		written.unpin(covered)
	}
	if s.syncFailed != nil {
		return *s.syncFailed
	}
	return nil
}

// writeBack starts the write-back of a range that is about to be fsynced. An error counts as a failure of
// that fsync, because the kernel might not report it again.
func (s *Segment) writeBack(h *handle, from, to SegmentPosition) {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if err := h.file.WriteBack(from, to-from); err != nil && s.syncFailed == nil {
		s.syncFailed = new(fmt.Errorf("sync %s: %w", s.Name(), err))
	}
}

// drop removes a handle from the cache. A deleted file needs no sync.
func (s *Segment) drop(h *handle) {
	s.handle.CompareAndSwap(h, nil)
	switch {
	case !h.pinned():
	case s.gone.Load():
		h.unpin(anyWrites)
	default:
		if err := s.sync(h); err != nil {
			_ = s.files.fail(err) // the next use of the log returns it
		}
	}
	h.release()
}
