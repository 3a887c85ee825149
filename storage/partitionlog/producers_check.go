package partitionlog

import (
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// BatchMeta has what is needed to recognize a repetition of one of a producer's last batches.
type BatchMeta struct {
	BaseOffset, LastOffset protocol.Offset
	LastSequence           int32
	Timestamp              int64 // MaxTimestamp of the batch
}

// Producers is the table of the producer ids that wrote to a partition, with Kafka's rules for what they may
// write next. It has one owner.
type Producers struct{ table producers.Table }

// NewProducers returns an empty table that holds at most limit producers.
func NewProducers(limit int) *Producers { return &Producers{*producers.New(limit)} }

// Clone returns an independent copy of the table.
func (t *Producers) Clone() *Producers { return &Producers{t.table.Clone()} }

// Len returns the number of producers.
func (t *Producers) Len() int { return t.table.Len() }

// Update takes note of an appended batch.
func (t *Producers) Update(b batch.Batch) { t.table.Update(b) }

// Expire is Log.ExpireProducers for this table.
func (t *Producers) Expire(before int64) int { return t.table.Expire(before) }

// Check tells what to do with a batch that a client sent, by Kafka's rules: a *BatchMeta if it is one of the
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
func (t *Producers) Check(b batch.Batch) (duplicateOf *BatchMeta, err error) {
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
	if p := t.table.Find(id); p != nil && p.InTransaction() && !b.IsTransactional() {
		return nil, protocol.Errorf(protocol.InvalidTxnState,
			"producer %d has an open transaction, which the batch is not part of", id)
	}
	return nil, nil
}

// checkEpoch fences older epochs of a producer.
func (t *Producers) checkEpoch(id int64, epoch int16) error {
	if p := t.table.Find(id); p != nil && epoch < p.Epoch {
		return protocol.Errorf(protocol.InvalidProducerEpoch,
			"epoch of producer %d is %d, which is below the last seen epoch %d", id, epoch, p.Epoch)
	}
	return nil
}

// CheckSequence is Check for a batch of which the parts are given.
func (t *Producers) CheckSequence(
	id int64, epoch int16, first, last int32,
) (duplicateOf *BatchMeta, err error) {
	p := t.table.Find(id)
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
			return new(BatchMeta(*m)), nil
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
func (t *Producers) CheckMarker(m TransactionMarker) error {
	if err := t.checkEpoch(m.ProducerID, m.ProducerEpoch); err != nil {
		return err
	}
	p := t.table.Find(m.ProducerID)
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
func (t *Producers) InTransaction(id int64, epoch int16) bool {
	p := t.table.Find(id)
	return p != nil && p.InTransaction() && p.Epoch == epoch
}

// Full reports whether so many transactions are open that no other one may begin: open ones are never
// forgotten, and would exceed the limit of the table.
func (t *Producers) Full() bool { return len(t.table.Open) >= t.table.Limit }

// Wrote reports whether batches of a producer's present epoch are known.
func (t *Producers) Wrote(id int64) bool {
	p := t.table.Find(id)
	return p != nil && p.Count > 0
}

// Knows reports whether the table has a producer, with or without a batch in its present epoch.
func Knows(t *Producers, id int64) bool { return t.table.Find(id) != nil }

// EachTransaction calls fn for the open transactions with their first offsets, the oldest first.
func (t *Producers) EachTransaction(fn func(producer int64, first protocol.Offset)) {
	for _, open := range t.table.Open {
		fn(open.Producer, open.First)
	}
}

// EachOpen calls fn for the producers that have an open transaction, with their epochs.
func (t *Producers) EachOpen(fn func(id int64, epoch int16)) {
	for _, open := range t.table.Open {
		fn(open.Producer, t.table.Find(open.Producer).Epoch)
	}
}

// Silent returns the latest time, at most a given one, that Expire may use without forgetting a producer that
// has written at or after an offset. A producer that copies old records from elsewhere uses their old
// timestamps, and is not silent for that.
func (t *Producers) Silent(before int64, since protocol.Offset) int64 {
	t.table.Each(func(p *producers.Producer) {
		if p.Updated >= since {
			before = min(before, p.LastTimestamp)
		}
	})
	return before
}

// ProducerState is what an administrator is told about a producer (KIP-664).
type ProducerState struct {
	ID               int64
	Epoch            int16
	LastSequence     int32           // -1 if no batch of this epoch is known
	LastTimestamp    int64           // milliseconds since the epoch
	CoordinatorEpoch int32           // of the last transaction marker, -1 if there was none
	TransactionStart protocol.Offset // of the open transaction, NoOffset if there is none
}

// Each calls fn for the producers in no order.
func (t *Producers) Each(fn func(ProducerState)) {
	t.table.Each(func(p *producers.Producer) {
		fn(ProducerState{
			ID: p.ID, Epoch: p.Epoch, LastSequence: p.LastSequence(), LastTimestamp: p.LastTimestamp,
			CoordinatorEpoch: p.CoordinatorEpoch, TransactionStart: p.TxnFirstOffset,
		})
	})
}
