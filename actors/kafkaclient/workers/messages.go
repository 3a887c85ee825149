package workers

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/local/pull"
)

// Job delivers one record to a worker, which may keep the record. The worker gets its next Job after it has
// responded with the result of Done, Retry, RetryAfter or Reject, now or in a later turn.
type Job struct {
	Partition kafkaclient.Partition
	Record    pull.Record
	// Delivery counts the deliveries of the record to the group. It is 1 for the first.
	Delivery int

	attempt *attempt
}

// attempt identifies one Job, so that a repeated or late Outcome acknowledges nothing.
type attempt struct {
	worker   *worker
	record   *acquired
	started  time.Time
	received atomic.Bool // the only field that a worker touches
}

// Done returns the response that accepts the record as processed.
func (j Job) Done() Outcome { return Outcome{attempt: j.attempt, ack: accept} }

// Retry returns the response that asks for another delivery, to any worker of the group, after a pause that
// grows with Delivery. The worker is free meanwhile. At the last delivery it has the effect of Reject.
//
// A Job comes again with the same Delivery, for up to RetryPeriod, while all jobs fail, and after a last
// delivery that a stop or a lost connection may have brought forward. It does not if MaxDeliveries is set
// and RetryPeriod is not.
//
// In a queue, the broker's backoff is the pause, and a Job never comes again with the same Delivery, unless
// RetryPeriod or RetryDelay is set.
func (j Job) Retry() Outcome { return Outcome{attempt: j.attempt, ack: release, pause: byBackoff} }

// RetryAfter is like Retry with a pause of d, or none if d is not positive. The next delivery comes
// earlier if the member stops. At the last delivery it always has the effect of Reject. A queue adds its
// backoff to the pause.
func (j Job) RetryAfter(d time.Duration) Outcome {
	return Outcome{attempt: j.attempt, ack: release, pause: max(d, 0)}
}

// Reject returns the response that gives up the record. It goes to the dead-letter topic, if there is one.
// The causes are wrapped in the Err of the MemberEvent. Chronik also puts the first 1,024 bytes of their text
// into the dead letter's header __dlq.errors.message.
func (j Job) Reject(causes ...error) Outcome {
	outcome := Outcome{attempt: j.attempt, ack: reject}
	if cause := errors.Join(causes...); cause != nil { // Its methods run here, where a panic is the worker's.
		outcome.rejection = &rejection{fmt.Errorf("%w: %w", errRejected, cause), cause.Error()}
	}
	return outcome
}

// rejection is the cause of a Job.Reject.
type rejection struct {
	err  error // for the MemberEvent
	text string
}

// Outcome is the response to a Job. Only the methods of Job make a valid one.
type Outcome struct {
	attempt   *attempt
	ack       ackType
	pause     time.Duration // before a release
	rejection *rejection    // nil without a cause
}

// MarkReceived notes that a worker is about to handle a job. See Options.MarksReceived.
func MarkReceived(j Job) {
	if j.attempt != nil {
		j.attempt.received.Store(true)
	}
}

// ackType is an acknowledgement type, with Kafka's values.
type ackType int8

const (
	gap ackType = iota // the offset has no record
	accept
	release
	reject
	renew
)
