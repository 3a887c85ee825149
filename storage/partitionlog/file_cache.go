package partitionlog

import (
	"hash/crc32"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/vfs"
)

// HandleCache limits the descriptors and the index memory of all logs of a node. Files are opened when they
// are needed and closed, rather those that are not in use, when there are too many; indexes of closed
// segments are loaded and dropped in the same way. Files in use are never taken away: a file that is still
// being sent closes with its last user, and the limits are exceeded for that long. A file with unsynced
// writes is closed last, and synced before (filecache.Handle). An LRU library would evict files in use, and
// cannot bound the indexes by bytes.
type HandleCache struct {
	files   filecache.Pool
	indexes filecache.Pool
	// flushing keeps flushes of one directory apart, also those of two Logs that a process had there one
	// after the other. Directories share the locks by the hash of their names.
	flushing [64]liveness.Mutex
	// owning guards dirOwners, which is keyed by directory. A compaction or readers may still use a failed
	// Log when the next Log is opened.
	owning    liveness.Mutex
	dirOwners map[string]*dirOwner
	opened    uint64 // Logs so far
	parents   parentNames
	remover   vfs.Remover
	siblings  []*HandleCache // see Split
}

// Defaults of NewHandleCache.
const (
	DefaultOpenFiles  = 1024
	DefaultIndexBytes = 64 << 20
)

// NewHandleCache returns a cache that keeps at most openFiles files open and indexBytes bytes of indexes
// loaded; zero takes the default.
func NewHandleCache(openFiles int, indexBytes int64) *HandleCache {
	if openFiles <= 0 {
		openFiles = DefaultOpenFiles
	}
	if indexBytes <= 0 {
		indexBytes = DefaultIndexBytes
	}
	c := new(HandleCache)
	c.files.Limit, c.indexes.Limit = int64(openFiles), indexBytes
	return c
}

// Split gives away equal shares of the limits to so many further caches, before the cache is used. Each disk
// needs its own, because a caller closes and syncs the files of others, and shares locks with them. Settle,
// OpenFiles and IndexBytes cover those caches too.
func (c *HandleCache) Split(further int) []*HandleCache {
	c.files.Limit = max(c.files.Limit/int64(further+1), 1)
	c.indexes.Limit = max(c.indexes.Limit/int64(further+1), 1)
	for range further {
		c.siblings = append(c.siblings, NewHandleCache(int(c.files.Limit), c.indexes.Limit))
	}
	return c.siblings
}

// maxOpenFiles is how many files stay open however many descriptors there are: each takes about 2 KB.
const maxOpenFiles = 1 << 16

// Borrow lets the cache exceed its limit of open files by half of the unused descriptors that are reserved
// for others; spare returns their number. A caller that takes such a descriptor calls Fit afterwards, so that
// one is always free for the next caller.
func (c *HandleCache) Borrow(spare func() int) {
	c.files.Borrow(func() int64 { return max(0, min(int64(spare()/2), maxOpenFiles-c.files.Limit)) })
}

// Fit closes the files that are too many since others have taken descriptors.
func (c *HandleCache) Fit() { c.files.Fit() }

// Settle waits until the segments that were removed are freed, and their descriptors closed.
func (c *HandleCache) Settle() {
	c.remover.Wait()
	for _, sibling := range c.siblings {
		sibling.Settle()
	}
}

// OpenFiles returns how many files are open for reading or appending, apart from those that are being
// closed.
func (c *HandleCache) OpenFiles() int {
	total := int(c.files.Total())
	for _, sibling := range c.siblings {
		total += sibling.OpenFiles()
	}
	return total
}

// IndexBytes returns how many bytes of indexes are loaded.
func (c *HandleCache) IndexBytes() int64 {
	total := c.indexes.Total()
	for _, sibling := range c.siblings {
		total += sibling.IndexBytes()
	}
	return total
}

// flushing returns the lock that a flush of the directory holds.
func (f *files) flushing() *liveness.Mutex {
	locks := &f.handles.flushing
	return &locks[crc32.ChecksumIEEE([]byte(f.dir))%uint32(len(locks))]
}
