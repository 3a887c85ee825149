package sharedlog

import (
	"slices"
	"sync"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// maxIdleHandles is how many files stay open without a reader.
	maxIdleHandles = 16
	// maxHandles is the Store's part of the descriptors that a node reserves. Beyond it a read opens only one
	// file, as a read of a segment does.
	maxHandles = 96
)

// handles are the open WAL files and indexes. Readers share them.
type handles struct {
	mu     sync.Mutex
	open   map[handleKey]*handle
	idle   []*handle // least recently used first
	closed bool
}

type handleKey struct {
	of    *file
	index bool
}

type handle struct {
	handleKey
	file  vfs.File
	users int
}

// affords reports whether a read that holds a file already may also hold f.
func (c *handles) affords(f *file) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.open) < maxHandles || c.open[handleKey{of: f}] != nil
}

// acquire opens a file or its index for reading. The caller passes the result to release.
func (s *Store) acquire(f *file, index bool) (*handle, error) {
	c, key := &s.handles, handleKey{f, index}
	c.mu.Lock()
	defer c.mu.Unlock()
	if f.gone.Load() {
		return nil, ErrGone
	}
	if h := c.open[key]; h != nil {
		if h.users++; h.users == 1 {
			c.idle = slices.DeleteFunc(c.idle, func(other *handle) bool { return other == h })
		}
		return h, nil
	}
	name := s.logPath(f)
	if index {
		name = s.indexPath(f)
	}
	opened, err := s.fs.Open(name)
	if err != nil {
		return nil, err
	}
	if c.open == nil {
		c.open = map[handleKey]*handle{}
	}
	c.open[key] = &handle{key, opened, 1}
	return c.open[key], nil
}

func (s *Store) release(h *handle) {
	c := &s.handles
	c.mu.Lock()
	var unused *handle
	switch h.users--; {
	case h.users > 0:
	case c.closed || h.of.gone.Load():
		unused = h
	default:
		if c.idle = append(c.idle, h); len(c.idle) > maxIdleHandles {
			unused = c.idle[0]
			c.idle = slices.Delete(c.idle, 0, 1)
		}
	}
	if unused != nil {
		delete(c.open, unused.handleKey)
	}
	c.mu.Unlock()
	if unused != nil {
		_ = unused.file.Close() // outside the lock, since the last close of a deleted file frees its blocks
	}
}

// closeIdle closes the idle files that which selects. The caller holds the lock.
func (c *handles) closeIdle(which func(*handle) bool) {
	c.idle = slices.DeleteFunc(c.idle, func(h *handle) bool {
		if !which(h) {
			return false
		}
		delete(c.open, h.handleKey)
		_ = h.file.Close() // only read from
		return true
	})
}

// closeForGood refuses new readers of a file, and reports whether it has none now.
func (s *Store) closeForGood(f *file) bool {
	c := &s.handles
	c.mu.Lock()
	defer c.mu.Unlock()
	f.gone.Store(true)
	c.closeIdle(func(h *handle) bool { return h.of == f })
	return c.open[handleKey{of: f}] == nil
}

// Close closes all files, each as soon as it has no reader.
func (s *Store) Close() {
	c := &s.handles
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.closeIdle(func(*handle) bool { return true })
}
