package transaction

import (
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Init holds the arguments of InitProducerId.
type Init struct {
	TimeoutMillis int32
	Expected      *Producer // id and epoch with which the client wants to continue (KIP-360); nil: none
}

// Init gives a producer an id and an epoch that nobody else has, which fences its predecessors. An ongoing
// transaction is aborted first, and the client retries. No producer gets the epoch of that abort, since the
// abort may still be in progress when the client begins again. Only the producer that owns the transaction
// may have it aborted with its id and epoch; one that was replaced would end the transaction of its
// successor.
//
// fresh is an unused producer id, NoProducerID if there is none yet. txnVersion is the cluster's
// transaction.version, which decides how an ongoing transaction is aborted.
func (t *Transaction) Init(now time.Time, r Init, txnVersion int16, fresh int64) Step {
	switch {
	case t.busy():
		return refuse(protocol.ConcurrentTransactions)
	case t.record.Producer.ID == NoProducerID:
		if fresh == NoProducerID {
			return Step{NeedsID: true}
		}
		t.record.Producer.ID = fresh
	case r.Expected != nil && !t.mayContinue(*r.Expected):
		return refuse(protocol.ProducerFenced)
	}
	if t.record.State == Ongoing {
		if r.Expected != nil && *r.Expected != t.record.Producer {
			return refuse(protocol.ProducerFenced)
		}
		step := t.fence(now, r.Expected == nil, txnVersion, fresh)
		step.Code = protocol.ConcurrentTransactions
		return step
	}
	producer, last, code := t.initialized(r.Expected, fresh)
	switch {
	case code != protocol.None:
		return refuse(code)
	case producer == NoProducer:
		return Step{NeedsID: true}
	}
	next := t.record
	next.State, next.Producer, next.LastEpoch = Empty, producer, last
	next.Next, next.Partitions, next.Started = NoProducerID, nil, NoTime
	next.Recovered = t.record.Recovered && producer.ID == t.record.Producer.ID
	next.TimeoutMillis, next.Updated = r.TimeoutMillis, now.UnixMilli()
	step := t.write(next, producer)
	if producer == t.record.Producer { // a retry, which may itself be retried
		t.pending.Previous = t.record.Previous
	}
	return step
}

// mayContinue reports whether a client may continue with its producer id. That is true of the current id, and
// of the previous id if its epochs are exhausted, since the client may have missed the response with the new
// id. A transactional id that this request has just created accepts any producer id.
func (t *Transaction) mayContinue(expected Producer) bool {
	current := t.record.Producer
	return current.Epoch == NoEpoch || expected.ID == current.ID ||
		expected.ID == t.record.Previous && expected.exhausted()
}

// initialized returns the producer id and epoch that InitProducerId assigns, and the last epoch to record. It
// returns NoProducer if a fresh producer id is needed.
//
//	epoch that the client has      epoch it gets      last epoch
//	none                           the next           none
//	the present one                the next           the present one
//	the last one                   the present one    stays: the answer to the same request got lost, or the
//	                                                  request had its transaction aborted
//	any other                      PRODUCER_FENCED
func (t *Transaction) initialized(expected *Producer, fresh int64) (Producer, int16, protocol.Code) {
	current := t.record.Producer
	ended := current.Epoch > maxEpoch && expected != nil && expected.Epoch == t.record.LastEpoch
	// Partitions would refuse an epoch that is used again, or drop its batches as duplicates.
	mayBeUsed := t.record.Recovered && expected == nil
	if mayBeUsed || current.exhausted() && (expected == nil || expected.Epoch == current.Epoch || ended) {
		last := NoEpoch
		if expected != nil {
			last = expected.Epoch
		}
		if fresh == NoProducerID {
			return NoProducer, last, protocol.None
		}
		return Producer{fresh, 0}, last, protocol.None
	}
	bumped := Producer{current.ID, current.Epoch + 1}
	switch {
	case expected == nil:
		return bumped, NoEpoch, protocol.None
	case current.Epoch == NoEpoch || expected.Epoch == current.Epoch:
		return bumped, current.Epoch, protocol.None
	case expected.Epoch == t.record.LastEpoch:
		return current, t.record.LastEpoch, protocol.None
	}
	return NoProducer, NoEpoch, protocol.ProducerFenced
}
