package imports

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"

	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// comparison reads a range of offsets from both logs and finds the first difference between their records.
// Batches that are equal as they are need no decompression; that is nearly all of them.
type comparison struct {
	source, copy *logReader
	from         protocol.Offset
	seed         maphash.Seed

	// compacted says that each log may have lost records whose key has a newer one. Up to settled both may,
	// and from there on only the source: the copy was not compacted yet.
	compacted bool
	settled   protocol.Offset

	stale staleKeys // tracks nothing unless compareKeys has set it
	equal int64     // records on both sides
}

// errDifferent says that the copy is not one of the source's log.
var errDifferent = errors.New("the records differ")

// logReader iterates over the committed records of a partition.
type logReader struct {
	// also returns the offset at which the log continues
	fetch func(from protocol.Offset) (logreader.Fetched, protocol.Offset, error)
	next  protocol.Offset
	until protocol.Offset
	start protocol.Offset // what is before it has been deleted
	queue []batch.Batch
	left  []entry // of a batch that was taken apart
}

// entry stands for one record.
type entry struct {
	offset    protocol.Offset
	sum       uint64
	key       uint64 // its hash
	tombstone bool
}

// logReader returns a reader for the offsets [from, until) of a partition.
func (c *cluster) logReader(ctx context.Context, at topicPartition, from, until protocol.Offset) *logReader {
	fetch := func(next protocol.Offset) (logreader.Fetched, protocol.Offset, error) {
		return c.fetch(ctx, at, next)
	}
	return &logReader{next: from, until: until, fetch: fetch}
}

// head returns the next batch with committed records, nil after the last one.
func (r *logReader) head() (batch.Batch, error) {
	for idle := 0; len(r.queue) == 0 && r.next < r.until; {
		found, next, err := r.fetch(r.next)
		if err != nil {
			return nil, err
		}
		if next > r.next {
			r.next, r.start = next, next
			continue
		}
		before := r.next
		if r.queue, r.next, err = committed(found, r.next); err != nil {
			return nil, err
		}
		if idle++; r.next > before {
			idle = 0
		} else if idle > 100 {
			return nil, fmt.Errorf("nothing comes from offset %d on", r.next)
		}
	}
	if len(r.queue) == 0 || r.queue[0].BaseOffset() >= r.until {
		return nil, nil
	}
	return r.queue[0], nil
}

// all yields the remaining batches with committed records. An error is the last thing that it yields.
func (r *logReader) all(yield func(batch.Batch, error) bool) {
	for {
		b, err := r.head()
		if b == nil && err == nil || !yield(b, err) || err != nil {
			return
		}
		r.queue = r.queue[1:]
	}
}

// committed returns the batches of a fetch that have committed records, and the offset behind the last batch.
func committed(found logreader.Fetched, next protocol.Offset) ([]batch.Batch, protocol.Offset, error) {
	t := translator{covered: next, seen: next}
	var all []batch.Batch
	err := t.each(found.RecordBatches, found.AbortedTransactions, func(b batch.Batch) error {
		all = append(all, b)
		return nil
	})
	return all, t.seen, err
}

// peek returns the next record without consuming it, or false at the end.
func (r *logReader) peek(seed maphash.Seed, from protocol.Offset) (entry, bool, error) {
	for len(r.left) == 0 {
		b, err := r.head()
		if b == nil || err != nil {
			return entry{}, false, err
		}
		r.queue = r.queue[1:]
		if r.left, err = entries(b, seed, from, r.until); err != nil {
			return entry{}, false, err
		}
	}
	return r.left[0], true, nil
}

// entries returns the records of a batch within a range of offsets.
func entries(b batch.Batch, seed maphash.Seed, from, until protocol.Offset) ([]entry, error) {
	var all []entry
	var sum maphash.Hash
	sum.SetSeed(seed)
	part := func(data []byte) { // its length keeps "ab","c" apart from "a","bc", and null from empty
		maphash.WriteComparable(&sum, len(data))
		maphash.WriteComparable(&sum, data == nil)
		_, _ = sum.Write(data) // it never fails
	}
	err := b.Records(func(r batch.Record) bool {
		if r.Offset < from || r.Offset >= until {
			return true
		}
		sum.Reset()
		maphash.WriteComparable(&sum, r.Timestamp)
		part(r.Key)
		part(r.Value)
		for _, header := range r.Headers {
			part([]byte(header.Key))
			part(header.Value)
		}
		all = append(all, entry{r.Offset, sum.Sum64(), maphash.Bytes(seed, r.Key), r.Value == nil})
		return true
	})
	return all, err
}

// run compares everything and returns an errDifferent at the first difference.
func (c *comparison) run() error {
	if c.seed == (maphash.Seed{}) {
		c.seed = maphash.MakeSeed()
	}
	for {
		if same, err := c.skipEqual(); err != nil {
			return err
		} else if same {
			continue
		}
		ours, more, err := c.copy.peek(c.seed, c.from)
		if err != nil {
			return err
		}
		theirs, also, err := c.source.peek(c.seed, c.from)
		switch {
		case err != nil:
			return err
		case !more && !also:
			return nil
		case more && also && ours == theirs:
			c.equal++
			delete(c.stale.offsets, ours.key)
			c.copy.left, c.source.left = c.copy.left[1:], c.source.left[1:]
		case more && also && ours.offset == theirs.offset:
			return fmt.Errorf("%w at offset %d", errDifferent, ours.offset)
		case !also || more && ours.offset < theirs.offset:
			if !c.compacted && ours.offset >= c.source.start {
				return fmt.Errorf("%w: only the copy has one at offset %d", errDifferent, ours.offset)
			}
			if err := c.stale.add(ours); err != nil {
				return err
			}
			c.copy.left = c.copy.left[1:]
		default:
			if (!c.compacted || theirs.offset >= c.settled) && theirs.offset >= c.copy.start {
				return fmt.Errorf("%w: the copy has none at offset %d", errDifferent, theirs.offset)
			}
			c.source.left = c.source.left[1:]
		}
	}
}

// skipEqual passes a batch that both logs have in the same bytes.
func (c *comparison) skipEqual() (bool, error) {
	if len(c.copy.left) > 0 || len(c.source.left) > 0 || len(c.stale.offsets) > 0 {
		return false, nil
	}
	ours, err := c.copy.head()
	if err != nil {
		return false, err
	}
	theirs, err := c.source.head()
	inside := ours != nil && ours.BaseOffset() >= c.from && ours.LastOffset() < c.copy.until
	if err != nil || !inside || theirs == nil || !equal(ours, theirs) {
		return false, err
	}
	c.equal += int64(ours.Count())
	c.copy.queue, c.source.queue = c.copy.queue[1:], c.source.queue[1:]
	return true, nil
}

// equal reports whether two batches have identical records, without decompressing them.
func equal(a, b batch.Batch) bool {
	return a.BaseOffset() == b.BaseOffset() && a.Count() == b.Count() && a.Codec() == b.Codec() &&
		a.BaseTimestamp() == b.BaseTimestamp() && a.TimestampType() == b.TimestampType() &&
		(a.TimestampType() == batch.CreateTime || a.MaxTimestamp() == b.MaxTimestamp()) &&
		bytes.Equal(a[batch.HeaderSize:], b[batch.HeaderSize:])
}
