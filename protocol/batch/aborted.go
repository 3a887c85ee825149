package batch

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Aborted filters the batches of one fetch response for a read_committed consumer. The zero value hides only
// control batches.
type Aborted struct {
	pending  []kmsg.FetchResponseTopicPartitionAbortedTransaction // ascending
	aborting map[int64]bool                                       // producers in a transaction that was aborted
}

// NewAborted returns the filter for the aborted transactions of a fetch response. The response lists them in
// the order of their markers; NewAborted sorts all in place by first offset.
func NewAborted(all []kmsg.FetchResponseTopicPartitionAbortedTransaction) Aborted {
	slices.SortFunc(all, func(a, b kmsg.FetchResponseTopicPartitionAbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	return Aborted{pending: all}
}

// Hides reports whether b is a control batch or belongs to an aborted transaction. Such a transaction covers
// its producer's batches from its first offset to its abort marker. Batches must be passed in offset order.
func (a *Aborted) Hides(b Batch) bool {
	for len(a.pending) > 0 && a.pending[0].FirstOffset <= int64(b.LastOffset()) {
		if a.aborting == nil {
			a.aborting = map[int64]bool{}
		}
		a.aborting[a.pending[0].ProducerID] = true
		a.pending = a.pending[1:]
	}
	if b.IsControl() {
		if commit, ends := b.Ends(); ends && !commit {
			delete(a.aborting, b.ProducerID())
		}
		return true
	}
	return b.IsTransactional() && a.aborting[b.ProducerID()]
}
