package exporter

import (
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// toleranceMillis is the largest time span of a batch whose base timestamp is used for all its records.
	toleranceMillis = 1000
	// maxSkipped bounds the control, aborted and empty compacted batches that one lookup skips.
	maxSkipped = 1024
	// skipping is the result of a lookup that has reached maxSkipped. The next one continues it.
	skipping int64 = -3
	// maxTimestamps is the capacity of the cache. It fits a node's whole query: offsets are looked up in the
	// same order each time, so a smaller cache would evict every entry before its reuse.
	maxTimestamps = maxOffsets
	// compactedTTL is how long a timestamp is cached if compaction may remove its record.
	compactedTTL = time.Minute
)

// timestampCache caches record timestamps, so that an idle group does not cause a disk read on every scrape.
type timestampCache struct {
	*simplelru.LRU[recordAt, cachedTimestamp]
}

func newTimestampCache() timestampCache {
	entries, _ := simplelru.NewLRU[recordAt, cachedTimestamp](maxTimestamps, nil) // The size is positive.
	return timestampCache{entries}
}

// cachedTimestamp is an entry of timestampCache.
type cachedTimestamp struct {
	since    int64           // the result of timeFrom
	until    int64           // expiry of the entry in Unix milliseconds; 0 means never
	at       protocol.Offset // There is no record to read before it.
	unstable bool            // The record was not below the last stable offset, so it may be aborted later.
}

// holds reports whether the entry is still the answer for a view.
func (c cachedTimestamp) holds(view *partitionlog.View) bool {
	if c.since == skipping || c.since == upToDate {
		return c.since == upToDate && c.at >= view.End()
	}
	return !c.unstable || view.LastStable() <= c.at
}

// recordAt is an offset in the log of a Raft group.
type recordAt struct {
	group  wal.GroupID
	offset protocol.Offset
}

// get returns an entry, and reports whether it has not expired.
func (t timestampCache) get(at recordAt, now int64) (cachedTimestamp, bool) {
	one, known := t.Get(at)
	return one, known && (one.until == 0 || now < one.until)
}

// timeFrom returns Backlog.Since for an offset between the start and the end of the view, and the offset up
// to which there is no record. After maxSkipped batches without one it returns skipping.
func timeFrom(view *partitionlog.View, from protocol.Offset) (since int64, at protocol.Offset, err error) {
	for range maxSkipped {
		if from >= view.End() {
			return upToDate, from, nil
		}
		since, next, err := timeIn(view, from)
		if err != nil || since != upToDate {
			return since, from, err
		}
		from = next
	}
	return skipping, from, nil
}

// isAborted reports whether the batch at the start of a region belongs to an aborted transaction.
func isAborted(view *partitionlog.View, from protocol.Offset, region partitionlog.Region, head batch.Batch,
) (bool, error) {
	if !head.IsTransactional() || head.IsControl() {
		return false, nil
	}
	aborted, err := view.Aborted(max(from, head.BaseOffset()), region)
	return slices.ContainsFunc(aborted, func(t partitionlog.AbortedTransaction) bool {
		return t.ProducerID == head.ProducerID() && t.FirstOffset <= head.LastOffset()
	}), err
}

// timeIn looks into the batch that holds an offset. If that is aborted or has no record from there on, it
// returns the offset after it.
func timeIn(view *partitionlog.View, from protocol.Offset) (since int64, next protocol.Offset, err error) {
	region, err := view.Read(from, 0, true) // the batch alone
	if err != nil {
		return notKnown, from, fmt.Errorf("find the batch at %d: %w", from, err)
	}
	defer region.Release()
	var head [batch.HeaderSize]byte
	if n, err := region.ReadAt(head[:], 0); n < len(head) {
		return notKnown, from, fmt.Errorf("read the header of the batch at %d: %w", from, err)
	}
	h, ok := batch.PeekHeader(head[:])
	// Compaction stores the delete horizon in the field of the base timestamp.
	_, replaced := batch.Batch(head[:]).DeleteHorizon()
	aborted, err := isAborted(view, from, region, head[:])
	switch {
	case !ok || err != nil:
		return notKnown, from, err
	case h.IsControl() || h.Count == 0 || aborted:
		return upToDate, h.NextOffset(), nil
	case batch.Batch(head[:]).TimestampType() == batch.LogAppendTime:
		return h.MaxTimestamp, from, nil
	}
	whole := int64(h.Count) == int64(h.NextOffset()-h.BaseOffset)
	if whole && !replaced && (from <= h.BaseOffset || h.MaxTimestamp-h.BaseTimestamp <= toleranceMillis) {
		return max(h.BaseTimestamp, notKnown), from, nil // producers may write any number
	}
	data := make([]byte, h.Size)
	if n, err := region.ReadAt(data, 0); n < len(data) {
		return notKnown, from, fmt.Errorf("read the batch at %d: %w", from, err)
	}
	since = upToDate
	err = batch.Batch(data).Read(0, func(r *batch.Record) bool {
		if r.Offset >= from {
			since = max(r.Timestamp, notKnown)
		}
		return since == upToDate
	})
	return since, h.NextOffset(), err
}
