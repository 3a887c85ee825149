package transaction

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Step is the result of a request: a response, which may have to wait until a record is committed.
type Step struct {
	Code     protocol.Code
	Producer Producer // producer id and epoch for the response, or NoProducer
	Write    bool     // Pending must be committed before the response is sent
	NeedsID  bool     // nothing has changed; the call must be repeated with a fresh producer id
}

func refuse(code protocol.Code) Step { return Step{Code: code, Producer: NoProducer} }

// Transaction is the state of one transactional id.
//
// Invariants: at most one record is being written. In PrepareCommit and PrepareAbort, unmarked holds the
// partitions that still need a marker. In other states it is empty.
type Transaction struct {
	record   Record
	pending  *Record
	removing bool // the id is being removed: a tombstone is being written
	recorded bool // the log has a record of the id
	unmarked map[TopicPartition]struct{}
}

// New returns the state of a transactional id that has no record in the log.
func New() *Transaction { return &Transaction{record: none} }

// Restore returns the state of a transactional id from its latest record.
func Restore(r Record) *Transaction {
	t := &Transaction{record: r, recorded: true}
	t.resetUnmarked()
	return t
}

// Record returns the record in effect. It is committed, unless it completes a transaction.
func (t *Transaction) Record() *Record { return &t.record }

// Recorded reports whether the log has a record of the transactional id.
func (t *Transaction) Recorded() bool { return t.recorded }

// Pending returns the record that is being written. If writing is true, a nil record is a tombstone.
func (t *Transaction) Pending() (record *Record, writing bool) {
	return t.pending, t.pending != nil || t.removing
}

// busy reports whether a state transition is in progress, so that requests have to wait.
func (t *Transaction) busy() bool { return t.pending != nil || t.removing || t.record.State.Prepared() }

// Ending reports whether a commit or abort is in progress, from the write of its Prepare record until its
// Complete record is in effect.
func (t *Transaction) Ending() bool {
	if t.pending != nil {
		s := t.pending.State
		return s.Prepared() || s == CompleteCommit || s == CompleteAbort
	}
	return t.record.State.Prepared()
}

// write makes next the pending record. The returned response is valid once that record is committed.
func (t *Transaction) write(next Record, producer Producer) Step {
	if t.pending != nil || t.removing {
		panic(fmt.Sprintf("BUG: got a record in state %v while another one is being written", next.State))
	}
	if next.Producer.ID < 0 || next.Producer.Epoch < 0 {
		panic(fmt.Sprintf("BUG: got a record of producer %+v, want one that exists", next.Producer))
	}
	next.Previous = t.record.Producer.ID
	t.pending = &next
	return Step{Producer: producer, Write: true}
}

// Written applies the written record, or drops it if it was not committed. gone says that the id is not in
// the log any more.
func (t *Transaction) Written(committed bool) (gone bool) {
	next, removing := t.pending, t.removing
	t.pending, t.removing = nil, false
	switch {
	case !committed:
		return !t.recorded
	case removing:
		return true
	}
	t.record, t.recorded = *next, true
	t.resetUnmarked()
	return false
}

// resetUnmarked sets unmarked to all partitions of a prepared transaction, and clears it in other states.
func (t *Transaction) resetUnmarked() {
	t.unmarked = nil
	if !t.record.State.Prepared() {
		return
	}
	t.unmarked = make(map[TopicPartition]struct{}, len(t.record.Partitions))
	for _, tp := range t.record.Partitions {
		t.unmarked[tp] = struct{}{}
	}
}

// Unmarked returns the partitions that have not confirmed the end of the transaction, in order.
func (t *Transaction) Unmarked() []TopicPartition {
	left := make([]TopicPartition, 0, len(t.unmarked))
	for _, tp := range t.record.Partitions {
		if _, open := t.unmarked[tp]; open {
			left = append(left, tp)
		}
	}
	return left
}

// Marked records that a partition has written its transaction marker or no longer exists.
func (t *Transaction) Marked(tp TopicPartition) { delete(t.unmarked, tp) }

// Complete starts the write of CompleteCommit or CompleteAbort. It returns the zero Step while markers are
// missing or a record is being written.
func (t *Transaction) Complete(now time.Time) Step {
	if !t.record.State.Prepared() || len(t.unmarked) > 0 || t.pending != nil {
		return Step{}
	}
	next := t.record
	next.State = CompleteAbort
	if t.record.State == PrepareCommit {
		next.State = CompleteCommit
	}
	next.Producer = t.record.after()
	next.Next, next.Partitions, next.Updated = NoProducerID, nil, now.UnixMilli()
	return t.write(next, NoProducer)
}

// IsComplete reports whether the last transaction is complete, and no later record is being written.
func (t *Transaction) IsComplete() bool {
	return !t.busy() && (t.record.State == CompleteCommit || t.record.State == CompleteAbort)
}

// after returns the producer id and epoch that apply once the prepared transaction is complete.
func (r *Record) after() Producer {
	if r.Next != NoProducerID {
		return Producer{r.Next, 0}
	}
	return r.Producer
}

// TimedOut reports whether the transaction has taken too long, and can be aborted now.
func (t *Transaction) TimedOut(now time.Time) bool { return !t.busy() && t.record.timedOut(now) }

// Expire starts the write of a tombstone if the transactional id has been unused for the retention time.
func (t *Transaction) Expire(now time.Time, retention time.Duration) Step {
	if t.busy() || !t.recorded || !t.record.expired(now, retention) {
		return Step{}
	}
	t.removing = true
	return Step{Write: true}
}
