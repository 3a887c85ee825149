package partitionlog

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// recentBatch has what is needed to recognize a repetition of one of a producer's last batches.
type recentBatch struct {
	BaseOffset, LastOffset protocol.Offset
	LastSequence           int32
	Timestamp              int64 // MaxTimestamp of the batch
}

// firstSequence returns the sequence number of the batch's first record.
func (m *recentBatch) firstSequence() int32 {
	return int32((int64(m.LastSequence) - int64(m.LastOffset-m.BaseOffset)) & math.MaxInt32)
}

// batchesPerProducer is how many batches a client may have in flight (max.in.flight.requests.per.connection)
// and still be answered a duplicate with its original offset: Kafka's number.
const batchesPerProducer = 5

// producer is the state of one producer id (KIP-98).
type producer struct {
	id               int64
	epoch            int16
	count            int8 // of batches
	coordinatorEpoch int32
	lastTimestamp    int64
	txnFirstOffset   protocol.Offset // of the open transaction, noOffset if there is none
	updated          protocol.Offset // last offset of the producer's last batch or marker
	batches          [batchesPerProducer]recentBatch
}

// lastSequence returns the sequence number of the last record, NoSequence if no batch of this epoch is
// known.
func (p *producer) lastSequence() int32 {
	if p.count == 0 {
		return batch.NoSequence
	}
	return p.batches[p.count-1].LastSequence
}

// become fences older epochs: the batches of another epoch no longer count.
func (p *producer) become(epoch int16) {
	if p.epoch != epoch {
		p.epoch, p.count = epoch, 0
	}
}

// remember adds a batch and forgets the oldest beyond the fifth.
func (p *producer) remember(m recentBatch) {
	if p.count == batchesPerProducer {
		copy(p.batches[:], p.batches[1:])
		p.count--
	}
	p.batches[p.count] = m
	p.count++
}

// producerTable has the producer ids that wrote to a partition. It has one owner; Clone returns an
// independent copy, at the cost of a few bytes for each 16 producers.
//
// Invariant: it depends only on the batches and expirations applied to it, so all replicas have the same.
//
// It is a hash table of small buckets that clones share until one of them changes a bucket.
type producerTable struct {
	buckets []*bucket // a power of two
	count   int
	limit   int
	open    format.OpenTransactions
	owner   *ownership // marks the buckets that only this table uses
	version uint64     // counts changes
}

// bucket holds producers in no order. One whose owner differs from the table's is shared and not changed.
type bucket struct {
	owner     *ownership
	producers []producer
}

// ownership is an identity; it must not be empty, or different ones could have one address.
type ownership struct{ _ byte }

// producersPerBucket is how full buckets get on average before the table grows.
const producersPerBucket = 16

// newProducerTable returns an empty table that holds at most limit producers.
func newProducerTable(limit int) *producerTable {
	return &producerTable{limit: limit, owner: &ownership{}}
}

// Clone returns an independent copy of the table.
func (t *producerTable) Clone() producerTable {
	clone := *t
	clone.buckets = slices.Clone(t.buckets)
	clone.owner, t.owner = &ownership{}, &ownership{}
	return clone
}

// Len returns the number of producers.
func (t *producerTable) Len() int { return t.count }

func (t *producerTable) hash(id int64) int {
	return int(uint64(id) * 0x9e3779b97f4a7c15 >> 32 & uint64(len(t.buckets)-1))
}

// find returns the state of a producer for reading, nil if it is not known.
func (t *producerTable) find(id int64) *producer {
	if t.count == 0 {
		return nil
	}
	b := t.buckets[t.hash(id)]
	for i := range b.producers {
		if b.producers[i].id == id {
			return &b.producers[i]
		}
	}
	return nil
}

// Update takes note of an appended batch. Batches without a producer change nothing.
func (t *producerTable) Update(b batch.Batch) {
	if !b.HasProducer() {
		return
	}
	p := t.change(b.ProducerID())
	p.become(b.ProducerEpoch())
	p.updated = b.LastOffset()
	p.lastTimestamp = b.MaxTimestamp()
	if b.IsControl() {
		p.coordinatorEpoch = coordinatorEpoch(b)
		t.open = t.open.Without(p.id, p.txnFirstOffset)
		p.txnFirstOffset = noOffset
	} else {
		p.remember(recentBatch{b.BaseOffset(), b.LastOffset(), b.LastSequence(), b.MaxTimestamp()})
		if b.IsTransactional() && p.txnFirstOffset == noOffset {
			p.txnFirstOffset = b.BaseOffset()
			t.open = t.open.With(p.id, p.txnFirstOffset)
		}
	}
	t.version++
	if t.count > t.limit {
		t.evict()
	}
}

// coordinatorEpoch returns the coordinator epoch of a transaction marker: version int16, then the epoch.
func coordinatorEpoch(b batch.Batch) int32 {
	epoch := int32(-1)
	_ = b.Records(func(r batch.Record) bool { // a marker that cannot be read has no epoch
		if len(r.Value) >= 6 {
			epoch = int32(binary.BigEndian.Uint32(r.Value[2:]))
		}
		return false
	})
	return epoch
}

// change returns the state of a producer for writing and makes a new one if it is not known.
func (t *producerTable) change(id int64) *producer {
	b := t.own(id)
	for i := range b.producers {
		if b.producers[i].id == id {
			return &b.producers[i]
		}
	}
	return t.insert(producer{
		id: id, epoch: batch.NoProducerEpoch, coordinatorEpoch: -1, lastTimestamp: -1, txnFirstOffset: noOffset,
	})
}

// insert adds a producer that is not in the table.
func (t *producerTable) insert(p producer) *producer {
	if p.txnFirstOffset != noOffset {
		t.open = t.open.With(p.id, p.txnFirstOffset)
	}
	if len(t.buckets) > 0 && t.count >= len(t.buckets)*producersPerBucket {
		t.grow()
	}
	b := t.own(p.id)
	b.producers = append(b.producers, p)
	t.count++
	return &b.producers[len(b.producers)-1]
}

// own returns the bucket of a producer after making sure that no clone shares it.
func (t *producerTable) own(id int64) *bucket {
	if len(t.buckets) == 0 {
		t.buckets = []*bucket{{owner: t.owner}}
	}
	i := t.hash(id)
	if t.buckets[i].owner != t.owner {
		t.buckets[i] = &bucket{owner: t.owner, producers: slices.Clone(t.buckets[i].producers)}
	}
	return t.buckets[i]
}

// grow doubles the number of buckets.
func (t *producerTable) grow() {
	old := t.buckets
	t.buckets = make([]*bucket, 2*len(old))
	for i := range t.buckets {
		t.buckets[i] = &bucket{owner: t.owner}
	}
	for _, b := range old {
		for i := range b.producers {
			into := t.buckets[t.hash(b.producers[i].id)]
			into.producers = append(into.producers, b.producers[i])
		}
	}
}

// Expire forgets the producers whose last record is from before a time (milliseconds since the epoch) and
// that have no open transaction, and returns how many. The caller decides on the time and sees to it that
// all replicas apply the same one at the same place in the log.
func (t *producerTable) Expire(before int64) int {
	return t.removeIf(func(p *producer) bool { return p.txnFirstOffset == noOffset && p.lastTimestamp < before })
}

// evict makes space when the table is over its limit: of those without an open transaction, the sixteenth
// part that was silent longest goes, going by offsets, which all replicas agree on.
func (t *producerTable) evict() {
	updated := make([]protocol.Offset, 0, t.count)
	t.each(func(p *producer) {
		if p.txnFirstOffset == noOffset {
			updated = append(updated, p.updated)
		}
	})
	if len(updated) == 0 {
		return
	}
	slices.Sort(updated)
	threshold := updated[max(1, len(updated)/16)-1]
	t.removeIf(func(p *producer) bool { return p.txnFirstOffset == noOffset && p.updated <= threshold })
}

func (t *producerTable) each(fn func(p *producer)) {
	for _, b := range t.buckets {
		for i := range b.producers {
			fn(&b.producers[i])
		}
	}
}

// removeIf removes the producers that doomed names.
func (t *producerTable) removeIf(matches func(p *producer) bool) int {
	removed := 0
	for i, b := range t.buckets {
		var kept []producer
		for j := range b.producers {
			if !matches(&b.producers[j]) {
				kept = append(kept, b.producers[j])
			}
		}
		if n := len(b.producers) - len(kept); n > 0 {
			removed += n
			t.buckets[i] = &bucket{owner: t.owner, producers: kept}
		}
	}
	t.count -= removed
	if removed > 0 {
		t.version++
	}
	return removed
}
