package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
)

// write runs something that writes to the file of the segment.
func (s *Segment) write(h *filecache.Handle, do func() error) error {
	if h.Orphaned.Load() {
		return errReplaced
	}
	if h.Begin() {
		// Another handle with writes is older than this one, or it would have been returned instead; so this
		// one also learns of errors of those writes.
		if before := s.written.Swap(h); before != nil && before != h {
			before.Unpin(filecache.AnyWrites)
		}
	}
	err := do()
	h.End()
	return err
}

// writtenTo returns the handle that has to be synced, with a reference, nil if there is none.
func (s *Segment) writtenTo() *filecache.Handle {
	if h := s.written.Load(); h != nil && !h.Orphaned.Load() && h.RetainIfPinned() {
		return h
	}
	return nil
}

// sync makes the data of the log file durable. Flushes and the sorter both call it, and the kernel
// reports lost bytes only once, to the first caller. The second one may call while the first is about to
// report the error, or later, and must not mistake its own result for success.
func (s *Segment) sync(h *filecache.Handle) error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	written, covered := s.written.Load(), uint64(0)
	if written != nil {
		covered = written.Covered()
	}
	if s.syncFailed == nil {
		if err := h.File.Sync(); err != nil {
			s.syncFailed = new(fmt.Errorf("sync %s: %w", s.Name(), err))
		}
	}
	if written != nil {
		written.Unpin(covered)
	}
	if s.syncFailed != nil {
		return *s.syncFailed
	}
	return nil
}

// writeBack starts the write-back of a range that is about to be fsynced. An error counts as a failure of
// that fsync, because the kernel might not report it again.
func (s *Segment) writeBack(h *filecache.Handle, from, to SegmentPosition) {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if err := h.File.WriteBack(from, to-from); err != nil && s.syncFailed == nil {
		s.syncFailed = new(fmt.Errorf("sync %s: %w", s.Name(), err))
	}
}

// drop removes a handle from the cache. A deleted file needs no sync.
func (s *Segment) drop(h *filecache.Handle) {
	s.handle.CompareAndSwap(h, nil)
	switch {
	case !h.Pinned():
	case s.gone.Load():
		h.Unpin(filecache.AnyWrites)
	default:
		if err := s.sync(h); err != nil {
			_ = s.files.fail(err) // the next use of the log returns it
		}
	}
	h.Release()
}
