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
)

// queue has the unacknowledged batches of one partition, the oldest first.
type queue struct {
	topic     *topic
	partition int32
	active    bool // it is in writer.active
	batches   []*pendingBatch
	cost      int
	next      *batch.Producer // the identity and sequence of the next batch; nil before the first

	inFlight     int    // the first batches, unless failure is set
	leader       string // where they went
	acknowledged time.Time
	failure      error // of the oldest batch, until all other responses have arrived
	lastErr      error
	failures     int // consecutive ones
	backingOff   bool

	lastBytes, lastCount int // of the last batch that was sent, as an estimate for the next
}

// pendingBatch is an unacknowledged batch.
type pendingBatch struct {
	builder  batch.Builder
	callers  []caller
	cost     int
	created  time.Time
	encoded  batch.Batch // nil until the batch has a sequence number
	sequence int32
	// maybeWritten says that an attempt had an unknown outcome. A new sequence number could duplicate it.
	maybeWritten bool
}

// caller is the receiver of the Sent for one record.
type caller struct {
	replyTo kit.Address
	token   uint64
}

func (to caller) fail(err error) {
	to.replyTo.Tell(Sent{Token: to.token, Partition: -1, Offset: -1, Err: err})
}

func (q *queue) add(r *batch.Record, cost int, to caller, now time.Time) {
	var last *pendingBatch
	if len(q.batches) > 0 {
		last = q.batches[len(q.batches)-1]
	}
	if last == nil || last.encoded != nil || len(last.builder.Buffer)+cost > q.topic.batchBytes {
		last = newBatch(q.lastBytes, q.lastCount+q.lastCount/4, now)
		q.batches = append(q.batches, last)
	}
	last.add(r, cost, to)
	q.cost += cost
}

func newBatch(bytes, count int, created time.Time) *pendingBatch {
	return &pendingBatch{
		builder: batch.NewBuilder(kafkaclient.Buffer(bytes)), callers: make([]caller, 0, count), created: created,
	}
}

func (b *pendingBatch) add(r *batch.Record, cost int, to caller) {
	if old := b.builder.Buffer; len(old)+cost > cap(old) {
		b.builder.Buffer = append(kafkaclient.Buffer(len(old)+cost), old...)
		kafkaclient.Recycle(old)
	}
	b.builder.Add(r)
	b.callers = append(b.callers, to)
	b.cost += cost
}

// maySend reports whether the next batch may go to a leader now.
func (q *queue) maySend(leader string, now time.Time) bool {
	if q.failure != nil || q.backingOff || q.inFlight == len(q.batches) {
		return false
	}
	return q.inFlight == 0 ||
		q.inFlight < maxInFlight && q.leader == leader && now.Sub(q.acknowledged) < producerStateTime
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
	halves := []*pendingBatch{newBatch(0, 0, whole.created), newBatch(0, 0, whole.created)}
	_, err := whole.builder.Batch(batch.Options{}).RecordsInPlace(func(r *batch.Record) {
		halves[2*int(r.Offset)/len(whole.callers)].add(r, costOf(r), whole.callers[r.Offset])
	})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want the records that were encoded", err))
	}
	q.batches = slices.Replace(q.batches, 0, 1, halves...)
}

// resetSequence makes the queue number its batches from 0, with the writer's current epoch.
func (q *queue) resetSequence() {
	q.next, q.acknowledged = nil, time.Time{}
	for _, b := range q.batches {
		b.encoded = nil
	}
}
