package sharedlog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// block has the index entries of one run.
type block struct{ entries []entry }

const (
	// blockCacheBytes bounds the memory for the entries of indexed runs.
	blockCacheBytes = 32 << 20
	// blockOverhead and entryMemory estimate the memory of a cached block and of each of its entries.
	blockOverhead = 192
	entryMemory   = 24
)

// blockCache holds the blocks that were used recently, in two generations. When the young generation has half
// of the memory, the old one is dropped.
type blockCache struct {
	mu         sync.Mutex
	young, old map[blockKey]*block
	bytes      int // of young
}

type blockKey struct{ file, position uint32 }

func (r *run) key() blockKey { return blockKey{r.file.sequence, r.position} }

func (c *blockCache) get(key blockKey) *block {
	c.mu.Lock()
	young, old := c.young[key], c.old[key]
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
	if c.young == nil || c.bytes >= blockCacheBytes/2 {
		c.young, c.old, c.bytes = map[blockKey]*block{}, c.young, 0
	}
	c.young[key] = b
	c.bytes += blockOverhead + cap(b.entries)*entryMemory
}

// loadBlock returns the entries of an indexed run.
func (s *Store) loadBlock(group wal.GroupID, r *run) (*block, error) {
	if b := s.blocks.get(r.key()); b != nil {
		return b, nil
	}
	data := make([]byte, r.count*entrySize)
	h, err := s.acquire(r.file, true)
	if errors.Is(err, ErrGone) || vfs.IsNoDescriptor(err) {
		return nil, err
	}
	if err == nil {
		_, _ = h.file.ReadAt(data, int64(r.position)) // the checksum also detects a failed read
		s.release(h)
	}
	if crc32.Checksum(data, castagnoli) != r.crc {
		if data, err = s.rebuildBlock(group, r); err != nil {
			return nil, err
		}
	}
	b := &block{entries: decodeEntries(data)}
	s.blocks.put(r.key(), b)
	return b, nil
}

// rebuildBlock finds the entries of a run by a scan of its file, and writes them over the damaged ones.
func (s *Store) rebuildBlock(group wal.GroupID, r *run) ([]byte, error) {
	batches, err := s.scan(r.file)
	if r.file.gone.Load() {
		return nil, ErrGone
	}
	if err != nil {
		return nil, err
	}
	scanned := New(s.fs, s.dir, nil)
	for i := range batches {
		if batches[i].group == group {
			scanned.addBatch(r.file, &batches[i])
		}
	}
	var data []byte
	for _, one := range scanned.streamOf(group).runs {
		if one.base == r.base && one.count >= r.count {
			data = appendEntries(nil, one.block.entries[:r.count])
		}
	}
	if data == nil || crc32.Checksum(data, castagnoli) != r.crc {
		return nil, fmt.Errorf("%s and its index are both damaged at offsets %d to %d of raft group %d",
			s.logPath(r.file), r.base, r.next-1, group)
	}
	if index, err := s.fs.OpenReadWrite(s.indexPath(r.file)); err == nil {
		_, _ = index.WriteAt(data, int64(r.position)) // a failure costs another scan
		_ = index.Close()
	}
	return data, nil
}

// scan returns the intact batches of a kept file.
func (s *Store) scan(f *file) (batches []placed, err error) {
	err = wal.Scan(s.fs, s.dir, f.sequence, func(position int64, group wal.GroupID, data []byte) {
		if b, ok := place(position, group, data); ok {
			batches = append(batches, b)
		}
	})
	return batches, err
}
