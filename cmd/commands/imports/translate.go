package imports

import (
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// translator turns the batches of a log, as consumers fetch them, into those of its copy. Both cover the same
// offsets, without a gap.
type translator struct {
	covered protocol.Offset // the next offset that the copy needs
	seen    protocol.Offset // the next offset to fetch: what is between has nothing to copy
	gaps    bool            // compaction has removed records from what was fetched
}

// translate returns the batches to write for a fetch at t.seen. They share memory with records.
func (t *translator) translate(records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction) (
	[]batch.Batch, error,
) {
	var copies []batch.Batch
	before := t.covered
	err := t.each(records, aborted, func(one batch.Batch) error {
		if one.BaseOffset()-before > largestHole { // of all holes together: each takes memory
			return errHole(before, one.BaseOffset())
		}
		if one.BaseOffset() < t.covered {
			return fmt.Errorf("the batch at offset %d goes on beyond %d, where the copy ends: "+
				"delete the copy to import it anew", one.BaseOffset(), t.covered)
		}
		var err error
		if copies, err = holes(copies, t.covered, one.BaseOffset()); err != nil {
			return err
		}
		t.covered = one.NextOffset()
		copies = append(copies, one.Copied())
		return nil
	})
	return copies, err
}

// each calls fn for the committed batches from t.seen on, and advances t.seen past the last batch.
func (t *translator) each(
	records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction, fn func(batch.Batch) error,
) error {
	uncommitted := batch.NewAborted(aborted)
	for len(records) > 0 {
		one, rest, err := batch.Split(records)
		if err != nil {
			return fmt.Errorf("offset %d: %w", t.seen, err)
		}
		if one == nil { // the last batch of a fetch may be cut off
			return nil
		}
		records = rest
		if one, err = one.ToV2(); err == nil {
			err = t.check(one)
		}
		if err != nil {
			return err
		}
		next := one.NextOffset()
		t.gaps = t.gaps || next > t.seen && protocol.Offset(one.Count()) < next-min(t.seen, one.BaseOffset())
		drop := uncommitted.Hides(one) || one.Count() == 0
		if next > t.seen && !drop {
			if err := fn(one); err != nil {
				return err
			}
		}
		t.seen = max(t.seen, next)
	}
	return nil
}

// check rejects a corrupt batch before rewriting would give it a valid CRC.
func (t *translator) check(b batch.Batch) error {
	if _, ok := batch.PeekHeader(b); !ok || b.LastOffset() == math.MaxInt64 || !b.VerifyCRC() {
		return fmt.Errorf("the batch after offset %d is damaged", t.seen)
	}
	return nil
}

// finish returns empty batches that fill the remaining offsets up to end.
func (t *translator) finish(end protocol.Offset) ([]batch.Batch, error) {
	rest, err := holes(nil, t.covered, end)
	t.covered, t.seen = max(t.covered, end), max(t.seen, end)
	return rest, err
}

// largestHole bounds an offset gap, at far more records than any real log has deleted.
const largestHole = 1 << 43

func errHole(from, until protocol.Offset) error {
	return fmt.Errorf("after offset %d comes %d, which cannot be right", from, until)
}

// holes appends empty batches that cover the offsets [from, until).
func holes(to []batch.Batch, from, until protocol.Offset) ([]batch.Batch, error) {
	if until-from > largestHole {
		return nil, errHole(from, until)
	}
	for from < until {
		last := min(until-1, from+math.MaxInt32)
		hole := batch.Filler(from, last, 0)
		hole.SetPlace(from)
		to, from = append(to, hole), last+1
	}
	return to, nil
}
