package catalog

import (
	"fmt"
	"sync"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/chronik-go/chronik/internal/schema"
)

// The bounds of each cache. Beyond them, the least recently used schema is dropped.
const (
	maxCachedSchemas   = 2048
	maxCachedTextBytes = 8 << 20 // including dependencies; a single larger schema is still cached
)

// caches hold results of the parser for all snapshots of a catalog.
type caches struct {
	// stored has functions that parse a stored schema once, outside the lock of the cache.
	stored textCache[*Definition, func() (schema.Schema, error)]
	// proposed has what clients have sent for a version that existed, by sourceDigest. Each instance of a
	// producer registers or looks up the same text, and finding its version needs no more than this.
	proposed textCache[digest, printed]
}

func newCaches() *caches {
	c := new(caches)
	c.stored.init()
	c.proposed.init()
	return c
}

// textCache is bounded by the bytes of the texts that its values stand for. Any goroutine may use it.
type textCache[K comparable, V any] struct {
	mu                      sync.Mutex
	entries                 simplelru.LRUCache[K, cacheEntry[V]]
	textBytes, maxTextBytes int
}

type cacheEntry[V any] struct {
	value     V
	textBytes int
}

func (c *textCache[K, V]) init() {
	entries, err := simplelru.NewLRU(maxCachedSchemas, func(_ K, evicted cacheEntry[V]) {
		c.textBytes -= evicted.textBytes
	})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want a cache", err))
	}
	c.entries, c.maxTextBytes = entries, maxCachedTextBytes
}

func (c *textCache[K, V]) get(key K) (value V, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry, found := c.entries.Get(key)
	return entry.value, found
}

// add returns the value that the key has afterwards, which is an earlier one if there is any.
func (c *textCache[K, V]) add(key K, value V, textBytes int) V {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry, found := c.entries.Get(key); found {
		return entry.value
	}
	c.textBytes += textBytes
	c.entries.Add(key, cacheEntry[V]{value, textBytes})
	for c.textBytes > c.maxTextBytes && c.entries.Len() > 1 {
		c.entries.RemoveOldest()
	}
	return value
}
