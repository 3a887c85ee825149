package producer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// unknownTopicTimeout is how long a record waits for a topic that does not exist, and may be in creation.
	unknownTopicTimeout = 5 * time.Second
	// busyInterval is the longest gap between the records of a topic that do not wait for a routine refresh.
	busyInterval = time.Second
	// topicIdleTimeout is the time after which an unused topic is forgotten.
	topicIdleTimeout = 5 * time.Minute
	maxTopicName     = 249
)

var errRecreated = errors.New("the topic was deleted and created again")

// topic is the producer's state for one topic.
type topic struct {
	*kafkaclient.Topic
	id            [16]byte // of the topic that queues belongs to; Topic.ID may be ahead of it
	queues        []*queue // by partition; nil for unused ones
	batchBytes    int      // shrinks when the topic refuses a batch as too large
	acceptedBytes int      // the size of the largest batch that was acknowledged
	inTransaction bool     // the open transaction has an acknowledged record here
	used          time.Time

	sticky, stickyBytes int // the partition for records without a key, and what it has taken

	waiting      []waitingRecord // the oldest first, and all younger than the records in queues
	waitingBytes int
}

// waitingRecord is a record that waits for metadata before it gets a partition.
type waitingRecord struct {
	Send
	since time.Time
	cost  int
}

func (w *writer) topic(name string) (*topic, error) {
	t := w.topics[name]
	if t == nil {
		if name == "" || len(name) > maxTopicName {
			return nil, protocol.Errorf(protocol.InvalidTopicException,
				"Send.Topic has %d bytes, and needs 1 to %d", len(name), maxTopicName)
		}
		t = &topic{Topic: w.metadata.Topic(name), batchBytes: maxBatchBytes, sticky: kit.Random.IntN(1 << 20)}
		w.topics[name] = t
	}
	return t, nil
}

func (t *topic) queue(partition int32) *queue {
	for len(t.queues) <= int(partition) {
		t.queues = append(t.queues, nil)
	}
	if t.queues[partition] == nil {
		t.queues[partition] = &queue{topic: t, partition: partition}
	}
	return t.queues[partition]
}

func (t *topic) isMissing() bool { return protocol.CodeOf(t.Err) == protocol.UnknownTopicOrPartition }

func (t *topic) anyQueue(holds func(*queue) bool) bool {
	return slices.ContainsFunc(t.queues, func(q *queue) bool { return q != nil && holds(q) })
}

// hasRecordsFor reports whether a record waits to be written to a topic. Only such a topic may be created.
func (w *writer) hasRecordsFor(name string) bool {
	t := w.topics[name]
	return len(t.waiting) > 0 || t.anyQueue(func(q *queue) bool { return len(q.batches) > 0 })
}

// mayPartition reports whether the metadata is good enough to choose the partition of m now. It asks for a
// refresh of old metadata. A busy topic goes on during that refresh, for at most another MetadataMaxAge.
func (w *writer) mayPartition(t *topic, m *Send, now time.Time) bool {
	if len(t.waiting) > 0 || len(t.Leaders) == 0 || t.id != t.ID {
		return false
	}
	if m.Partition != nil && int(*m.Partition) >= len(t.Leaders) {
		return false // The partition may be new.
	}
	age := now.Sub(t.Refreshed)
	if age <= kafkaclient.MetadataMaxAge {
		return true
	}
	w.unresolved = true
	return age <= 2*kafkaclient.MetadataMaxAge && now.Sub(t.used) <= busyInterval
}

func (w *writer) awaitMetadata(t *topic, m *Send, now time.Time) error {
	r := w.record(m, now)
	cost := costOf(&r)
	if err := w.checkRoom(t.waitingBytes, cost); err != nil {
		return err
	}
	t.waiting = append(t.waiting, waitingRecord{*m, now, cost})
	t.waiting[len(t.waiting)-1].Timestamp = time.UnixMilli(r.Timestamp)
	t.waitingBytes += cost
	w.buffered += cost
	w.unresolved = true
	return nil
}

// onMetadata partitions the records that have waited for it, and forgets unused topics.
func (w *writer) onMetadata(c *kit.Context) {
	now := c.Now()
	w.unresolved = false
	for name, t := range kit.InOrder(w.topics) {
		if t.id != t.ID && !t.anyQueue(func(q *queue) bool { return q.inFlight > 0 }) {
			w.adoptTopicID(t)
		}
		w.resolve(t, now)
		w.unresolved = w.unresolved || len(t.waiting) > 0 || t.id != t.ID
		if (len(t.Leaders) == 0 || t.isMissing() || now.Sub(t.used) > topicIdleTimeout) && w.mayForget(t) {
			delete(w.topics, name)
			w.metadata.Forget(name)
			if len(t.queues) > 0 {
				w.bumpEpoch() // the sequence numbers of the topic would start at 0 again
			}
		}
	}
}

func (w *writer) mayForget(t *topic) bool {
	// A transaction cannot change its epoch, so it needs its sequence numbers until it ends.
	return len(t.waiting) == 0 &&
		!t.anyQueue(func(q *queue) bool { return q.active || w.transactionalID != nil && q.next != nil })
}

// resolve partitions the waiting records if the last refresh has found their topic. Otherwise it fails those
// that have waited long enough.
func (w *writer) resolve(t *topic, now time.Time) {
	olderThan := func(limit time.Duration) (n int) {
		for n < len(t.waiting) && now.Sub(t.waiting[n].since) > limit {
			n++
		}
		return n
	}
	switch {
	case len(t.waiting) == 0:
	case t.Err == nil && len(t.Leaders) > 0 && t.id == t.ID:
		for _, r := range w.takeWaiting(t, len(t.waiting)) {
			if err := w.enqueue(t, &r.Send, r.since, true); err != nil {
				w.failed(t.Name, caller{r.ReplyTo, r.Token}, err)
			}
		}
	case t.Err != nil && !kafkaclient.Retriable(t.Err):
		w.failWaiting(t, len(t.waiting), fmt.Errorf("topic %q: %w", t.Name, t.Err))
	case t.isMissing():
		w.failWaiting(t, olderThan(min(unknownTopicTimeout, w.options.Timeout)),
			fmt.Errorf("topic %q: %w", t.Name, t.Err))
	default:
		w.failWaiting(t, olderThan(w.options.Timeout), w.timeout(t.Err))
	}
}

// takeWaiting removes and returns the oldest n waiting records.
func (w *writer) takeWaiting(t *topic, n int) []waitingRecord {
	taken := t.waiting[:n]
	if t.waiting = t.waiting[n:]; len(t.waiting) == 0 {
		t.waiting = nil
	}
	for i := range taken {
		t.waitingBytes -= taken[i].cost
		w.buffered -= taken[i].cost
	}
	return taken
}

func (w *writer) failWaiting(t *topic, n int, err error) {
	for _, r := range w.takeWaiting(t, n) {
		w.failed(t.Name, caller{r.ReplyTo, r.Token}, err)
	}
}

// adoptTopicID moves on to the topic that has the name now, when no batch for its predecessor is in flight.
// The records that the predecessor has certainly not stored wait for a partition again, in their order.
func (w *writer) adoptTopicID(t *topic) {
	if t.inTransaction { // A commit would include records that were deleted with their topic.
		w.failed(t.Name, caller{}, fmt.Errorf("write to %s: %w", t.Name, errRecreated))
	}
	var records []unbatchedRecord
	for _, q := range t.queues {
		if q == nil {
			continue
		}
		w.failBatches(q, q.maybeWritten(), errRecreated)
		for len(q.batches) > 0 {
			if q.batches[0].expired { // Its callers have their reply.
				w.dropOldest(q, errRecreated)
			} else {
				records = q.unbatch(records, q.pop())
			}
		}
	}
	// The difference is right even when the counter has wrapped around.
	slices.SortFunc(records, func(a, b unbatchedRecord) int { return int(int32(a.arrival - b.arrival)) })
	waiting := make([]waitingRecord, 0, len(records)+len(t.waiting))
	for _, r := range records {
		waiting = append(waiting, r.waitingRecord)
		t.waitingBytes += r.cost
	}
	if len(t.queues) > 0 {
		w.bumpEpoch() // A broker that takes topics by name may have stored old sequence numbers in the new one.
	}
	t.id, t.queues, t.waiting = t.ID, nil, append(waiting, t.waiting...)
	t.batchBytes, t.acceptedBytes, t.inTransaction = maxBatchBytes, 0, false
}

// unbatchedRecord is a record that was taken out of its batch.
type unbatchedRecord struct {
	waitingRecord
	arrival uint32
}

// unbatch appends the records of a batch of q to records.
func (q *queue) unbatch(records []unbatchedRecord, b *pendingBatch) []unbatchedRecord {
	b.forEach(func(r *batch.Record, from entry) {
		m := Send{
			Topic: q.topic.Name, Key: r.Key, Value: r.Value, Timestamp: time.UnixMilli(r.Timestamp),
			ReplyTo: from.replyTo, Token: from.token,
		}
		for _, header := range r.Headers {
			m.Headers = append(m.Headers, pull.Header(header))
		}
		if from.pinned {
			m.Partition = &q.partition
		}
		records = append(records, unbatchedRecord{waitingRecord{m, b.newest, costOf(r)}, from.arrival})
	})
	return records
}
