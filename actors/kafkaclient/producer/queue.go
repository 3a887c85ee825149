package producer

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// maxInFlight is the number of batches of a producer that a broker remembers for each partition.
	maxInFlight = 5
	// producerStateTime is how long after an acknowledgement a broker certainly knows the producer.
	producerStateTime = 10 * time.Second
	// maxBatchSpan bounds the difference in age between the records of a batch, which time out together.
	maxBatchSpan = 500 * time.Millisecond
)

// queue has the unacknowledged batches of one partition, the oldest first.
type queue struct {
	topic     *topic
	partition int32
	active    bool // it is in writer.active
	batches   []*pendingBatch
	cost      int
	next      *batch.Producer // the identity and sequence of the next batch; nil before the first

	inFlight     int   // the first batches, unless failure is set
	route        route // where they went
	acknowledged time.Time
	failure      error // of the oldest batch, until all other responses have arrived
	lastErr      error
	failures     int // consecutive ones
	backingOff   bool
	probe        *probe // nil unless the oldest batch is a probe

	lastBytes, lastCount int // of the last batch that was sent, as an estimate for the next
}

// pendingBatch is an unacknowledged batch.
type pendingBatch struct {
	builder        batch.Builder
	entries        []entry
	cost           int
	oldest, newest time.Time   // when its first and its last record were sent
	encoded        batch.Batch // nil until the batch has a sequence number
	sequence       int32
	// maybeWritten says that an attempt had an unknown outcome. A new sequence number could duplicate it.
	maybeWritten bool
	// expired says that its callers have ErrTimeout already. See writer.expire.
	expired bool
}

// entry is what a batch knows of a record beside its content.
type entry struct {
	caller
	arrival uint32 // orders the records of all partitions
	pinned  bool   // the sender has chosen the partition
}

// caller is the receiver of the Sent for one record.
type caller struct {
	replyTo kit.Address
	token   uint64
}

func (to caller) fail(err error) {
	to.replyTo.Tell(Sent{Token: to.token, Partition: -1, Offset: -1, Err: err})
}

func (q *queue) add(r *batch.Record, cost int, from entry, now time.Time) {
	var last *pendingBatch
	if len(q.batches) > 0 {
		last = q.batches[len(q.batches)-1]
	}
	switch {
	case last == nil || last.encoded != nil || len(last.builder.Buffer)+cost > q.topic.batchBytes:
		// The sizes of batches vary widely. A spare pooled buffer costs less than the copy into a larger one.
		last = newBatch(min(max(3*q.lastBytes, cost), maxBatchBytes), q.lastCount+q.lastCount/4, now)
		q.batches = append(q.batches, last)
	case now.After(last.newest) && now.Sub(last.oldest) > maxBatchSpan, last.maybeWritten:
		last = newBatch(0, 0, now) // The partition stalls, so the last batch is no estimate.
		q.batches = append(q.batches, last)
	}
	last.add(r, cost, from)
	if last.newest != now { // The records of a turn share their time, and a store needs a write barrier.
		last.newest = now
	}
	q.cost += cost
}

func newBatch(bytes, count int, now time.Time) *pendingBatch {
	return &pendingBatch{
		builder: batch.NewBuilder(kafkaclient.Buffer(bytes)), entries: make([]entry, 0, count),
		oldest: now, newest: now,
	}
}

func (b *pendingBatch) add(r *batch.Record, cost int, from entry) {
	if old := b.builder.Buffer; len(old)+cost > cap(old) {
		b.builder.Buffer = append(kafkaclient.Buffer(len(old)+cost), old...)
		kafkaclient.Recycle(old)
	}
	b.builder.Add(r)
	b.entries = append(b.entries, from)
	b.cost += cost
}

// forEach decodes the records of b. They refer to its buffer.
func (b *pendingBatch) forEach(take func(*batch.Record, entry)) {
	_, err := b.builder.Batch(batch.Options{}).RecordsInPlace(func(r *batch.Record) {
		take(r, b.entries[r.Offset])
	})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want the records that were encoded", err))
	}
}

// maySend reports whether the next batch, which must exist, may take a route now.
func (q *queue) maySend(to route, now time.Time) bool {
	if q.failure != nil || q.backingOff {
		return false
	}
	if q.inFlight == 0 {
		return true
	}
	// No probe can follow a single record that is refused as too large, so nothing is sent behind one.
	if last := q.batches[q.inFlight-1]; len(last.entries) == 1 && len(last.encoded) > q.topic.acceptedBytes {
		return false
	}
	return q.inFlight < maxInFlight && q.route == to && now.Sub(q.acknowledged) < producerStateTime
}

// maybeWritten returns the number of batches up to the last one that may have been written.
func (q *queue) maybeWritten() int {
	n := len(q.batches)
	for n > 0 && !q.batches[n-1].maybeWritten {
		n--
	}
	return n
}

// pop removes the oldest batch.
func (q *queue) pop() *pendingBatch {
	b := q.batches[0]
	q.batches[0], q.batches = nil, q.batches[1:]
	q.cost -= b.cost
	return b
}

// splitOldest replaces the oldest batch by its two halves.
func (q *queue) splitOldest() {
	whole := q.batches[0]
	halves := []*pendingBatch{newBatch(0, 0, whole.oldest), newBatch(0, 0, whole.oldest)}
	for _, half := range halves {
		half.newest, half.maybeWritten, half.expired = whole.newest, whole.maybeWritten, whole.expired
	}
	whole.forEach(func(r *batch.Record, from entry) {
		halves[2*int(r.Offset)/len(whole.entries)].add(r, costOf(r), from)
	})
	q.batches = slices.Replace(q.batches, 0, 1, halves...)
}

// resetSequence makes the queue number its batches from 0, with the writer's current epoch. None of them may
// have been written.
func (q *queue) resetSequence() {
	q.next, q.acknowledged, q.probe = nil, time.Time{}, nil
	for _, b := range q.batches {
		b.encoded, b.maybeWritten = nil, false
	}
}
