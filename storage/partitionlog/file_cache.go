package partitionlog

import (
	"hash/crc32"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/progress"
	"github.com/chronik-go/chronik/storage/vfs"
)

// HandleCache limits the descriptors and the index memory of all logs of a node. Files are opened when they
// are needed and closed, rather those that are not in use, when there are too many; indexes of closed
// segments are loaded and dropped in the same way. Files in use are never taken away: a file that is still
// being sent closes with its last user, and the limits are exceeded for that long. A file with unsynced
// writes is closed last, and synced before (file_handle.go).
type HandleCache struct {
	files   pool
	indexes pool
	// flushing keeps flushes of one directory apart, also those of two Logs that a process had there one
	// after the other. Directories share the locks by the hash of their names.
	flushing [64]progress.Mutex
	// owning guards dirOwners, which is keyed by directory. A compaction or readers may still use a failed
	// Log when the next Log is opened.
	owning    progress.Mutex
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
	return &HandleCache{files: pool{limit: int64(openFiles)}, indexes: pool{limit: indexBytes}}
}

// Split gives away equal shares of the limits to so many further caches, before the cache is used. Each disk
// needs its own, because a caller closes and syncs the files of others, and shares locks with them. Settle,
// OpenFiles and IndexBytes cover those caches too.
func (c *HandleCache) Split(further int) []*HandleCache {
	c.files.limit = max(c.files.limit/int64(further+1), 1)
	c.indexes.limit = max(c.indexes.limit/int64(further+1), 1)
	for range further {
		c.siblings = append(c.siblings, NewHandleCache(int(c.files.limit), c.indexes.limit))
	}
	return c.siblings
}

// maxOpenFiles is how many files stay open however many descriptors there are: each takes about 2 KB.
const maxOpenFiles = 1 << 16

// Borrow lets the cache exceed its limit of open files by half of the unused descriptors that are reserved
// for others; spare returns their number. A caller that takes such a descriptor calls Fit afterwards, so that
// one is always free for the next caller.
func (c *HandleCache) Borrow(spare func() int) {
	c.files.borrow(func() int64 { return max(0, min(int64(spare()/2), maxOpenFiles-c.files.limit)) })
}

// Fit closes the files that are too many since others have taken descriptors.
func (c *HandleCache) Fit() { c.files.fit() }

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
	total := int(c.files.total())
	for _, sibling := range c.siblings {
		total += sibling.OpenFiles()
	}
	return total
}

// IndexBytes returns how many bytes of indexes are loaded.
func (c *HandleCache) IndexBytes() int64 {
	total := c.indexes.total()
	for _, sibling := range c.siblings {
		total += sibling.IndexBytes()
	}
	return total
}

// flushing returns the lock that a flush of the directory holds.
func (f *files) flushing() *progress.Mutex {
	locks := &f.handles.flushing
	return &locks[crc32.ChecksumIEEE([]byte(f.dir))%uint32(len(locks))]
}

// slot is the place of one resource in a pool.
type slot struct {
	cost   int64
	place  int         // in the slots of the pool, from 1 on; 0 outside. The pool guards it.
	recent atomic.Bool // used since it was picked last
	costly atomic.Bool // dropping it costs an fsync
	drop   func()      // releases the pool's reference; called once, without the pool's lock
}

// touch notes a use. It reads before it writes, so that hot slots do not bounce between CPUs.
func (s *slot) touch() {
	if !s.recent.Load() {
		s.recent.Store(true)
	}
}

// pool is a bounded set of resources. It evicts the best of a few random candidates. LRU would always evict
// the resource that is needed next when slightly more partitions than fit are written in turn.
type pool struct {
	mu     sync.Mutex
	limit  int64
	more   func() int64 // how far the limit may be exceeded now; nil: not at all
	used   int64
	slots  []*slot
	random uint64 // state of a deterministic pseudo-random generator
}

// picks is how many resources are looked at for one that has to go.
const picks = 8

// borrow lets the pool exceed its limit by what more returns at each moment.
func (p *pool) borrow(more func() int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.more = more
}

// total returns the cost of all resources in the pool.
func (p *pool) total() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used
}

// add takes a resource in and drops others until the limit holds again. The newcomer stays, even alone
// above the limit: somebody is about to use it.
func (p *pool) add(s *slot) {
	p.mu.Lock()
	s.recent.Store(true)
	p.slots = append(p.slots, s)
	s.place = len(p.slots)
	p.used += s.cost
	p.evict(s)
}

// fit drops resources until the limit holds again, which others have lowered.
func (p *pool) fit() {
	p.mu.Lock()
	p.evict(nil)
}

// evict drops what there is above the limit, other than keep. It releases the lock, which the caller holds.
func (p *pool) evict(keep *slot) {
	var victims []*slot
	limit := p.limit
	if p.more != nil {
		limit += p.more()
	}
	for p.used > limit && len(p.slots) > 1 {
		victim := p.next(keep)
		p.take(victim)
		victims = append(victims, victim)
	}
	p.mu.Unlock()
	for _, victim := range victims {
		victim.drop()
	}
}

// next returns a slot other than keep, of which there is one: if it can, one that is cheap to drop, and that
// was not used since it was picked last.
func (p *pool) next(keep *slot) (best *slot) {
	least := 4
	for n := 0; n < picks || best == nil; n++ {
		p.random = p.random*6364136223846793005 + 1442695040888963407
		s, penalty := p.slots[p.random>>33%uint64(len(p.slots))], 0
		if s == keep || s == best {
			continue
		}
		if s.recent.Swap(false) {
			penalty++
		}
		if s.costly.Load() {
			penalty += 2
		}
		if penalty < least {
			best, least = s, penalty
		}
	}
	return best
}

// take removes a slot. The caller holds the lock.
func (p *pool) take(s *slot) {
	last := len(p.slots) - 1
	p.slots[s.place-1] = p.slots[last]
	p.slots[last].place = s.place
	p.slots[last] = nil
	p.slots = p.slots[:last]
	s.place = 0
	p.used -= s.cost
}

// remove takes s out of the pool and drops it, unless the pool has done so before.
func (p *pool) remove(s *slot) {
	p.mu.Lock()
	present := s.place > 0
	if present {
		p.take(s)
	}
	p.mu.Unlock()
	if present {
		s.drop()
	}
}
