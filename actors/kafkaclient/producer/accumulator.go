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
	arrivals    uint32   // counts the records that were appended to queues
	headers     []batch.RecordHeader

	transactionalID *string
	identity        *batch.Producer // the id and epoch for new sequences; nil until there is one
	initializing    bool
	requests        map[route]int // in flight
	rounds          int           // rotates the queue that comes first in a request
}

func newWriter(t kafkaclient.Transport, lane string, o Options, failed func(string, caller, error)) *writer {
	o.BufferBytes, o.Timeout = cmp.Or(o.BufferBytes, defaultBufferBytes), cmp.Or(o.Timeout, defaultTimeout)
	w := &writer{
		transport: t, lane: lane, options: o, failed: failed, partitioner: newKeyPartitioner(),
		topics: make(map[string]*topic), requests: make(map[route]int),
	}
	w.codec, _ = o.codec() // the options are valid
	w.metadata = kafkaclient.Metadata{Transport: t, AutoCreate: w.hasRecordsFor, Updated: w.onMetadata}
	return w
}

// add takes a record, or fails it at once.
func (w *writer) add(m *Send, now time.Time) {
	t, err := w.topic(m.Topic)
	if err == nil {
		if w.mayPartition(t, m, now) {
			err = w.enqueue(t, m, now, false)
		} else {
			err = w.awaitMetadata(t, m, now)
		}
		if t.used != now { // as in queue.add
			t.used = now
		}
	}
	if err != nil {
		w.failed(m.Topic, caller{m.ReplyTo, m.Token}, err)
	}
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
		return err
	}
	q := t.queue(partition)
	if err := w.checkRoom(q.cost, cost); err != nil && !admitted {
		return err
	}
	if !q.active {
		q.active, w.active = true, append(w.active, q)
	}
	w.arrivals++
	q.add(&r, cost, entry{caller{m.ReplyTo, m.Token}, w.arrivals, m.Partition != nil}, now)
	w.buffered += cost
	return nil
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
		w.failWaiting(t, len(t.waiting), err)
	}
}
