package sharedlog

import (
	"slices"
	"sync"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	// maxIdleHandles is how many files stay open without a reader, as far as maxHandles allows. The sorter
	// reads the files of a pass and their indexes once for each partition.
	maxIdleHandles = 72
	// maxHandles is the Store's part of the descriptors that a node reserves. Beyond it a read opens only one
	// file, as a read of a segment does.
	maxHandles = 96
)

// handles are the open WAL files and indexes. Readers share them. No file is opened or closed under
// the lock, since both may wait for the disk.
type handles struct {
	dir    directory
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
	return len(c.open)-len(c.idle) < maxHandles || c.open[handleKey{of: f}] != nil
}

// acquire opens a file or its index for reading. The caller passes the result to release.
func (c *handles) acquire(f *file, index bool) (*handle, error) {
	key := handleKey{f, index}
	if h, err := c.use(key, nil); h != nil || err != nil {
		return h, err
	}
	if index {
		return c.acquireNamed(key, c.dir.indexPath(f))
	}
	return c.acquireNamed(key, c.dir.logPath(f))
}

// acquireNamed is acquire for any file of the Store.
func (c *handles) acquireNamed(key handleKey, name string) (*handle, error) {
	if h, err := c.use(key, nil); h != nil || err != nil {
		return h, err
	}
	opened, err := c.dir.fs.Open(name)
	if err != nil {
		if key.of.gone.Load() { // It was dropped after the first look.
			err = ErrGone
		}
		return nil, err
	}
	h, err := c.use(key, opened)
	if h == nil || h.file != opened {
		_ = opened.Close() // It was dropped, or another reader has opened it meanwhile.
	}
	return h, err
}

// use adds a user to an open file. If there is none, it takes up opened, unless that is nil.
func (c *handles) use(key handleKey, opened vfs.File) (*handle, error) {
	c.mu.Lock()
	defer c.unlock()
	if key.of.gone.Load() {
		return nil, ErrGone
	}
	h := c.open[key]
	switch {
	case h != nil:
		if h.users++; h.users == 1 {
			c.idle = slices.DeleteFunc(c.idle, func(other *handle) bool { return other == h })
		}
	case opened != nil:
		if h = (&handle{key, opened, 1}); c.open == nil {
			c.open = map[handleKey]*handle{}
		}
		c.open[key] = h
	}
	return h, nil
}

func (c *handles) release(h *handle) {
	c.mu.Lock()
	switch h.users--; {
	case h.users > 0:
		c.unlock()
	case c.closed || h.of.gone.Load():
		c.unlock(h)
	default:
		c.idle = append(c.idle, h)
		c.unlock()
	}
}

// unlock releases the lock, and closes the unused files and the idle ones beyond the limits.
func (c *handles) unlock(unused ...*handle) {
	excess := min(len(c.idle), max(0, len(c.idle)-maxIdleHandles, len(c.open)-len(unused)-maxHandles))
	unused, c.idle = append(unused, c.idle[:excess]...), slices.Delete(c.idle, 0, excess)
	for _, h := range unused {
		delete(c.open, h.handleKey)
	}
	c.mu.Unlock()
	for _, h := range unused {
		_ = h.file.Close() // only read from
	}
}

// closeIdle closes the idle files that which selects.
func (c *handles) closeIdle(which func(*handle) bool) {
	var unused []*handle
	c.mu.Lock()
	c.idle = slices.DeleteFunc(c.idle, func(h *handle) bool {
		selected := which(h)
		if selected {
			unused = append(unused, h)
		}
		return selected
	})
	c.unlock(unused...)
}

// closeForGood refuses new readers of a file, and reports whether it has none now.
func (c *handles) closeForGood(f *file) bool {
	f.gone.Store(true)
	c.closeIdle(func(h *handle) bool { return h.of == f })
	return !c.inUse(f)
}

// Close closes all files, each as soon as it has no reader.
func (s *Store) Close() {
	c := &s.handles
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.closeIdle(func(*handle) bool { return true })
}
