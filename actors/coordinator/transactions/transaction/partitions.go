package transaction

import (
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Add adds partitions to the transaction, beginning one if necessary. The check for a transition in progress
// comes first, because a producer with exhausted epochs may already use the id that takes effect when its
// previous transaction completes.
func (t *Transaction) Add(now time.Time, p Producer, partitions []TopicPartition, txnVersion int16) Step {
	switch {
	case t.busy():
		return refuse(protocol.ConcurrentTransactions)
	case p.ID != t.record.Producer.ID:
		return refuse(protocol.InvalidProducerIDMapping)
	case p.Epoch != t.record.Producer.Epoch:
		return refuse(protocol.ProducerFenced)
	}
	all, more := t.record.with(partitions)
	if t.record.State == Ongoing && !more {
		return refuse(protocol.None)
	}
	next := t.record
	if t.record.State != Ongoing {
		next.Started = now.UnixMilli()
	}
	next.State, next.Partitions, next.ClientVersion, next.Updated = Ongoing, all, txnVersion, now.UnixMilli()
	return t.write(next, NoProducer)
}

// Verify says for each partition whether it is part of this producer's transaction: None, or
// TRANSACTION_ABORTABLE. The second result fails the whole request. Pending writes are ignored, since the
// partition checks again when it appends.
func (t *Transaction) Verify(p Producer, partitions []TopicPartition) ([]protocol.Code, protocol.Code) {
	switch {
	case t.record.State.Prepared() && p == t.record.after():
		return nil, protocol.ConcurrentTransactions
	case p.ID != t.record.Producer.ID:
		return nil, protocol.InvalidProducerIDMapping
	case p.Epoch != t.record.Producer.Epoch:
		return nil, protocol.ProducerFenced
	case t.record.State.Prepared():
		return nil, protocol.ConcurrentTransactions
	}
	codes := make([]protocol.Code, len(partitions))
	for i, tp := range partitions {
		if !t.record.Has(tp) {
			codes[i] = protocol.TransactionAbortable
		}
	}
	return codes, protocol.None
}
