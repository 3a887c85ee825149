package storage

import "cmp"

// A node of smallMemory or less has these budgets for all its shards together.
const (
	smallMemory      = 2 << 30
	summaryBytes     = 64 << 20 // Only this one grows with the memory.
	activeIndexBytes = 128 << 20
	cachedIndexBytes = 32 << 20
)

// The buffers for batches that are being sent take 1/bufferPart of the memory, and at most bufferBytes in a
// shard.
const bufferPart, bufferBytes = 32, 64 << 20

// budgets are one shard's parts of what the node and its disk have.
type budgets struct {
	memory        int64 // see sorter.Config.MemoryBytes
	summaries     int64 // see sorter.Config.SummaryBytes
	activeIndexes int64 // see partitionlog.Shared.LimitIndexes
	cachedIndexes int64 // see sharedlog.Store.LimitCache
	buffers       int64 // see sharedlog.Store.LimitBuffers
	sortRate      int64
}

// budgets divides the memory and the rate of sorting equally. A shard with smallMemory of its own gets the
// budgets of a whole node.
func (c Config) budgets() budgets {
	perDisk := int64(max(c.ShardsPerDisk, 1))
	shards := perDisk * int64(max(c.Disks, 1))
	mebibytes := max(c.MemoryBytes, smallMemory) / shards >> 20
	scaled := func(bytes int64) int64 { return bytes / (smallMemory >> 20) * mebibytes }
	b := budgets{
		memory: cmp.Or(c.MemoryBytes, smallMemory) / shards, summaries: scaled(summaryBytes),
		activeIndexes: min(scaled(activeIndexBytes), activeIndexBytes),
		cachedIndexes: min(scaled(cachedIndexBytes), cachedIndexBytes), sortRate: c.SortRate,
	}
	b.buffers = min(b.memory/bufferPart, bufferBytes)
	if c.SortRate > 0 {
		b.sortRate = max(c.SortRate/perDisk, 1)
	}
	return b
}
