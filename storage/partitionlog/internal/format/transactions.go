package format

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// openTransaction is a transaction without a marker: the first of its records in this log, and its producer.
type openTransaction struct {
	First    protocol.Offset
	Producer int64
}

// OpenTransactions are the open transactions of a log, ascending by first offset, one for each producer. The
// value is immutable; copies share its memory.
type OpenTransactions []openTransaction

// With returns the list with one transaction more.
func (o OpenTransactions) With(producer int64, first protocol.Offset) OpenTransactions {
	at := len(o)
	for at > 0 && o[at-1].First > first { // only out of a snapshot do they come in another order
		at--
	}
	more := make(OpenTransactions, 0, len(o)+1)
	more = append(append(more, o[:at]...), openTransaction{first, producer})
	return append(more, o[at:]...)
}

// Without returns the list without the transaction of a producer, which begins at first if there is one.
func (o OpenTransactions) Without(producer int64, first protocol.Offset) OpenTransactions {
	at, _ := slices.BinarySearchFunc(o, first, func(one openTransaction, first protocol.Offset) int {
		return int(max(-1, min(1, one.First-first)))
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

// Of returns the first offset of a producer's transaction.
func (o OpenTransactions) Of(producer int64) (first protocol.Offset, open bool) {
	for i := range o {
		if o[i].Producer == producer {
			return o[i].First, true
		}
	}
	return protocol.NoOffset, false
}

// Follow tracks a transactional batch and returns the index entry of the transaction if the batch aborts one.
// The rest of a batch whose records compaction has removed begins no transaction: that was decided.
func (o *OpenTransactions) Follow(h *batch.Header, kind int16) (e AbortedEntry, aborted bool) {
	first, open := o.Of(h.ProducerID)
	switch {
	case !h.IsControl() && !open && h.Count > 0:
		*o = o.With(h.ProducerID, h.BaseOffset)
	case h.IsControl() && open:
		*o = o.Without(h.ProducerID, first)
		e = AbortedEntry{h.ProducerID, first, h.LastOffset, o.Stable(0, h.NextOffset())}
	}
	return e, h.IsControl() && open && kind == MarkerAbort
}

// FollowBatch is follow for any whole batch.
func (o *OpenTransactions) FollowBatch(b batch.Batch) (e AbortedEntry, aborted bool) {
	if !b.IsTransactional() {
		return e, false
	}
	return o.Follow(new(b.Header()), MarkerOf(b))
}

// Stable returns the offset before which no transaction is open, in a log that goes from start to end.
func (o OpenTransactions) Stable(start, end protocol.Offset) protocol.Offset {
	if len(o) == 0 {
		return end
	}
	return max(start, o[0].First)
}

// The types of markers; other control records exist.
const (
	MarkerNone   int16 = -1
	MarkerAbort  int16 = 0
	MarkerCommit int16 = 1
)

// MarkerOf returns the type of a control batch: the key of its record is version int16 and type int16.
func MarkerOf(b batch.Batch) int16 {
	kind := MarkerNone
	if !b.IsControl() {
		return kind
	}
	_ = b.Entries(func(e batch.Entry) bool { // one that cannot be read is none
		if len(e.Key) >= 4 {
			kind = int16(binary.BigEndian.Uint16(e.Key[2:]))
		}
		return false
	})
	return kind
}
