package partition

import (
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Preparer validates the requests that the leader is about to propose, and assigns their offsets. It tracks
// the tail of the log: everything applied plus everything proposed since, in order. Only the core of the
// Raft group calls it, and it lives for one term of leadership.
//
// Invariant: next is the offset that the following batch gets, provided that all earlier proposals commit.
// If one does not, this replica has lost its leadership and the Preparer is discarded.
type Preparer struct {
	epoch            protocol.LeaderEpoch
	latest           protocol.LeaderEpoch // of the last batch
	baseTerm         uint64               // 0 unless the partition is a copy; see leader_epochs.go
	next             protocol.Offset
	proposed         *proposedEnds
	start            protocol.Offset
	producers        *partitionlog.Producers
	known            *transactions // the published state of producers
	unknownProducers unknownProducers
	swept            protocol.Offset // next at the last producer expiry, or when the term began
	shares           shares.Tail
	remote           remoteTail
	copy             CopyState
	session          uint64         // of the fetcher whose batches are taken; 0: none
	sessions         uint32         // that have begun in this term
	config           func() *Config // returns the current topic configuration
	replica          *Replica       // for what the state machine has published
	topic            string
	account          *capacity.Account
}

// proposedEnds publishes where the leader's proposals end; see Replica.LogEnd.
type proposedEnds struct {
	all    atomic.Int64
	copied atomic.Int64 // of those with an epoch from copyEpoch that is not the term
}

var _ applier.Preparer = (*Preparer)(nil)

// Prepare implements applier.Preparer.
func (p *Preparer) Prepare(request any) applier.Prepared {
	if answer, closed := p.guard(request); closed {
		return answer
	}
	switch r := request.(type) {
	case Append:
		return p.prepareAppend(r)
	case AppendCopied:
		return p.prepareCopied(r)
	case EndTransaction:
		return p.prepareEndTransaction(r)
	case DeleteRecords:
		return p.prepareDeleteRecords(r)
	case ExpireProducers:
		return p.prepareExpireProducers(r)
	case DescribeProducers:
		return applier.Prepared{Answer: DescribedProducers{Producers: new(p.producers.Clone())}}
	case InitShares, WriteShares, ReadShares, DeleteShares:
		return p.prepareShares(r)
	case ChangeRemote:
		return p.prepareChangeRemote(r)
	case Follow:
		return p.prepareFollow()
	case NoteSource:
		return p.prepareNoteSource(r)
	case ApproachCopy:
		return p.prepareApproach(r)
	default:
		panic(fmt.Sprintf("BUG: got request %T, want one that package partition lists", request))
	}
}

// prepareAppend assigns offsets to a batch.
func (p *Preparer) prepareAppend(r Append) applier.Prepared {
	if r.Epoch != 0 && r.Epoch != p.epoch {
		return applier.Prepared{Err: group.ErrNotLeader{}}
	}
	b := r.Batch
	if err := p.checkPlace(b); err != nil {
		return refuse(err)
	}
	original, err := p.producers.Check(b)
	if original != nil {
		return p.answerDuplicate(b, original)
	}
	if err == nil && b.IsTransactional() {
		err = p.admit(r)
	}
	if err != nil {
		return refuse(err)
	}
	if b.HasProducer() && b.BaseSequence() >= 0 && !p.producers.Wrote(b.ProducerID()) {
		if err := p.admitProducer(b); err != nil {
			return applier.Prepared{Err: err}
		}
	}
	p.unknownProducers.forget(b)
	if b.IsTransactional() {
		p.known.begun(b.ProducerID(), b.ProducerEpoch())
	}
	return p.stamp(b, p.epoch)
}

// admitProducer checks the batch of a producer that has none in this partition.
func (p *Preparer) admitProducer(b batch.Batch) error {
	if !p.producers.Knows(b.ProducerID()) {
		if refusal := p.account.Admit(capacity.Producers, p.topic, capacity.ProducerBytes); refusal != nil {
			p.unknownProducers.forget(b) // A later batch must not pass as the retry of the first one.
			return refusal
		}
	}
	if b.BaseSequence() > 0 {
		return p.unknownProducers.check(b)
	}
	return nil
}

// checkPlace refuses a batch that names another offset than the next one.
func (p *Preparer) checkPlace(b batch.Batch) *protocol.Error {
	if place, placed := b.Place(); placed && place != p.next {
		return protocol.Errorf(protocol.OffsetOutOfRange,
			"the batch belongs at offset %d, and the next one is %d", place, p.next)
	}
	return nil
}

// refuse rejects a request that conflicts with the leader's state, once a quorum has confirmed the leader.
// A deposed leader lacks the batches that its successor has appended, and would see a sequence gap where
// there is none.
func refuse(err error) applier.Prepared { return applier.Prepared{Err: err, Confirm: true} }

// admit accepts a transactional batch if its transaction is open in this partition, or has been verified.
func (p *Preparer) admit(r Append) error {
	id, epoch := r.Batch.ProducerID(), r.Batch.ProducerEpoch()
	switch {
	case p.producers.InTransaction(id, epoch):
		return nil
	case p.producers.Full():
		return protocol.Errorf(protocol.NotEnoughReplicas, "too many transactions are open in the partition")
	}
	return p.known.admit(r.Batch, r.Verification, p.producers.Wrote(id))
}

// stamp writes the offset and leader epoch into a batch. The batch's CRC does not cover these fields. It
// was verified or computed before the batch came here, so the WAL reuses it instead of summing the bytes
// again.
func (p *Preparer) stamp(b batch.Batch, epoch protocol.LeaderEpoch) applier.Prepared {
	b.Stamp(p.next, epoch)
	p.producers.Update(b)
	p.next, p.latest = b.NextOffset(), epoch
	if p.proposed.all.Store(int64(p.next)); epoch != p.epoch {
		p.proposed.copied.Store(int64(p.next))
	}
	return applier.Prepared{Data: b, Sum: wal.Sum{Bytes: uint32(b.Summed()), CRC: b.CRC()}}
}

// prepareEndTransaction builds the transaction marker. The marker is written even if no transaction is open
// here, because the transaction may have written nothing to this partition, or the marker may be a retry.
func (p *Preparer) prepareEndTransaction(r EndTransaction) applier.Prepared {
	if err := p.producers.CheckMarker(r.TransactionMarker); err != nil {
		return refuse(err)
	}
	if r.Expected != nil && !p.hasProducer(&r) {
		return refuse(protocol.Errorf(protocol.InvalidTxnState,
			"the transaction of producer %d has ended or gone on", r.ProducerID))
	}
	return p.stampMarker(r)
}

func (p *Preparer) stampMarker(r EndTransaction) applier.Prepared {
	p.known.ended(r.TransactionMarker)
	return p.stamp(MarkerOf(r), p.epoch)
}

// MarkerOf returns the control batch that a request asks for.
func MarkerOf(r EndTransaction) batch.Batch {
	return batch.Build(batch.Options{
		Producer:      &batch.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch, Sequence: batch.NoSequence},
		Transactional: true,
		Control:       true,
	}, batch.Marker(r.Commit, r.CoordinatorEpoch, r.Time))
}

// hasProducer reports whether the producer of a marker is in the state that the marker expects.
func (p *Preparer) hasProducer(m *EndTransaction) bool {
	got := p.producers.Find(m.ProducerID)
	return got != nil && got.Epoch == m.ProducerEpoch &&
		*m.Expected == ProducerState{got.LastSequence(), got.LastTimestamp, got.TxnFirstOffset}
}

// prepareDeleteRecords checks the wanted log start against the tail. KIP-107 allows offsets up to the high
// watermark; everything proposed before this request also commits before it, so the tail takes its place.
func (p *Preparer) prepareDeleteRecords(r DeleteRecords) applier.Prepared {
	if r.Session != 0 && r.Session != p.session { // The offsets may belong to this cluster's producers by now.
		return applier.Prepared{Err: ErrSessionEnded}
	}
	wanted := r.Offset
	if wanted == -1 {
		wanted = p.next
	}
	if wanted < 0 || wanted > p.next {
		return refuse(protocol.Errorf(protocol.OffsetOutOfRange,
			"offset %d is not in the log, which ends at %d", r.Offset, p.next))
	}
	if wanted <= p.start {
		return applier.Prepared{Answer: DeletedRecords{LowWatermark: p.start}, Wait: true}
	}
	p.start = wanted
	return applier.Prepared{Data: encodeAdvanceStart(wanted)}
}

// prepareExpireProducers also expires the producers in the Preparer's own state, against which new batches
// are checked. It keeps the producers that have written since the last expiry, and all others of the same
// age.
func (p *Preparer) prepareExpireProducers(r ExpireProducers) applier.Prepared {
	before := p.producers.Silent(r.Before, p.swept)
	p.swept = p.next
	if p.producers.Expire(before) == 0 {
		return applier.Prepared{Answer: ExpiredProducers{}}
	}
	return applier.Prepared{Data: encodeExpireProducers(before, p.next)}
}
