package transaction

import (
	"math"
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// End holds the arguments of EndTxn.
type End struct {
	Producer   Producer
	Commit     bool
	TxnVersion int16 // transaction protocol version that the client uses
}

// End commits or aborts the transaction. fresh is as in Init. As in Add, the check for a transition in
// progress comes first: the producer may already use the new producer id that takes effect when the previous
// transaction completes, and a mapping error would make it give up its next transaction.
func (t *Transaction) End(now time.Time, r End, fresh int64) Step {
	switch {
	case t.busy():
		return refuse(protocol.ConcurrentTransactions)
	case r.TxnVersion < Version2:
		return t.endV0(now, r)
	}
	return t.endV2(now, r, fresh)
}

// endV0 handles EndTxn below transaction version 2.
//
//	state             commit              abort
//	Empty             INVALID_TXN_STATE   INVALID_TXN_STATE
//	Ongoing           PrepareCommit       PrepareAbort
//	CompleteCommit    none, it is done    INVALID_TXN_STATE
//	CompleteAbort     INVALID_TXN_STATE   none, it is done
func (t *Transaction) endV0(now time.Time, r End) Step {
	switch {
	case r.Producer.ID != t.record.Producer.ID:
		return refuse(protocol.InvalidProducerIDMapping)
	case r.Producer.Epoch != t.record.Producer.Epoch:
		return refuse(protocol.ProducerFenced)
	case t.record.State == Ongoing:
		next := t.prepared(now, r.Commit)
		next.ClientVersion = Version0
		return t.write(next, next.Producer)
	case t.record.State == CompleteCommit && r.Commit, t.record.State == CompleteAbort && !r.Commit:
		return Step{Producer: t.record.Producer}
	}
	return refuse(protocol.InvalidTxnState)
}

// endV2 handles EndTxn in transaction version 2, which increments the epoch. A request with the epoch
// from before the end is a retry. There are two exceptions: a commit that finds an abort was sent while the
// transaction was being aborted after its timeout, and a producer whose transaction was ended by another one
// is fenced.
//
//	state             commit                          abort
//	Empty             INVALID_TXN_STATE               PrepareAbort
//	Ongoing           PrepareCommit                   PrepareAbort
//	CompleteCommit    repeated: none, it is done      repeated: INVALID_TXN_STATE
//	                  else INVALID_TXN_STATE          else PrepareAbort
//	CompleteAbort     INVALID_TXN_STATE               repeated: none, it is done
//	                                                  else PrepareAbort
func (t *Transaction) endV2(now time.Time, r End, fresh int64) Step {
	current, state := t.record.Producer, t.record.State
	before := r.Producer.Epoch == t.record.LastEpoch
	renewed := before && r.Producer == Producer{t.record.Previous, maxEpoch} && current.Epoch == 0
	repeated := (state == CompleteCommit || state == CompleteAbort) &&
		(renewed || before && int(r.Producer.Epoch)+1 == int(current.Epoch))
	switch {
	case r.Producer.ID != current.ID && !renewed:
		return refuse(protocol.InvalidProducerIDMapping)
	case r.Producer.Epoch != current.Epoch && !repeated:
		return refuse(protocol.ProducerFenced)
	case state == Ongoing:
		return t.bump(now, r.Commit, fresh)
	case repeated && r.Commit == (state == CompleteCommit):
		return Step{Producer: current}
	case repeated || r.Commit:
		return refuse(protocol.InvalidTxnState)
	}
	return t.bump(now, false, fresh)
}

// fence aborts the ongoing transaction on behalf of InitProducerId. If another producer instance sent the
// request (other), the last epoch is cleared: a request of the old instance must fail as fenced, and must not
// pass for a retry of its own EndTxn. If the owner of the transaction sent it, the last epoch is kept, so
// that the owner can retry with that epoch and continue.
func (t *Transaction) fence(now time.Time, other bool, txnVersion int16, fresh int64) Step {
	step := t.Abort(now, txnVersion, fresh)
	if next, pending := t.Pending(); pending {
		if next.LastEpoch = t.record.Producer.Epoch; other {
			next.LastEpoch = NoEpoch
		}
	}
	return step
}

// Terminate identifies the transaction that an operator aborts. The producer alone would not: below
// transaction version 2, it keeps its epoch from one transaction to the next.
type Terminate struct {
	Producer Producer
	Started  int64 // Unix milliseconds
}

// Terminate aborts a transaction and fences its producer, as a new instance of the producer would. It fails
// with INVALID_TXN_STATE if that transaction is not the ongoing one. txnVersion and fresh are as in Init.
func (t *Transaction) Terminate(now time.Time, r Terminate, txnVersion int16, fresh int64) Step {
	switch {
	case t.busy():
		return refuse(protocol.ConcurrentTransactions)
	case t.record.State != Ongoing, r != Terminate{t.record.Producer, t.record.Started}:
		return refuse(protocol.InvalidTxnState)
	}
	return t.fence(now, true, txnVersion, fresh)
}

// Abort aborts an ongoing transaction on the coordinator's initiative, after a timeout or to fence the
// producer. fresh is as in Init. It returns the zero Step if there is nothing to abort.
func (t *Transaction) Abort(now time.Time, txnVersion int16, fresh int64) Step {
	if t.busy() || t.record.State != Ongoing {
		return Step{}
	}
	if txnVersion >= Version2 {
		step := t.bump(now, false, fresh)
		step.Producer = NoProducer
		return step
	}
	next := t.prepared(now, false)
	next.Producer.Epoch, next.LastEpoch = nextEpoch(next.Producer.Epoch), NoEpoch
	next.ClientVersion = Version0
	return t.write(next, NoProducer)
}

// bump writes PrepareCommit or PrepareAbort with the next producer epoch, even if no transaction is ongoing.
func (t *Transaction) bump(now time.Time, commit bool, fresh int64) Step {
	current := t.record.Producer
	if current.exhausted() && fresh == NoProducerID {
		return Step{NeedsID: true}
	}
	next := t.prepared(now, commit)
	next.Producer.Epoch, next.LastEpoch = nextEpoch(current.Epoch), current.Epoch
	next.ClientVersion = Version2
	if current.exhausted() {
		next.Next = fresh
	}
	if t.record.State != Ongoing {
		next.Started = now.UnixMilli()
	}
	return t.write(next, next.after())
}

// nextEpoch increments an epoch, saturating at math.MaxInt16, which fences every producer.
func nextEpoch(epoch int16) int16 { return int16(min(int(epoch)+1, math.MaxInt16)) }

func (t *Transaction) prepared(now time.Time, commit bool) Record {
	next := t.record
	next.State, next.Updated = PrepareAbort, now.UnixMilli()
	if commit {
		next.State = PrepareCommit
	}
	return next
}
