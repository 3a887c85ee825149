package producer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/protocol"
)

var (
	errUnanswered = errors.New("the Produce response lacks the partition")
	errOvertaken  = errors.New("a batch was answered before its predecessor")
)

func (w *writer) onResponse(c *kit.Context, r *request, response *kmsg.ProduceResponse, err error) {
	w.requests[r.leader]--
	answered := make([]bool, len(r.parts))
	if err == nil {
		for _, topic := range response.Topics {
			for _, p := range topic.Partitions {
				at, found := slices.BinarySearchFunc(r.parts, p.Partition, func(one part, partition int32) int {
					return one.compare(topic.Topic, partition)
				})
				if found && !answered[at] {
					answered[at] = true
					w.onResult(c, r.parts[at], p.BaseOffset, kafkaclient.ErrorOf(p.ErrorCode, p.ErrorMessage))
				}
			}
		}
	}
	for at, one := range r.parts {
		if !answered[at] {
			w.onResult(c, one, -1, cmp.Or(err, errUnanswered))
		}
	}
}

// onResult handles the result of one batch, by the table in the package comment.
func (w *writer) onResult(c *kit.Context, p part, offset int64, err error) {
	q, b := p.queue, p.batch
	q.inFlight--
	b.maybeWritten = b.maybeWritten || !wasRefused(err)
	switch {
	case q.failure != nil:
	case b != q.batches[0]: // it went over a new connection, while the old one was still failing
		q.failure = errOvertaken
	case err != nil:
		q.failure = err
	default:
		w.acknowledge(q, offset, c.Now())
	}
	if q.failure != nil && q.inFlight == 0 {
		q.lastErr, q.failure, q.acknowledged = q.failure, nil, time.Time{}
		w.recoverFrom(c, q, q.lastErr)
	}
}

func (w *writer) acknowledge(q *queue, offset int64, now time.Time) {
	b := q.pop()
	w.buffered -= b.cost
	q.acknowledged, q.failures, q.lastErr = now, 0, nil
	kafkaclient.Recycle(b.builder.Buffer)
	for i, to := range b.callers {
		if !to.replyTo.IsZero() {
			to.replyTo.Tell(Sent{Token: w.owed.settle(to), Partition: q.partition, Offset: offset + int64(i)})
		}
	}
}

// wasRefused reports whether err proves that an attempt has written nothing.
func wasRefused(err error) bool {
	switch protocol.CodeOf(err) {
	case protocol.None, protocol.UnknownServerError, protocol.RequestTimedOut, protocol.NetworkException,
		protocol.NotLeaderOrFollower, protocol.NotEnoughReplicasAfterAppend, protocol.KafkaStorageError:
		return false
	}
	return true
}

// recoverFrom handles the error of the oldest batch, when no batch of the queue is in flight.
func (w *writer) recoverFrom(c *kit.Context, q *queue, err error) {
	oldest := q.batches[0]
	switch code := protocol.CodeOf(err); code {
	case protocol.MessageTooLarge, protocol.RecordListTooLarge, protocol.InvalidRecord,
		protocol.InvalidTimestamp:
		tooLarge := code == protocol.MessageTooLarge || code == protocol.RecordListTooLarge
		if tooLarge && len(oldest.callers) > 1 {
			q.topic.batchBytes = min(q.topic.batchBytes, len(oldest.builder.Buffer)/2)
		}
		w.isolateRefused(q, err)
	case protocol.OutOfOrderSequenceNumber, protocol.UnknownProducerID:
		if w.transactionalID != nil || slices.ContainsFunc(q.batches, (*pendingBatch).isMaybeWritten) {
			w.failBatches(q, len(q.batches), err)
			return
		}
		c.Log().Warn().Err(err).Str("topic", q.topic.Name).Int32("partition", q.partition).
			Msg("the partition has lost this producer's state; continuing with a new epoch")
		w.renumber(q, oldest)
		w.backOff(c, q)
	default:
		if !kafkaclient.Retriable(err) {
			w.failBatches(q, len(q.batches), err)
			return
		}
		if planted.RenumberRetries {
			w.renumber(q, oldest)
		}
		w.metadata.Refresh(c)
		w.backOff(c, q)
	}
}

// isolateRefused handles an oldest batch whose content the broker has refused.
func (w *writer) isolateRefused(q *queue, err error) {
	switch oldest := q.batches[0]; {
	case oldest.maybeWritten:
		// A broker checks the content before it looks for duplicates, and its limits and its clock change. So
		// an earlier attempt may have stored this batch and its successors, and new numbers would repeat them.
		n := len(q.batches)
		for !q.batches[n-1].maybeWritten {
			n--
		}
		w.failBatches(q, n, err)
	case len(oldest.callers) == 1:
		w.failBatches(q, 1, err)
	default:
		q.splitOldest()
		w.renumber(q, oldest)
	}
}

func (b *pendingBatch) isMaybeWritten() bool { return b.maybeWritten }

func (w *writer) backOff(c *kit.Context, q *queue) {
	q.backingOff = true
	c.After(kafkaclient.Backoff(q.failures), kafkaclient.Continuation(func(*kit.Context) {
		q.backingOff = false
	}))
	q.failures++
}

// renumber closes the gap that a refused batch leaves in the sequence numbers. A transaction keeps its epoch,
// and continues with the number of that batch.
func (w *writer) renumber(q *queue, refused *pendingBatch) {
	next := q.next
	w.bumpEpoch()
	q.resetSequence()
	if w.transactionalID != nil && next != nil {
		q.next, next.Sequence = next, refused.sequence
	}
}

// failBatches fails the oldest n batches of a queue.
func (w *writer) failBatches(q *queue, n int, cause error) {
	if n == 0 {
		return
	}
	oldest := q.batches[0]
	for range n {
		b, err := q.pop(), fmt.Errorf("write to %s-%d: %w", q.topic.Name, q.partition, cause)
		if b.maybeWritten && !errors.Is(err, ErrTimeout) {
			err = fmt.Errorf("%w: %w", ErrTimeout, err)
		}
		w.buffered -= b.cost
		for _, to := range b.callers {
			w.failed(q.topic.Name, to, err)
		}
	}
	w.renumber(q, oldest)
}
