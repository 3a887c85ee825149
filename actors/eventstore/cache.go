package eventstore

import (
	"encoding/binary"
	"log/slog"
	"sync"

	"github.com/google/btree"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// A block ends with the record that takes it to blockBytes. Each hit searches one block.
	blockBytes = 16 << 10
	// maxBlocks bounds the memory that describes the blocks, which is about 100 bytes for each.
	maxBlocks = 1 << 18
	// cachedHeaderBytes precede a record in a block: its offset, and the lengths of its key and its value.
	cachedHeaderBytes = 3 * 8
)

// cache keeps the events and snapshots that came with a fetch. A broker returns whole batches, and a batch
// has records of all actors that wrote at that moment, so without the cache each of them would fetch it
// again.
//
// New blocks are in memory, older ones move to a file, and the oldest are dropped. Memory alone would not do:
// when actors recover one after the other, each passes through all batches, and would find none of them once
// they exceed the memory. A committed record never changes, so nothing is invalidated.
type cache struct {
	memoryLimit int64
	logger      *slog.Logger

	mu               sync.Mutex
	blocks           *btree.BTreeG[*block] // The ranges of one log do not overlap.
	inMemory, inFile []*block              // oldest first
	memoryBytes      int64
	file             cacheFile
	warned           bool
}

// block has the events or snapshots of a log with first <= offset <= last.
type block struct {
	log         int
	first, last int64
	data        []byte // nil if the block is in the file
	place       extent
}

func newCache(options Options) *cache {
	return &cache{
		memoryLimit: options.CacheMemoryBytes, logger: options.Logger,
		file: cacheFile{dir: options.CacheDir, limit: options.CacheFileBytes},
		blocks: btree.NewG(16, func(a, b *block) bool {
			return a.log < b.log || a.log == b.log && a.last < b.last
		}),
	}
}

// get returns the record at offset, or nil. The caller must not change it.
func (c *cache) get(log int, offset int64) *kgo.Record {
	for data := c.load(log, offset); len(data) > 0; {
		var at, keyBytes, valueBytes int64
		data = readNumbers(data, &at, &keyBytes, &valueBytes)
		if at == offset {
			return &kgo.Record{Offset: at, Key: data[:keyBytes], Value: data[keyBytes:][:valueBytes]}
		}
		data = data[keyBytes+valueBytes:]
	}
	return nil
}

// load returns the data of the block that covers offset, or nil.
func (c *cache) load(log int, offset int64) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.find(log, offset)
	if b == nil {
		return nil
	}
	if b.data != nil {
		return b.data
	}
	data, err := c.file.read(b.place)
	if err != nil {
		c.warn(err)
		c.dropFromFile(len(c.inFile))
	}
	return data
}

func (c *cache) find(log int, offset int64) (found *block) {
	c.blocks.AscendGreaterOrEqual(&block{log: log, last: offset}, func(b *block) bool {
		if b.log == log && b.first <= offset {
			found = b
		}
		return false
	})
	return found
}

// add takes the consecutive records of one fetch.
func (c *cache) add(log int, records []*kgo.Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var run []*kgo.Record
	size := 0
	for i, r := range records {
		covered := c.find(log, r.Offset) != nil
		if !covered && len(r.Value) > headerBytes { // Only events and snapshots have a body.
			run, size = append(run, r), size+cachedHeaderBytes+len(r.Key)+len(r.Value)
		}
		// Compaction may have removed records that a block still has, so no new block spans a gap.
		ends := covered || size >= blockBytes || i == len(records)-1 || records[i+1].Offset != r.Offset+1
		if ends && len(run) > 0 {
			c.insert(newBlock(log, run, size))
			run, size = run[:0], 0
		}
	}
	c.evict()
}

func newBlock(log int, records []*kgo.Record, size int) *block {
	data := make([]byte, 0, size)
	for _, r := range records {
		for _, number := range []int64{r.Offset, int64(len(r.Key)), int64(len(r.Value))} {
			data = binary.BigEndian.AppendUint64(data, uint64(number))
		}
		data = append(append(data, r.Key...), r.Value...)
	}
	return &block{log: log, first: records[0].Offset, last: records[len(records)-1].Offset, data: data}
}

func (c *cache) insert(b *block) {
	c.blocks.ReplaceOrInsert(b)
	c.inMemory = append(c.inMemory, b)
	c.memoryBytes += int64(len(b.data))
}

func (c *cache) evict() {
	for c.memoryBytes > c.memoryLimit || len(c.inMemory) > maxBlocks {
		b := c.inMemory[0]
		c.inMemory[0], c.inMemory = nil, c.inMemory[1:]
		c.memoryBytes -= int64(len(b.data))
		c.moveToFile(b)
	}
	for len(c.inFile) > 0 && (c.file.overwritten(c.inFile[0].place) || c.blocks.Len() > maxBlocks) {
		c.dropFromFile(1)
	}
}

// moveToFile drops the block if the file does not take it.
func (c *cache) moveToFile(b *block) {
	if c.file.fits(b.data) {
		place, err := c.file.write(b.data)
		if err == nil {
			b.data, b.place, c.inFile = nil, place, append(c.inFile, b)
			return
		}
		c.warn(err)
	}
	c.blocks.Delete(b)
}

func (c *cache) dropFromFile(count int) {
	for _, b := range c.inFile[:count] {
		c.blocks.Delete(b)
	}
	clear(c.inFile[:count])
	c.inFile = c.inFile[count:]
}

func (c *cache) warn(err error) {
	if !c.warned {
		c.logger.Warn("eventstore: cannot use the cache file, so recoveries may read more; see Options.CacheDir",
			"error", err)
	}
	c.warned = true
}

// close frees the memory and the file. What is added later is dropped at once.
func (c *cache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.file.close(); err != nil {
		c.logger.Warn("eventstore: cannot remove the cache file", "error", err)
	}
	c.blocks.Clear(false)
	c.inMemory, c.inFile, c.memoryBytes, c.memoryLimit = nil, nil, 0, 0
}
