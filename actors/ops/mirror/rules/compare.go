package rules

import (
	"bytes"
	"errors"
	"fmt"
	"hash/maphash"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Comparison reads a range of offsets from both logs and finds the first difference between their records.
// Batches that are equal as they are need no decompression; that is nearly all of them.
type Comparison struct {
	Source, Copy *LogReader
	From         protocol.Offset // Records before it are ignored.

	// Compacted says that each log may have lost records whose key has a newer one. Up to Settled both may,
	// and from there on only the source: the copy was not compacted yet.
	Compacted bool
	Settled   protocol.Offset

	Equal     int64           // Run counts the records that both logs have.
	DiffersAt protocol.Offset // Run sets it to the offset of the first difference.

	seed  maphash.Seed
	stale staleKeys // It tracks nothing unless a KeyComparison has set it.
}

// ErrDifferent says that the copy is not one of the source's log.
var ErrDifferent = errors.New("the records differ")

// entry stands for one record.
type entry struct {
	offset    protocol.Offset
	sum       uint64
	key       uint64 // its hash
	tombstone bool
}

// peek returns the next record without consuming it, or false at the end.
func (r *LogReader) peek(seed maphash.Seed, from protocol.Offset) (entry, bool, error) {
	for len(r.left) == 0 {
		b, err := r.Head()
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

// Run compares everything and returns an ErrDifferent at the first difference.
func (c *Comparison) Run() error {
	if c.seed == (maphash.Seed{}) {
		c.seed = maphash.MakeSeed()
	}
	for {
		if same, err := c.skipEqual(); err != nil {
			return err
		} else if same {
			continue
		}
		ours, more, err := c.Copy.peek(c.seed, c.From)
		if err != nil {
			return err
		}
		theirs, also, err := c.Source.peek(c.seed, c.From)
		switch {
		case err != nil:
			return err
		case !more && !also:
			return nil
		case more && also && ours == theirs:
			c.Equal++
			delete(c.stale.offsets, ours.key)
			c.Copy.left, c.Source.left = c.Copy.left[1:], c.Source.left[1:]
		case more && also && ours.offset == theirs.offset:
			c.DiffersAt = ours.offset
			return fmt.Errorf("%w at offset %d", ErrDifferent, ours.offset)
		case !also || more && ours.offset < theirs.offset:
			if !c.Compacted && ours.offset >= c.Source.start {
				c.DiffersAt = ours.offset
				return fmt.Errorf("%w: only the copy has one at offset %d", ErrDifferent, ours.offset)
			}
			if err := c.stale.add(ours); err != nil {
				return err
			}
			c.Copy.left = c.Copy.left[1:]
		default:
			if (!c.Compacted || theirs.offset >= c.Settled) && theirs.offset >= c.Copy.start {
				c.DiffersAt = theirs.offset
				return fmt.Errorf("%w: the copy has none at offset %d", ErrDifferent, theirs.offset)
			}
			c.Source.left = c.Source.left[1:]
		}
	}
}

// skipEqual passes a batch that both logs have in the same bytes.
func (c *Comparison) skipEqual() (bool, error) {
	if len(c.Copy.left) > 0 || len(c.Source.left) > 0 || len(c.stale.offsets) > 0 {
		return false, nil
	}
	ours, err := c.Copy.Head()
	if err != nil {
		return false, err
	}
	theirs, err := c.Source.Head()
	inside := ours != nil && ours.BaseOffset() >= c.From && ours.LastOffset() < c.Copy.until
	if err != nil || !inside || theirs == nil || !equal(ours, theirs) {
		return false, err
	}
	c.Equal += int64(ours.Count())
	c.Copy.queue, c.Source.queue = c.Copy.queue[1:], c.Source.queue[1:]
	return true, nil
}

// equal reports whether two batches have identical records, without decompressing them.
func equal(a, b batch.Batch) bool {
	return a.BaseOffset() == b.BaseOffset() && a.Count() == b.Count() && a.Codec() == b.Codec() &&
		a.BaseTimestamp() == b.BaseTimestamp() && a.TimestampType() == b.TimestampType() &&
		(a.TimestampType() == batch.CreateTime || a.MaxTimestamp() == b.MaxTimestamp()) &&
		bytes.Equal(a[batch.HeaderSize:], b[batch.HeaderSize:])
}
