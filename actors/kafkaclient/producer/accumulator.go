package producer

import (
	"cmp"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// maxBatchBytes is below the default of message.max.bytes. A larger record gets a batch of its own.
	maxBatchBytes = 1_000_000
	// recordOverhead is what a record costs in the buffer beyond its encoding.
	recordOverhead = 32
	// unknownTopicTimeout is how long records wait for a topic that does not exist, and may be in creation.
	unknownTopicTimeout = 5 * time.Second
	// topicIdleTimeout is the time after which an unused topic is forgotten.
	topicIdleTimeout = 5 * time.Minute
	maxTopicName     = 249
)

// writer accumulates records and sends them. Its actor calls flush at the end of each turn.
type writer struct {
	transport kafkaclient.Transport
	lane      string
	options   Options
	codec     batch.Codec
	failed    func(topic string, to caller, err error)
	owed      *owedReplies // nil unless it has issued the tokens of the callers

	metadata    kafkaclient.Metadata
	partitioner keyPartitioner
	topics      map[string]*topic
	active      []*queue // the queues that have batches
	buffered    int      // the cost of all unacknowledged records, in bytes
	unresolved  bool     // records wait for the metadata of their topic
	headers     []batch.RecordHeader

	transactionalID *string
	identity        *batch.Producer // the id and epoch for new sequences; nil until there is one
	initializing    bool
	requests        map[string]int // in flight, by the address of the leader
	responses       uint64         // to Produce requests, so far
	rounds          int            // rotates the queue that comes first in a request
}

// topic is the producer's state for one topic.
type topic struct {
	*kafkaclient.Topic
	queues     []*queue // by partition; nil for unused ones
	batchBytes int      // shrinks when the topic refuses a batch as too large
	used       time.Time

	sticky, stickyBytes int // the partition for records without a key, and what it has taken

	waiting      []Send // for the number of partitions
	waitingBytes int
	waitingSince time.Time
}

func newWriter(t kafkaclient.Transport, lane string, o Options, failed func(string, caller, error)) *writer {
	o.BufferBytes, o.Timeout = cmp.Or(o.BufferBytes, defaultBufferBytes), cmp.Or(o.Timeout, defaultTimeout)
	w := &writer{
		transport: t, lane: lane, options: o, failed: failed, partitioner: newKeyPartitioner(),
		topics: make(map[string]*topic), requests: make(map[string]int),
	}
	w.codec, _ = o.codec() // the options are valid
	w.metadata = kafkaclient.Metadata{Transport: t, AutoCreate: true, Updated: w.onMetadata}
	return w
}

// add takes a record, or fails it at once.
func (w *writer) add(m *Send, now time.Time) {
	t, err := w.topic(m.Topic)
	if err == nil {
		t.used = now
		if len(t.Leaders) > 0 {
			err = w.enqueue(t, m, now, false)
		} else {
			err = w.awaitMetadata(t, m, now)
		}
	}
	if err != nil {
		w.failed(m.Topic, caller{m.ReplyTo, m.Token}, err)
	}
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

// record converts m. The result is valid until the next call.
func (w *writer) record(m *Send, now time.Time) batch.Record {
	if !m.Timestamp.IsZero() {
		now = m.Timestamp
	}
	w.headers = w.headers[:0]
	for _, header := range m.Headers {
		w.headers = append(w.headers, batch.RecordHeader(header))
	}
	return batch.Record{Timestamp: now.UnixMilli(), Key: m.Key, Value: m.Value, Headers: w.headers}
}

func costOf(r *batch.Record) int { return r.MaxSize() + recordOverhead }

// checkRoom returns an error unless a queue that has queued bytes may take cost more.
func (w *writer) checkRoom(queued, cost int) error {
	switch {
	case cost > w.options.BufferBytes:
		return protocol.Errorf(protocol.MessageTooLarge, "the record needs %d bytes, and BufferBytes is %d",
			cost, w.options.BufferBytes)
	case queued+cost > w.options.BufferBytes-w.buffered:
		return ErrBufferFull
	}
	return nil
}

// enqueue appends a record to its partition. admitted says that checkRoom has passed it before.
func (w *writer) enqueue(t *topic, m *Send, now time.Time, admitted bool) error {
	r := w.record(m, now)
	cost := costOf(&r)
	partition, err := w.partitioner.partitionOf(t, m, cost)
	if err != nil {
		w.unresolved = true // the partition may be new
		return err
	}
	q := t.queue(partition)
	if err := w.checkRoom(q.cost, cost); err != nil && !admitted {
		return err
	}
	if !q.active {
		q.active, w.active = true, append(w.active, q)
	}
	q.add(&r, cost, caller{m.ReplyTo, m.Token}, now)
	w.buffered += cost
	return nil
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

func (w *writer) awaitMetadata(t *topic, m *Send, now time.Time) error {
	r := w.record(m, now)
	cost := costOf(&r)
	if err := w.checkRoom(t.waitingBytes, cost); err != nil {
		return err
	}
	if len(t.waiting) == 0 {
		t.waitingSince = now
	}
	t.waiting = append(t.waiting, *m)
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
		if len(t.waiting) > 0 {
			w.resolve(t, now)
		}
		missing := protocol.CodeOf(t.Err) == protocol.UnknownTopicOrPartition
		if (len(t.Leaders) == 0 || missing || now.Sub(t.used) > topicIdleTimeout) && w.mayForget(t) {
			delete(w.topics, name)
			w.metadata.Forget(name)
			if len(t.queues) > 0 {
				w.bumpEpoch() // the sequence numbers of the topic would start at 0 again
			}
		}
	}
}

func (w *writer) mayForget(t *topic) bool {
	for _, q := range t.queues {
		// A transaction cannot change its epoch, so it needs its sequence numbers until it ends.
		if q != nil && (q.active || w.transactionalID != nil && q.next != nil) {
			return false
		}
	}
	return len(t.waiting) == 0
}

func (w *writer) resolve(t *topic, now time.Time) {
	waited := now.Sub(t.waitingSince)
	missing := protocol.CodeOf(t.Err) == protocol.UnknownTopicOrPartition
	switch {
	case len(t.Leaders) > 0:
		w.endWaiting(t, func(m *Send) error { return w.enqueue(t, m, t.waitingSince, true) })
	case t.Err != nil && !kafkaclient.Retriable(t.Err), missing && waited > unknownTopicTimeout:
		err := fmt.Errorf("topic %q: %w", t.Name, t.Err)
		w.endWaiting(t, func(*Send) error { return err })
	case waited > w.options.Timeout:
		err := w.timeout(t.Err)
		w.endWaiting(t, func(*Send) error { return err })
	default:
		w.unresolved = true
	}
}

// endWaiting passes each waiting record to take, and fails those for which take returns an error.
func (w *writer) endWaiting(t *topic, take func(*Send) error) {
	waiting := t.waiting
	w.buffered -= t.waitingBytes
	t.waiting, t.waitingBytes = nil, 0
	for i := range waiting {
		if err := take(&waiting[i]); err != nil {
			w.failed(t.Name, caller{waiting[i].ReplyTo, waiting[i].Token}, err)
		}
	}
}

func (w *writer) timeout(cause error) error {
	if cause == nil {
		cause = protocol.Errorf(protocol.LeaderNotAvailable, "")
	}
	return fmt.Errorf("%w within %v: %w", ErrTimeout, w.options.Timeout, cause)
}

// failAll fails all records. The writer must not be used afterwards.
func (w *writer) failAll(err error) {
	for _, q := range w.active {
		w.failBatches(q, len(q.batches), err)
	}
	for _, t := range kit.InOrder(w.topics) {
		w.endWaiting(t, func(*Send) error { return err })
	}
}
