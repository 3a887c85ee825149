package consumer

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Batch delivers the next records of a partition, in order. It has at least one record. The child gets the
// next Batch after it has responded with the result of one of the methods, now or in a later turn.
//
// The child may keep the records. It must not change those that its response leaves unfinished.
type Batch struct {
	Partition kafkaclient.Partition
	Records   []pull.Record
	// Attempt is 1 plus the number of failed deliveries of the first record. Each member counts for itself.
	Attempt int

	delivery *delivery
}

// delivery identifies one Batch, so that a repeated or late Done commits nothing.
type delivery struct {
	first, last int64 // the offsets of its first and its last record
	count       int
	sent        time.Time
	// A child touches only these fields. queued is how long the batch has waited for it, as for its start.
	received atomic.Bool
	queued   atomic.Int64
}

// age returns how long the child has had the batch, or how long the batch has waited for the child.
func (d *delivery) age(now time.Time) time.Duration {
	return now.Sub(d.sent).Abs() - time.Duration(d.queued.Load())
}

// Done returns the response that commits the batch and asks for the next. The output records are written in
// the same transaction as that commit, which needs the option ExactlyOnce. They get no Sent.
func (b Batch) Done(output ...producer.Send) Done { return Done{Output: output, delivery: b.delivery} }

// DoneBefore is like Done for the records whose offsets are below offset. The next Batch begins with the
// others. If no record is below offset, it has the effect of Retry, and must not have output.
func (b Batch) DoneBefore(offset int64, output ...producer.Send) Done {
	return Done{Output: output, delivery: b.delivery, verdict: finishBefore, offset: offset}
}

// Retry returns the response that finishes no record, and counts as a failed attempt. The same child gets the
// records again after a backoff, which grows from 20 ms to 10 s.
func (b Batch) Retry() Done { return Done{delivery: b.delivery, verdict: retry} }

// RetryAfter is like Retry with a delay in place of the backoff. The delay is at least 1 ms.
func (b Batch) RetryAfter(delay time.Duration) Done {
	return Done{delivery: b.delivery, verdict: retry, delay: max(delay, time.Millisecond)}
}

// Reject is like DoneBefore, and also sends the record at offset to the dead-letter topic, with cause in a
// header. If the group has no such topic, the record is not skipped, and its attempt has failed.
func (b Batch) Reject(offset int64, cause error, output ...producer.Send) Done {
	return Done{Output: output, delivery: b.delivery, verdict: reject, offset: offset, cause: cause}
}

// Done is the response to a Batch. Only the methods of Batch make a valid one.
type Done struct {
	Output []producer.Send

	delivery *delivery
	verdict  verdict
	offset   int64
	delay    time.Duration // 0 for the backoff
	cause    error
}

// verdict says which method of Batch has made a Done.
type verdict int8

const (
	finishAll verdict = iota
	finishBefore
	retry
	reject
)

// MarkReceived notes that a child is about to handle a batch. See Options.MarksReceived.
func MarkReceived(b Batch, now time.Time) {
	if d := b.delivery; d != nil && !d.received.Swap(true) {
		d.queued.Store(int64(now.Sub(d.sent)))
	}
}

// These messages go from a partition actor to the member, which alone may look into the claim.
type (
	// startFetching asks for the records from a position on. recreated says that the committed offset was
	// that of an earlier topic of the same name.
	startFetching struct {
		claim     *claim
		from      position
		recreated bool
	}
	// bufferFreed says that so many fetched bytes have left the buffer.
	bufferFreed struct {
		claim *claim
		bytes int
	}
	// processed says that all records before next are finished.
	processed struct {
		claim   *claim
		next    position
		retries *retries
	}
	// failed says why the partition does not advance. The failure has lasted for waited already.
	failed struct {
		claim   *claim
		event   kafkaclient.MemberEvent
		waited  time.Duration
		retries *retries
	}
	// deadLettered says that a record is in the dead-letter topic. A processed follows.
	deadLettered struct {
		claim *claim
		event kafkaclient.MemberEvent
	}
	// prepared is the reply to prepare.
	prepared struct{ claim *claim }
)

// These messages go from the member to a partition actor.
type (
	// fetched has whole batches with the records from an offset on.
	fetched struct {
		data    []byte
		aborted batch.Aborted
		from    position // becomes the partition's position if there is no data
	}
	// epochChanged has the new member epoch.
	epochChanged struct{ epoch int32 }
	// prepare asks for prepared as soon as the current batch is finished. Deliveries continue.
	prepare struct{}
	// release stops the actor as soon as the current batch is finished.
	release struct{}
)
