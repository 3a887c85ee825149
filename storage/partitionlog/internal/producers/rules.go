package producers

import (
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Check tells what to do with a batch that a client sent, by Kafka's rules: a *Batch if it is one of the
// producer's last five batches again, which is answered with the original offset; nil if it may be appended.
// Batches without a producer always may. Errors are for the client:
//
//	its epoch is below the one we know                     INVALID_PRODUCER_EPOCH
//	a new epoch does not begin with sequence 0             OUT_OF_ORDER_SEQUENCE_NUMBER
//	its sequence does not follow the last one              OUT_OF_ORDER_SEQUENCE_NUMBER
//	it is not part of the producer's open transaction      INVALID_TXN_STATE
//
// A producer that is not known may begin with any sequence: its records may have been deleted, or its state
// expired (KIP-360). A batch without a sequence, as coordinators write them, is checked by its epoch alone
// and is never a duplicate.
func (t *Table) Check(b batch.Batch) (duplicateOf *Batch, err error) {
	if !b.HasProducer() {
		return nil, nil
	}
	id, epoch := b.ProducerID(), b.ProducerEpoch()
	if b.BaseSequence() == batch.NoSequence {
		err = t.checkEpoch(id, epoch)
	} else {
		duplicateOf, err = t.CheckSequence(id, epoch, b.BaseSequence(), b.LastSequence())
	}
	if duplicateOf != nil || err != nil {
		return duplicateOf, err
	}
	if p := t.Find(id); p != nil && p.InTransaction() && !b.IsTransactional() {
		return nil, protocol.Errorf(protocol.InvalidTxnState,
			"producer %d has an open transaction, which the batch is not part of", id)
	}
	return nil, nil
}

// checkEpoch fences older epochs of a producer.
func (t *Table) checkEpoch(id int64, epoch int16) error {
	if p := t.Find(id); p != nil && epoch < p.Epoch {
		return protocol.Errorf(protocol.InvalidProducerEpoch,
			"epoch of producer %d is %d, which is below the last seen epoch %d", id, epoch, p.Epoch)
	}
	return nil
}

// CheckSequence is Check for a batch of which the parts are given.
func (t *Table) CheckSequence(
	id int64, epoch int16, first, last int32,
) (duplicateOf *Batch, err error) {
	p := t.Find(id)
	if p == nil {
		return nil, nil
	}
	if err := t.checkEpoch(id, epoch); err != nil {
		return nil, err
	}
	if epoch > p.Epoch {
		if first != 0 {
			return nil, protocol.Errorf(protocol.OutOfOrderSequenceNumber,
				"first sequence of producer %d in the new epoch %d is %d, not 0", id, epoch, first)
		}
		return nil, nil
	}
	for i := range p.Batches[:p.Count] {
		if m := &p.Batches[i]; m.FirstSequence() == first && m.LastSequence == last {
			return new(*m), nil
		}
	}
	if known := p.LastSequence(); !follows(known, first) {
		return nil, protocol.Errorf(protocol.OutOfOrderSequenceNumber,
			"sequence %d of producer %d does not follow %d", first, id, known)
	}
	return nil, nil
}

// follows reports whether next is the sequence number after last; they wrap at the largest int32.
func follows(last, next int32) bool {
	return int64(next) == int64(last)+1 || (last == math.MaxInt32 && next == 0)
}

// TransactionMarker is a marker that a coordinator wants to append to a log that takes part in a transaction.
type TransactionMarker struct {
	ProducerID       int64
	ProducerEpoch    int16
	CoordinatorEpoch int32
	// Version is that of the transaction protocol (transaction.version). From 2 on the coordinator raises the
	// epoch of the producer before it writes markers.
	Version int8
}

// CheckMarker reports whether a marker may be appended, by the rules of Kafka's ProducerAppendInfo. A
// producer that is not known may be given one.
//
//	its epoch is below the one we know                          INVALID_PRODUCER_EPOCH
//	version 2, and its epoch is that of the open transaction    INVALID_PRODUCER_EPOCH (KIP-890)
//	its coordinator is older than the last one                  TRANSACTION_COORDINATOR_FENCED
//
// With version 2 a marker with the epoch that we know is the same marker again if no transaction is open: the
// coordinator has not heard that it was written. Later, when the producer has gone on with that epoch, it
// would end the wrong transaction.
func (t *Table) CheckMarker(m TransactionMarker) error {
	if err := t.checkEpoch(m.ProducerID, m.ProducerEpoch); err != nil {
		return err
	}
	p := t.Find(m.ProducerID)
	if p == nil {
		return nil
	}
	if m.Version >= 2 && m.ProducerEpoch == p.Epoch && p.InTransaction() {
		return protocol.Errorf(protocol.InvalidProducerEpoch,
			"epoch of producer %d is %d, with which it writes the open transaction; its marker has a later one",
			m.ProducerID, m.ProducerEpoch)
	}
	if m.CoordinatorEpoch < p.CoordinatorEpoch {
		return protocol.Errorf(protocol.TransactionCoordinatorFenced,
			"epoch of the coordinator of producer %d is %d, which is below the last seen epoch %d",
			m.ProducerID, m.CoordinatorEpoch, p.CoordinatorEpoch)
	}
	return nil
}

// InTransaction reports whether a producer has an open transaction of this epoch.
func (t *Table) InTransaction(id int64, epoch int16) bool {
	p := t.Find(id)
	return p != nil && p.InTransaction() && p.Epoch == epoch
}

// Full reports whether so many transactions are open that no other one may begin: open ones are never
// forgotten, and would exceed the limit of the table.
func (t *Table) Full() bool { return len(t.Open) >= t.Limit }

// Wrote reports whether batches of a producer's present epoch are known.
func (t *Table) Wrote(id int64) bool {
	p := t.Find(id)
	return p != nil && p.Count > 0
}

// Knows reports whether the table has a producer, with or without a batch in its present epoch.
func (t *Table) Knows(id int64) bool { return t.Find(id) != nil }

// EachTransaction calls fn for the open transactions with their first offsets, the oldest first.
func (t *Table) EachTransaction(fn func(producer int64, first protocol.Offset)) {
	for _, open := range t.Open {
		fn(open.Producer, open.First)
	}
}

// EachOpen calls fn for the producers that have an open transaction, with their epochs.
func (t *Table) EachOpen(fn func(id int64, epoch int16)) {
	for _, open := range t.Open {
		fn(open.Producer, t.Find(open.Producer).Epoch)
	}
}

// Silent returns the latest time, at most a given one, that Expire may use without forgetting a producer that
// has written at or after an offset. A producer that copies old records from elsewhere uses their old
// timestamps, and is not silent for that.
func (t *Table) Silent(before int64, since protocol.Offset) int64 {
	t.Each(func(p *Producer) {
		if p.Updated >= since {
			before = min(before, p.LastTimestamp)
		}
	})
	return before
}
