package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// openTransaction is a transaction without a marker: the first of its records in this log, and its producer.
type openTransaction struct {
	first    protocol.Offset
	producer int64
}

// openTransactions are the open transactions of a log, ascending by first offset, one for each producer. The
// value is immutable; copies share its memory.
type openTransactions []openTransaction

// with returns the list with one transaction more.
func (o openTransactions) with(producer int64, first protocol.Offset) openTransactions {
	at := len(o)
	for at > 0 && o[at-1].first > first { // only out of a snapshot do they come in another order
		at--
	}
	more := make(openTransactions, 0, len(o)+1)
	more = append(append(more, o[:at]...), openTransaction{first, producer})
	return append(more, o[at:]...)
}

// without returns the list without the transaction of a producer, which begins at first if there is one.
func (o openTransactions) without(producer int64, first protocol.Offset) openTransactions {
	at, _ := slices.BinarySearchFunc(o, first, func(one openTransaction, first protocol.Offset) int {
		return int(max(-1, min(1, one.first-first)))
	})
	switch {
	case at >= len(o) || o[at] != openTransaction{first, producer}:
		return o
	case len(o) == 1:
		return nil
	case at == 0:
		return o[1:]
	}
	return slices.Concat(o[:at], o[at+1:])
}

// of returns the first offset of a producer's transaction.
func (o openTransactions) of(producer int64) (first protocol.Offset, open bool) {
	for i := range o {
		if o[i].producer == producer {
			return o[i].first, true
		}
	}
	return protocol.NoOffset, false
}

// follow tracks a transactional batch and returns the index entry of the transaction if the batch aborts one.
// The rest of a batch whose records compaction has removed begins no transaction: that was decided.
func (o *openTransactions) follow(h *batch.Header, kind int16) (e abortedEntry, aborted bool) {
	first, open := o.of(h.ProducerID)
	switch {
	case !h.IsControl() && !open && h.Count > 0:
		*o = o.with(h.ProducerID, h.BaseOffset)
	case h.IsControl() && open:
		*o = o.without(h.ProducerID, first)
		e = abortedEntry{h.ProducerID, first, h.LastOffset, o.stable(0, h.NextOffset())}
	}
	return e, h.IsControl() && open && kind == markerAbort
}

// followBatch is follow for any whole batch.
func (o *openTransactions) followBatch(b batch.Batch) (e abortedEntry, aborted bool) {
	if !b.IsTransactional() {
		return e, false
	}
	return o.follow(new(b.Header()), markerOf(b))
}

// stable returns the offset before which no transaction is open, in a log that goes from start to end.
func (o openTransactions) stable(start, end protocol.Offset) protocol.Offset {
	if len(o) == 0 {
		return end
	}
	return max(start, o[0].first)
}
