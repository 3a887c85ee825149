package sharedlog

import (
	"cmp"
	"errors"
	"hash/crc32"
	"sync"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// block has the index entries of one run.
type block struct{ entries []entry }

const (
	// blockCacheBytes is the default of LimitCache.
	blockCacheBytes = 32 << 20
	// blockOverhead and entryMemory estimate the memory of a cached block and of each of its entries.
	blockOverhead = 192
	entryMemory   = 24
)

// blockCache holds the blocks that were used recently, in two generations. When the young generation has half
// of the memory, the old one is dropped. An LRU library would bound the number of blocks, not their bytes.
type blockCache struct {
	mu         sync.Mutex
	young, old generation
	bytes      int // of young
	limit      int // 0: blockCacheBytes
}

// generation has blocks by the sequence number of their file, and by their position in its index.
type generation map[uint32]map[uint32]*block

// LimitCache bounds the memory for the entries of indexed runs. It comes before any other use of the Store.
func (s *Store) LimitCache(bytes int64) { s.blocks.limit = int(bytes) }

type blockKey struct{ file, position uint32 }

func (r *run) key() blockKey { return blockKey{r.file.sequence, r.position} }

func (c *blockCache) get(key blockKey) *block {
	c.mu.Lock()
	young, old := c.young[key.file][key.position], c.old[key.file][key.position]
	c.mu.Unlock()
	if young != nil || old == nil {
		return young
	}
	c.put(key, old)
	return old
}

func (c *blockCache) put(key blockKey, b *block) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.young == nil || c.bytes >= cmp.Or(c.limit, blockCacheBytes)/2 {
		c.young, c.old, c.bytes = generation{}, c.young, 0
	}
	if c.young[key.file] == nil {
		c.young[key.file] = map[uint32]*block{}
	}
	c.young[key.file][key.position] = b
	c.bytes += blockOverhead + cap(b.entries)*entryMemory
}

// forget drops the blocks of a file that is gone. They count until their generation ends.
func (c *blockCache) forget(file uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.young, file)
	delete(c.old, file)
}

// loadBlock returns the entries of an indexed run.
func (s *Store) loadBlock(group wal.GroupID, r *run) (*block, error) {
	if b := s.blocks.get(r.key()); b != nil {
		return b, nil
	}
	data := make([]byte, r.count*entrySize)
	h, err := s.handles.acquire(r.file, true)
	if errors.Is(err, ErrGone) || vfs.IsNoDescriptor(err) {
		return nil, err
	}
	if err == nil {
		_, _ = h.file.ReadAt(data, int64(r.position)) // the checksum also detects a failed read
		s.handles.release(h)
	}
	b := &block{entries: decodeEntries(data)}
	if crc32.Checksum(data, castagnoli) != r.crc {
		if b.entries, err = s.rebuildBlock(group, r, b.entries); err != nil {
			return nil, err
		}
	}
	s.blocks.put(r.key(), b)
	return b, nil
}
