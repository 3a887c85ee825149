package partitionlog

import (
	linked "container/list"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// PartCache is the node's cache for remote fetch (KIP-405). It keeps parts of remote segments as files, and
// their indexes in memory. It never waits for the bucket: on a miss the reader gets a *NotCachedError, and
// the cache passes a RemoteFetch to the downloader.
//
//	state      event                                      next state
//	fetching   RemoteFetch.Store                          in use (a part), idle (an index)
//	fetching   RemoteFetch.Refuse                         failed: readers get its error
//	in use     read to its end; not read for keepTicks    idle
//	idle       its space is needed, the oldest first      evicted
//	failed     two ticks                                  evicted: the next reader fetches again
//
// Only idle entries are evicted. With plain LRU, more readers than fit would evict each other's parts before
// they are read, and each part would be downloaded many times. Here the additional readers wait.
type PartCache struct {
	fs      vfs.FS
	dir     string
	handles *HandleCache
	fetch   func(*RemoteFetch)
	prefix  string // of its files

	mu      sync.Mutex
	entries map[partKey]*cacheEntry
	parts   cachePool
	indexes cachePool
	made    uint64 // entries so far
	ticks   uint64
	blocked waiting // readers that wait for free capacity
}

// cachePool accounts for the capacity of one kind of entry: parts or indexes.
type cachePool struct {
	limit, used int64
	busyBytes   int64       // of those that are not idle
	idle, busy  linked.List // of *cacheEntry, the latest first
}

// partKey names a part, or with indexPart the index of its segment.
type partKey struct {
	Origin
	RemoteID
	part int
}

const indexPart = -1

// cacheEntry is guarded by the lock of the cache.
type cacheEntry struct {
	key       partKey
	cachePool *cachePool
	element   *linked.Element
	cost      int64
	idle      bool
	touched   uint64 // tick
	stored    uint64 // tick
	ahead     int    // how many parts are read ahead of a reader of this one
	fetch     *RemoteFetch
	waiting   waiting

	index *remoteIndex
	part  *cachedPart
	err   error
}

// waiting are functions that wake readers, one for each reader.
type waiting map[string]func()

func (w waiting) wake() {
	for _, wake := range w {
		wake()
	}
}

const (
	// keepTicks is for how many calls of Tick a part waits for a reader who has not finished it.
	keepTicks = 5
	// indexMemory is the capacity for indexes. An index counts as at least minIndexCost and a part as at
	// least minPartCost, which bounds the number of entries.
	indexMemory  = 32 << 20
	minIndexCost = 8 << 10
	minPartCost  = 64 << 10
	// maxReadAhead bounds how many parts are read ahead of one reader.
	maxReadAhead = 8
)

// OpenPartCache returns an empty cache that keeps at most limit bytes of files in dir. It deletes the files
// of an earlier cache, which were never fsynced; unique distinguishes the new file names from theirs. fetch
// is called for each cache miss, on the reader's goroutine, and must not block.
func OpenPartCache(fs vfs.FS, dir string, limit int64, unique uint32, handles *HandleCache,
	fetch func(*RemoteFetch),
) (*PartCache, error) {
	if err := fs.MkdirAll(dir); err != nil {
		return nil, fmt.Errorf("make the cache for remote segments: %w", err)
	}
	if err := EmptyPartCache(fs, dir); err != nil {
		return nil, err
	}
	c := &PartCache{
		fs: fs, dir: dir, handles: handles, fetch: fetch, prefix: fmt.Sprintf("%s%08x-", cachedPrefix, unique),
		entries: map[partKey]*cacheEntry{},
	}
	c.parts.limit, c.indexes.limit = limit, indexMemory
	return c, nil
}

// EmptyPartCache deletes the files of an earlier cache in dir, which need not exist.
func EmptyPartCache(fs vfs.FS, dir string) error {
	names, err := fs.List(dir)
	for _, name := range names {
		if isCached(name) {
			err = errors.Join(err, fs.Remove(dir+"/"+name))
		}
	}
	if err != nil && !vfs.IsNotExist(err) {
		return fmt.Errorf("empty the cache for remote segments: %w", err)
	}
	return nil
}

// cachedPrefix begins the names of the files.
const cachedPrefix = "part-"

func isCached(name string) bool {
	n := len(name) - format.OffsetDigits - len(format.SuffixLog)
	if n < len(cachedPrefix) || name[:len(cachedPrefix)] != cachedPrefix {
		return false
	}
	_, suffix, ok := format.ParseName(name[n:])
	return ok && suffix == format.SuffixLog
}

// Bytes returns the disk space that cached and requested parts take.
func (c *PartCache) Bytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.parts.used
}

// Tick expires failed entries and marks unread parts as idle. The owner of the cache calls it about once a
// second.
func (c *PartCache) Tick() {
	c.mu.Lock()
	c.ticks++
	for _, s := range []*cachePool{&c.parts, &c.indexes} {
		for at := s.busy.Front(); at != nil; {
			e := at.Value.(*cacheEntry)
			at = at.Next()
			switch waited := c.ticks - e.touched; {
			case e.err != nil && waited >= 2:
				c.drop(e)
			case e.part != nil && waited >= keepTicks:
				c.markIdle(e)
			}
		}
	}
	blocked, unread := c.takeBlocked(), c.newlyUnread()
	c.mu.Unlock()
	blocked.wake()
	for _, part := range unread {
		part.view.segments[0].closeFile() // The next reader opens it again.
	}
}

// newlyUnread returns the idle parts that have just passed keepTicks without a read. They can stay for hours,
// and need no descriptor for that. A part is at most keepTicks old when it comes to the front of the list.
func (c *PartCache) newlyUnread() (parts []*cachedPart) {
	for at := c.parts.idle.Front(); at != nil; at = at.Next() {
		e := at.Value.(*cacheEntry)
		if waited := c.ticks - e.touched; waited > 2*keepTicks+1 {
			break
		} else if waited == keepTicks+1 && e.part != nil {
			parts = append(parts, e.part)
		}
	}
	return parts
}

// Expire is called after each Tick, and removes parts before they are so many ticks old, however often they
// are read. Their records may have been deleted, and a new download leaves those out. A part that is in use
// gets keepTicks at least.
func (c *PartCache) Expire(ticks uint64) {
	var expired []*cachedPart
	c.mu.Lock()
	if period := max(1, ticks/3); c.ticks%period == 0 {
		for _, entries := range []*linked.List{&c.parts.idle, &c.parts.busy} {
			for at := entries.Front(); at != nil; at = at.Next() {
				e := at.Value.(*cacheEntry)
				if age := c.ticks - e.stored; e.part != nil && age > period && (e.idle || age >= keepTicks) {
					expired = append(expired, e.part)
				}
			}
		}
	}
	c.mu.Unlock()
	for _, part := range expired {
		c.discard(part)
	}
}

func (c *PartCache) takeBlocked() waiting {
	blocked := c.blocked
	c.blocked = nil
	return blocked
}

// get returns a copy of the entry for want, and starts a remote fetch on a miss. prefetch is set for
// read-ahead, which leaves half of the capacity to the fetches that readers wait for.
//
// Errors: *NotCachedError, and why the last fetch has failed.
func (c *PartCache) get(want *RemoteFetch, prefetch bool, ahead int) (cacheEntry, error) {
	c.mu.Lock()
	e, known := c.entries[want.key]
	if !known {
		e = c.admit(*want, prefetch, ahead)
	}
	if e == nil {
		c.mu.Unlock()
		return cacheEntry{}, &NotCachedError{cache: c}
	}
	if e.err == nil {
		e.touched = c.ticks
	}
	if e.idle {
		e.cachePool.idle.MoveToFront(e.element)
	}
	if e.fetch != nil && !prefetch {
		e.fetch.awaited = true
	}
	found := *e
	c.mu.Unlock()
	if !known {
		c.fetch(found.fetch)
	}
	if found.fetch != nil {
		return found, &NotCachedError{cache: c, entry: e}
	}
	return found, found.err
}

// admit creates an entry in the state fetching, or returns nil if the cache is full. An entry that is larger
// than the whole capacity is admitted when all others are idle.
func (c *PartCache) admit(r RemoteFetch, prefetch bool, ahead int) *cacheEntry {
	s, cost := &c.parts, max(r.Bytes, minPartCost)
	if r.Index() {
		s, cost = &c.indexes, minIndexCost
	}
	if prefetch && s.busyBytes+cost > s.limit/2 || s.busyBytes > 0 && s.busyBytes+cost > s.limit {
		return nil
	}
	c.made++
	e := &cacheEntry{key: r.key, cachePool: s, cost: cost, ahead: ahead, fetch: &r}
	r.cache, r.entry, r.name = c, e, c.prefix+strconv.FormatUint(c.made, 10)+"-"
	s.used, s.busyBytes, e.element = s.used+cost, s.busyBytes+cost, s.busy.PushFront(e)
	c.entries[r.key] = e
	r.evicted = c.fit(s)
	return e
}

// fit drops idle entries while there are too many, and returns the parts whose files have to go.
func (c *PartCache) fit(s *cachePool) (evicted []*cachedPart) {
	for s.used > s.limit && s.idle.Len() > 0 {
		e := s.idle.Back().Value.(*cacheEntry)
		if c.drop(e); e.part != nil {
			evicted = append(evicted, e.part)
		}
	}
	return evicted
}

func (c *PartCache) drop(e *cacheEntry) {
	c.markIdle(e)
	e.cachePool.idle.Remove(e.element)
	e.cachePool.used -= e.cost
	delete(c.entries, e.key)
}

// markIdle makes an entry idle.
func (c *PartCache) markIdle(e *cacheEntry) {
	if s := e.cachePool; !e.idle {
		s.busy.Remove(e.element)
		s.busyBytes, e.element, e.idle = s.busyBytes-e.cost, s.idle.PushFront(e), true
	}
}

// finished notes that a reader needs no more of a part.
func (c *PartCache) finished(p *cachedPart) {
	c.mu.Lock()
	var blocked waiting
	if e := c.entries[p.key]; e != nil && e.part == p && !e.idle {
		c.markIdle(e)
		blocked = c.takeBlocked()
	}
	c.mu.Unlock()
	blocked.wake()
}

// discard removes a part that is damaged or too old.
func (c *PartCache) discard(p *cachedPart) {
	c.mu.Lock()
	if e := c.entries[p.key]; e != nil && e.part == p {
		c.drop(e)
	}
	c.mu.Unlock()
	p.remove()
}

// complete stores the result of a remote fetch and wakes its readers, unless the fetch has already ended.
func (c *PartCache) complete(e *cacheEntry, index *remoteIndex, part *cachedPart, err error) {
	c.mu.Lock()
	if e.fetch == nil {
		c.mu.Unlock()
		return
	}
	e.fetch, e.index, e.part, e.err, e.touched = nil, index, part, err, c.ticks
	e.stored = c.ticks
	if index != nil {
		more := int64(len(index.aborted))
		c.indexes.used += more
		c.fit(&c.indexes) // while this one is busy, so that it stays
		c.markIdle(e)
		e.cost += more
	}
	waiting := e.waiting
	e.waiting = nil
	c.mu.Unlock()
	waiting.wake()
}

// NotCachedError is returned by a read whose records must first be fetched from the bucket. Either the remote
// fetch has started, or the cache is full. In both cases the reader calls Await and then reads again.
type NotCachedError struct {
	cache *PartCache
	entry *cacheEntry // nil if the cache was full
}

// Error implements error.
func (*NotCachedError) Error() string { return "the records have not come from the bucket yet" }

// Await arranges for wake to be called once, when the read should be retried. wake may run on any goroutine
// and must not block. A second call for the same reader replaces the first.
func (n *NotCachedError) Await(reader string, wake func()) {
	if n.cache == nil || !n.cache.await(n.entry, reader, wake) {
		wake()
	}
}

func (c *PartCache) await(e *cacheEntry, reader string, wake func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	waiters := &c.blocked
	if e != nil {
		if e.fetch == nil {
			return false
		}
		waiters = &e.waiting
	}
	if *waiters == nil {
		*waiters = waiting{}
	}
	(*waiters)[reader] = wake
	return true
}
