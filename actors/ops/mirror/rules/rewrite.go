package rules

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Rewriter turns the batches of a log, as consumers fetch them, into those of an imported copy, which has
// no producers and no transactions. Both cover the same offsets, without a gap.
type Rewriter struct {
	Covered protocol.Offset // It is the next offset that the copy needs.
	Seen    protocol.Offset // It is the next offset to fetch: what is between has nothing to copy.
	Gaps    bool            // Compaction has removed records from what was fetched.
}

// NewRewriter returns a Rewriter for a copy that ends at an offset.
func NewRewriter(end protocol.Offset) *Rewriter { return &Rewriter{Covered: end, Seen: end} }

// Rewrite returns the batches to write for a fetch at w.Seen. They share memory with records.
func (w *Rewriter) Rewrite(records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction) (
	[]batch.Batch, error,
) {
	var copies []batch.Batch
	before := w.Covered
	err := w.each(records, aborted, func(b batch.Batch) error {
		if err := CheckGap(before, b.BaseOffset()); err != nil { // The bound is for all gaps together.
			return err
		}
		if b.BaseOffset() < w.Covered {
			return fmt.Errorf("the batch at offset %d goes on beyond %d, where the copy ends: "+
				"delete the copy to import it anew", b.BaseOffset(), w.Covered)
		}
		var err error
		if copies, err = AppendFillers(copies, w.Covered, b.BaseOffset()); err != nil {
			return err
		}
		w.Covered = b.NextOffset()
		copies = append(copies, b.Copied())
		return nil
	})
	return copies, err
}

// each calls fn for the committed batches from w.Seen on, and advances w.Seen past the last batch.
func (w *Rewriter) each(
	records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction, fn func(batch.Batch) error,
) error {
	uncommitted := batch.NewAborted(aborted)
	for len(records) > 0 {
		b, rest, err := NextBatch(records, w.Seen)
		if b == nil || err != nil {
			return err
		}
		records = rest
		next := b.NextOffset()
		w.Gaps = w.Gaps || ShowsGap(b, w.Seen)
		drop := uncommitted.Hides(b) || b.Count() == 0
		if next > w.Seen && !drop {
			if err := fn(b); err != nil {
				return err
			}
		}
		w.Seen = max(w.Seen, next)
	}
	return nil
}

// Finish returns empty batches that fill the remaining offsets up to end.
func (w *Rewriter) Finish(end protocol.Offset) ([]batch.Batch, error) {
	rest, err := AppendFillers(nil, w.Covered, end)
	w.Covered, w.Seen = max(w.Covered, end), max(w.Seen, end)
	return rest, err
}
