package partitionlog

import (
	linked "container/list"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/chronik-go/chronik/storage/vfs"
)

// PartCache holds what readers need of remote segments, for all logs of a node: parts as files, and indexes
// in memory. It never waits for a bucket. A reader that finds nothing gets a *NotHere, and somebody else a
// Recall.
//
//	an entry   event                                      next
//	coming     Recall.Store                               in use (a part), idle (an index)
//	coming     Recall.Refuse                              failed: readers get its error
//	in use     read to its end; not read for keepTicks    idle
//	idle       its room is needed, the oldest first       gone
//	failed     two ticks                                  gone: the next reader asks again
//
// Only idle entries make room. With the usual order of last use, more readers than there is room for would
// throw out each other's parts before they are read, and each part would be paid for many times. Here the
// further ones wait.
type PartCache struct {
	fs      vfs.FS
	dir     string
	handles *HandleCache
	recall  func(*Recall)
	prefix  string // of its files

	mu      sync.Mutex
	entries map[partKey]*cacheEntry
	parts   shelf
	indexes shelf
	made    uint64 // entries so far
	ticks   uint64
	cramped waiting // who found no room
}

// shelf is the room for one kind of entries.
type shelf struct {
	limit, used int64
	busyBytes   int64       // of those that are not idle
	idle, busy  linked.List // of *cacheEntry, the latest first
}

// partKey names a part, or with theIndex the index of its segment.
type partKey struct {
	Origin
	RemoteID
	part int
}

const theIndex = -1

// cacheEntry is guarded by the lock of the cache.
type cacheEntry struct {
	key     partKey
	shelf   *shelf
	element *linked.Element
	cost    int64
	idle    bool
	touched uint64 // tick
	ahead   int    // how many parts are read ahead of a reader of this one
	recall  *Recall
	waiting waiting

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
	// indexMemory is the room for indexes. Each counts at least leastIndexCost, each part leastPartCost,
	// which bounds their numbers.
	indexMemory    = 32 << 20
	leastIndexCost = 8 << 10
	leastPartCost  = 64 << 10
	// mostAhead bounds how many parts are read ahead of one reader.
	mostAhead = 8
)

// OpenPartCache returns an empty cache with at most limit bytes of files in dir, and removes what an earlier
// one has left there: nothing in it was synced. unique tells its files from those of that one. recall is
// called for what has to come from the bucket, on the goroutine of a reader, and must not wait.
func OpenPartCache(fs vfs.FS, dir string, limit int64, unique uint32, handles *HandleCache,
	recall func(*Recall),
) (*PartCache, error) {
	if err := fs.MkdirAll(dir); err != nil {
		return nil, fmt.Errorf("make the cache for remote segments: %w", err)
	}
	names, err := fs.List(dir)
	for _, name := range names {
		if isCached(name) {
			err = errors.Join(err, fs.Remove(dir+"/"+name))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("empty the cache for remote segments: %w", err)
	}
	c := &PartCache{
		fs: fs, dir: dir, handles: handles, recall: recall, prefix: fmt.Sprintf("%s%08x-", cachedPrefix, unique),
		entries: map[partKey]*cacheEntry{},
	}
	c.parts.limit, c.indexes.limit = limit, indexMemory
	return c, nil
}

// cachedPrefix begins the names of the files.
const cachedPrefix = "part-"

func isCached(name string) bool {
	n := len(name) - offsetDigits - len(suffixLog)
	if n < len(cachedPrefix) || name[:len(cachedPrefix)] != cachedPrefix {
		return false
	}
	_, suffix, ok := parseName(name[n:])
	return ok && suffix == suffixLog
}

// Bytes returns how much of its room on the disk is taken.
func (c *PartCache) Bytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.parts.used
}

// Tick lets time pass. Its owner calls it about once a second.
func (c *PartCache) Tick() {
	c.mu.Lock()
	c.ticks++
	for _, s := range []*shelf{&c.parts, &c.indexes} {
		for at := s.busy.Front(); at != nil; {
			e := at.Value.(*cacheEntry)
			at = at.Next()
			switch waited := c.ticks - e.touched; {
			case e.err != nil && waited >= 2:
				c.drop(e)
			case e.part != nil && waited >= keepTicks:
				c.rest(e)
			}
		}
	}
	cramped := c.takeCramped()
	c.mu.Unlock()
	cramped.wake()
}

func (c *PartCache) takeCramped() waiting {
	cramped := c.cramped
	c.cramped = nil
	return cramped
}

// get returns the content of an entry, and begins to recall one that is missing. early is for reading ahead,
// which leaves half of the room to what readers wait for.
//
// Errors: *NotHere, and why the last recall has failed.
func (c *PartCache) get(want *Recall, early bool, ahead int) (cacheEntry, error) {
	c.mu.Lock()
	e, known := c.entries[want.key]
	if !known {
		e = c.admit(*want, early, ahead)
	}
	if e == nil {
		c.mu.Unlock()
		return cacheEntry{}, &NotHere{cache: c}
	}
	if e.err == nil {
		e.touched = c.ticks
	}
	if e.idle {
		e.shelf.idle.MoveToFront(e.element)
	}
	if e.recall != nil && !early {
		e.recall.awaited = true
	}
	found := *e
	c.mu.Unlock()
	if !known {
		c.recall(found.recall)
	}
	if found.recall != nil {
		return found, &NotHere{cache: c, entry: e}
	}
	return found, found.err
}

// admit makes an entry that is coming, or returns nil if there is no room. One that is larger than all the
// room gets it when nobody else needs any.
func (c *PartCache) admit(r Recall, early bool, ahead int) *cacheEntry {
	s, cost := &c.parts, max(r.Bytes, leastPartCost)
	if r.Index() {
		s, cost = &c.indexes, leastIndexCost
	}
	if early && s.busyBytes+cost > s.limit/2 || s.busyBytes > 0 && s.busyBytes+cost > s.limit {
		return nil
	}
	c.made++
	e := &cacheEntry{key: r.key, shelf: s, cost: cost, ahead: ahead, recall: &r}
	r.cache, r.entry, r.name = c, e, c.prefix+strconv.FormatUint(c.made, 10)+"-"
	s.used, s.busyBytes, e.element = s.used+cost, s.busyBytes+cost, s.busy.PushFront(e)
	c.entries[r.key] = e
	r.displaced = c.fit(s)
	return e
}

// fit drops idle entries while there are too many, and returns the parts whose files have to go.
func (c *PartCache) fit(s *shelf) (displaced []*cachedPart) {
	for s.used > s.limit && s.idle.Len() > 0 {
		e := s.idle.Back().Value.(*cacheEntry)
		if c.drop(e); e.part != nil {
			displaced = append(displaced, e.part)
		}
	}
	return displaced
}

func (c *PartCache) drop(e *cacheEntry) {
	c.rest(e)
	e.shelf.idle.Remove(e.element)
	e.shelf.used -= e.cost
	delete(c.entries, e.key)
}

// rest makes an entry idle.
func (c *PartCache) rest(e *cacheEntry) {
	if s := e.shelf; !e.idle {
		s.busy.Remove(e.element)
		s.busyBytes, e.element, e.idle = s.busyBytes-e.cost, s.idle.PushFront(e), true
	}
}

// finished notes that a reader needs no more of a part.
func (c *PartCache) finished(p *cachedPart) {
	c.mu.Lock()
	var cramped waiting
	if e := c.entries[p.key]; e != nil && e.part == p && !e.idle {
		c.rest(e)
		cramped = c.takeCramped()
	}
	c.mu.Unlock()
	cramped.wake()
}

// arrive ends a recall, unless that has ended before.
func (c *PartCache) arrive(e *cacheEntry, index *remoteIndex, part *cachedPart, err error) {
	c.mu.Lock()
	if e.recall == nil {
		c.mu.Unlock()
		return
	}
	e.recall, e.index, e.part, e.err, e.touched = nil, index, part, err, c.ticks
	if index != nil {
		more := int64(len(index.aborted))
		c.indexes.used += more
		c.fit(&c.indexes) // while this one is busy, so that it stays
		c.rest(e)
		e.cost += more
	}
	waiting := e.waiting
	e.waiting = nil
	c.mu.Unlock()
	waiting.wake()
}

// NotHere is the error of a read whose records have to come from the bucket first. They are on their way, or
// will be asked for again when there is room.
type NotHere struct {
	cache *PartCache
	entry *cacheEntry // nil: there was no room
}

// Error implements error.
func (*NotHere) Error() string { return "the records have not come from the bucket yet" }

// Await has wake called once, when it is worth reading again, from any goroutine; it must not wait. A second
// call for the same reader replaces the first.
func (n *NotHere) Await(reader string, wake func()) {
	if n.cache == nil || !n.cache.await(n.entry, reader, wake) {
		wake()
	}
}

func (c *PartCache) await(e *cacheEntry, reader string, wake func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	line := &c.cramped
	if e != nil {
		if e.recall == nil {
			return false
		}
		line = &e.waiting
	}
	if *line == nil {
		*line = waiting{}
	}
	(*line)[reader] = wake
	return true
}
