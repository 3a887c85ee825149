package serde

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/chronik-go/chronik/internal/schema"
)

// Bounds of the cache. Above them, the least recently used entries are dropped.
const (
	maxCachedIDs   = 4096
	maxCachedBytes = 16 << 20 // of the texts of the schemas and their dependencies
)

const (
	fetchTimeout = 15 * time.Second // for a schema with all its references
	failureTTL   = 10 * time.Second // how long a failed fetch is not repeated
)

type cacheKey struct {
	subject    string
	identifier schema.Identifier
}

// cacheEntry is a schema, or the failure to fetch it.
type cacheEntry struct {
	parsed  schema.Schema
	id      schema.ID
	size    int
	err     error
	expires time.Time // Only a failure expires, because an id never changes its schema.
}

// cache holds schemas by id and subject, since the subject selects the context of the id.
type cache struct {
	fetching chan struct{} // It admits one fetch at a time, so concurrent callers request a schema once.

	mu      sync.Mutex
	entries *simplelru.LRU[cacheKey, cacheEntry]
	bytes   int
	outage  cacheEntry // It answers for all missing ids, so that they do not each wait for a timeout.
}

func newCache() *cache {
	c := &cache{fetching: make(chan struct{}, 1)}
	onEvict := func(_ cacheKey, dropped cacheEntry) { c.bytes -= dropped.size }
	c.entries, _ = simplelru.NewLRU(maxCachedIDs, onEvict) // It fails only for a size below 1.
	return c
}

// get returns the schema for a key, and calls fetch if the cache has no answer.
func (c *cache) get(
	ctx context.Context, key cacheKey, fetch func(context.Context, cacheKey) cacheEntry,
) cacheEntry {
	if entry, found := c.lookup(key); found {
		return entry
	}
	select {
	case c.fetching <- struct{}{}:
		defer func() { <-c.fetching }()
	case <-ctx.Done():
		return cacheEntry{err: fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())}
	}
	entry, found := c.lookup(key)
	if !found {
		bounded, cancel := context.WithTimeout(ctx, fetchTimeout)
		defer cancel()
		// The end of one caller's context says nothing about the registry.
		if entry = fetch(bounded, key); entry.err == nil || ctx.Err() == nil {
			c.add(key, entry)
		}
	}
	return entry
}

func (c *cache) lookup(key cacheKey) (cacheEntry, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry, found := c.entries.Get(key); found && (entry.err == nil || time.Now().Before(entry.expires)) {
		return entry, true
	}
	return c.outage, time.Now().Before(c.outage.expires)
}

func (c *cache) add(key cacheKey, entry cacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry.expires = time.Now().Add(failureTTL); isOutage(entry.err) {
		c.outage = entry
		return
	}
	c.entries.Remove(key) // Add would replace the entry without subtracting its size.
	c.entries.Add(key, entry)
	for c.bytes += entry.size; c.bytes > maxCachedBytes && c.entries.Len() > 1; {
		c.entries.RemoveOldest()
	}
}
