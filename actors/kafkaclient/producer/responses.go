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

func (w *writer) onResponse(c *kit.Context, r *request, body *kmsg.ProduceRequest,
	response *kmsg.ProduceResponse, err error,
) {
	w.requests[r.route]--
	answered := make([]bool, len(r.parts))
	if err == nil {
		for i, topic := range response.Topics {
			name := cmp.Or(topic.Topic, nameOf(body, topic.TopicID, i))
			for _, p := range topic.Partitions {
				at, found := slices.BinarySearchFunc(r.parts, p.Partition, func(one part, partition int32) int {
					return one.compare(name, partition)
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

// nameOf returns the name of the topic that has an id in a request. It looks at the index first, because
// brokers usually keep the order of the topics.
func nameOf(body *kmsg.ProduceRequest, id [16]byte, index int) string {
	for i := range body.Topics {
		if topic := &body.Topics[(index+i)%len(body.Topics)]; topic.TopicID == id {
			return topic.Topic
		}
	}
	return ""
}

// onResult handles the result of one batch, by the table in the package comment.
func (w *writer) onResult(c *kit.Context, p part, offset int64, err error) {
	q, b := p.queue, p.batch
	q.inFlight--
	if !wasRefused(err) {
		if b.maybeWritten = true; q.probe != nil {
			q.probe.limit = len(b.entries)
		}
	}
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
	q.topic.acceptedBytes = max(q.topic.acceptedBytes, len(b.encoded))
	q.topic.inTransaction = w.transactionalID != nil
	kafkaclient.Recycle(b.builder.Buffer)
	for i, to := range b.entries {
		if !to.replyTo.IsZero() && !b.expired {
			to.replyTo.Tell(Sent{Token: w.owed.settle(to.caller), Partition: q.partition, Offset: offset + int64(i)})
		}
	}
	if q.probe != nil { // The probe has taken the sequence number, so no earlier attempt was or will be stored.
		w.renumber(q, b)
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
		if tooLarge && len(oldest.entries) > 1 {
			q.topic.batchBytes = min(q.topic.batchBytes, len(oldest.builder.Buffer)/2)
		}
		w.isolateRefused(q, err)
	case protocol.OutOfOrderSequenceNumber, protocol.UnknownProducerID:
		if q.probe != nil {
			err = q.probe.refusal
		}
		if w.transactionalID != nil {
			w.failBatches(q, len(q.batches), err)
			return
		}
		if n := q.maybeWritten(); n > 0 {
			w.failBatches(q, n, err)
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
		w.dropOldest(q, cause)
	}
	w.renumber(q, oldest)
}

func (w *writer) dropOldest(q *queue, cause error) {
	b := q.pop()
	w.buffered -= b.cost
	w.failCallers(q, b, cause)
}

func (w *writer) failCallers(q *queue, b *pendingBatch, cause error) {
	if b.expired {
		return
	}
	err := fmt.Errorf("write to %s-%d: %w", q.topic.Name, q.partition, cause)
	if b.maybeWritten && !errors.Is(err, ErrTimeout) {
		err = fmt.Errorf("%w: %w", ErrTimeout, err)
	}
	for _, to := range b.entries {
		w.failed(q.topic.Name, to.caller, err)
	}
}

// expire fails the batches whose youngest record has waited too long. No batch of the queue is in flight.
//
// A younger batch that may have been written must keep its sequence number, and the broker accepts that only
// after the numbers before it. So the expired batches before it are still sent, although their callers have
// the error.
func (w *writer) expire(q *queue, now time.Time) {
	limit, deleted := w.options.Timeout, q.isDeleted()
	if deleted {
		limit = min(limit, unknownTopicTimeout)
	}
	n, allMaybeWritten := 0, true
	for ; n < len(q.batches) && (q.batches[n].expired || now.Sub(q.batches[n].newest) > limit); n++ {
		allMaybeWritten = allMaybeWritten && q.batches[n].maybeWritten
	}
	if n == 0 {
		return
	}
	cause := q.topic.Err
	if !deleted {
		cause = w.timeout(cmp.Or(q.lastErr, cause))
	}
	if !allMaybeWritten || q.maybeWritten() <= n { // Nothing was written behind a batch that was not.
		w.failBatches(q, n, cause)
		return
	}
	for _, b := range q.batches[:n] {
		w.failCallers(q, b, cause)
		b.expired = true
	}
}

// isDeleted reports whether both the leader and the metadata say that the topic does not exist.
func (q *queue) isDeleted() bool {
	if q.lastErr == nil || !q.topic.isMissing() {
		return false
	}
	code := protocol.CodeOf(q.lastErr)
	return code == protocol.UnknownTopicID || code == protocol.UnknownTopicOrPartition
}
