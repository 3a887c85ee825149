package partition

import (
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Verification permits a producer to begin a transaction in a partition, once the transaction coordinator
// has confirmed that the partition belongs to the transaction (KIP-890). It is valid until the
// transaction's first batch or a marker is appended.
type Verification struct {
	confirmed atomic.Int32 // epoch of the producer + 1; 0: not yet
}

// Confirm records the coordinator's confirmation for a producer epoch. Any goroutine may call it.
func (v *Verification) Confirm(epoch int16) {
	for {
		known := v.confirmed.Load()
		if known > int32(epoch) || v.confirmed.CompareAndSwap(known, int32(epoch)+1) {
			return
		}
	}
}

// Confirmed reports whether the coordinator has confirmed the transaction for this producer epoch.
func (v *Verification) Confirmed(epoch int16) bool { return v.confirmed.Load() == int32(epoch)+1 }

// transactions is the part of a leader's transaction state that is needed outside the Raft group: which
// transactions are open at the tail of the log, and which are being verified. The leader's Preparer updates
// it; any goroutine may read it.
//
// Without verification, a batch that arrives after the end of its transaction would open a hanging
// transaction, which the coordinator does not know and never ends. So before the first batch of a
// transaction the coordinator is asked whether the partition belongs to it:
//
//  1. A Verification is recorded here.
//  2. The coordinator responds that the transaction is ongoing and includes the partition, which
//     confirms the Verification.
//  3. The append carries the Verification.
//
// A marker written between 1 and 3 revokes the Verification, and the append is rejected. A marker written
// before 1 belongs to an earlier transaction, since the coordinator responded after it.
//
// With transaction.version 2 the marker of an earlier transaction may arrive between 1 and 2: the producer
// gets its next epoch as soon as the outcome is decided, and the coordinator responds once the markers are
// written. Such a marker revokes nothing. It carries the epoch of the next transaction, whereas the marker
// that ends that transaction has a higher epoch.
type transactions struct {
	open      sync.Map // producer id → epoch
	began     bool     // open has been used; accessed only on the leader's behalf
	verifying sync.Map // producer id → *verifying
	count     atomic.Int64
}

// verifying is the state of one pending verification. It is immutable: the next batch replaces it.
type verifying struct {
	verification *Verification
	epoch        int16
	lowest       int32 // the lowest base sequence of the batches with this epoch
	first        bool  // the first batch of an epoch must have sequence 0, see Verify
	since        int64 // milliseconds since the epoch
}

// The number of verifications of one replica is limited. Beyond that, those that are older than any request
// can be are forgotten. If a client invents producer ids, the partition accepts no new transactions for that
// long, and other producers that want to begin one have to retry.
const (
	maxVerifications  = 10_000
	verificationAgeMs = 60_000
)

// Verify returns the Verification that an append needs if it may be the first of its transaction, nil if the
// transaction has begun here. Unless it is confirmed already the caller asks the coordinator, and confirms
// it. first says that the protocol of the producer raises the epoch with every transaction, so that an
// unknown one begins with sequence 0. now is in milliseconds since the epoch.
func (r *Replica) Verify(producer int64, epoch int16, sequence int32, first bool, now int64,
) (*Verification, error) {
	t := &r.transactions
	for {
		// The leader marks a transaction as open and then drops its verification. A reader that looked in
		// the same order could miss both, and would ask the coordinator again.
		before, known := t.verifying.Load(producer)
		if seen, open := t.open.Load(producer); open {
			switch seen := seen.(int16); {
			case epoch == seen:
				return nil, nil
			case epoch < seen:
				return nil, protocol.Errorf(protocol.InvalidProducerEpoch,
					"epoch of producer %d is %d, which is below the last seen epoch %d", producer, epoch, seen)
			}
		}
		if !known {
			if !t.makeSpace(now) {
				return nil, protocol.Errorf(protocol.NotEnoughReplicas, "too many transactions begin at once")
			}
			fresh := &verifying{&Verification{}, epoch, sequence, first, now}
			if _, raced := t.verifying.LoadOrStore(producer, fresh); !raced {
				t.count.Add(1)
				return fresh.verification, nil
			}
			continue
		}
		next := before.(*verifying).with(epoch, sequence, now)
		if t.verifying.CompareAndSwap(producer, before, next) {
			return next.verification, nil
		}
	}
}

// with returns the state after one more batch.
func (v *verifying) with(epoch int16, sequence int32, now int64) *verifying {
	next := *v
	next.since = now
	if epoch > v.epoch || epoch == v.epoch && sequence < v.lowest {
		next.epoch, next.lowest = epoch, sequence
	}
	return &next
}

// makeSpace reports whether one more verification can be recorded. At the limit it first drops the expired
// ones.
func (t *transactions) makeSpace(now int64) bool {
	if t.count.Load() < maxVerifications {
		return true
	}
	t.verifying.Range(func(producer, one any) bool {
		if now-one.(*verifying).since > verificationAgeMs && t.verifying.CompareAndDelete(producer, one) {
			t.count.Add(-1)
		}
		return true
	})
	return t.count.Load() < maxVerifications
}

// reset starts over with the open transactions of a new leader. If there never was a transaction it does not
// touch the maps: each would take memory with the first use, and most partitions of most nodes have none.
func (t *transactions) reset(producers *partitionlog.Producers) {
	if t.began {
		t.open.Clear()
	}
	producers.EachOpen(t.noteOpen)
	if t.count.Load() == 0 {
		return
	}
	t.verifying.Range(func(producer, _ any) bool {
		t.forget(producer.(int64))
		return true
	})
}

// begun notes that a transactional batch was appended.
func (t *transactions) begun(id int64, epoch int16) {
	t.noteOpen(id, epoch)
	t.forget(id)
}

func (t *transactions) noteOpen(id int64, epoch int16) {
	t.began = true
	t.open.Store(id, epoch)
}

// ended records that a marker was appended, which withdraws an earlier verification.
func (t *transactions) ended(m partitionlog.TransactionMarker) {
	t.open.Delete(m.ProducerID)
	for {
		noted, _ := t.verifying.Load(m.ProducerID)
		v, _ := noted.(*verifying)
		if v == nil || m.Version >= 2 && v.epoch >= m.ProducerEpoch {
			return // nothing, or of a transaction that comes after the one that the marker ends
		}
		if t.verifying.CompareAndDelete(m.ProducerID, v) { // not one that was noted meanwhile
			t.count.Add(-1)
			return
		}
	}
}

func (t *transactions) forget(id int64) {
	if _, known := t.verifying.LoadAndDelete(id); known {
		t.count.Add(-1)
	}
}

// admit returns nil if a transactional batch may begin a transaction, by the rules of Kafka's UnifiedLog
// and ProducerAppendInfo. wrote is true if the producer's earlier batches are known. In that case Kafka,
// unlike this method, still checks the sequences seen during verification, and so rejects a batch that
// follows a late retry.
//
// A batch can overtake its predecessor while both are being verified. Kafka answers
// OUT_OF_ORDER_SEQUENCE_NUMBER, which some clients treat as data loss, so the error here is retriable. In
// contrast to unknownProducers, the retry is not accepted either, because the predecessor may still be
// waiting for the coordinator.
func (t *transactions) admit(b batch.Batch, with *Verification, wrote bool) error {
	known, _ := t.verifying.Load(b.ProducerID())
	v, _ := known.(*verifying)
	if v == nil || v.verification != with || !with.Confirmed(b.ProducerEpoch()) {
		return protocol.Errorf(protocol.InvalidTxnState, "the batch does not belong to an ongoing transaction")
	}
	first := b.BaseSequence()
	switch {
	case first == batch.NoSequence, wrote: // the next sequence is known
		return nil
	case first > v.lowest:
		return protocol.Errorf(protocol.NotEnoughReplicas,
			"sequence %d of producer %d has overtaken %d; retry after that", first, b.ProducerID(), v.lowest)
	case v.first && first != 0:
		return protocol.Errorf(protocol.OutOfOrderSequenceNumber,
			"first sequence of producer %d, which is not known here, is %d, not 0", b.ProducerID(), first)
	}
	return nil
}
