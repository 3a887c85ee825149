package producers

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// Batch has what is needed to recognize a repetition of one of a producer's last batches.
type Batch struct {
	BaseOffset, LastOffset protocol.Offset
	LastSequence           int32
	Timestamp              int64 // MaxTimestamp of the batch
}

// FirstSequence returns the sequence number of the batch's first record.
func (m *Batch) FirstSequence() int32 {
	return int32((int64(m.LastSequence) - int64(m.LastOffset-m.BaseOffset)) & math.MaxInt32)
}

// batchesPerProducer is how many batches a client may have in flight (max.in.flight.requests.per.connection)
// and still be answered a duplicate with its original offset: Kafka's number.
const batchesPerProducer = 5

// Producer is the state of one producer id (KIP-98).
type Producer struct {
	ID               int64
	Epoch            int16
	Count            int8 // of batches
	CoordinatorEpoch int32
	LastTimestamp    int64
	TxnFirstOffset   protocol.Offset // of the open transaction, protocol.NoOffset if there is none
	Updated          protocol.Offset // last offset of the producer's last batch or marker
	Batches          [batchesPerProducer]Batch
}

// InTransaction reports whether the producer has an open transaction.
func (p *Producer) InTransaction() bool { return p.TxnFirstOffset != protocol.NoOffset }

// LastSequence returns the sequence number of the last record, NoSequence if no batch of this epoch is
// known.
func (p *Producer) LastSequence() int32 {
	if p.Count == 0 {
		return batch.NoSequence
	}
	return p.Batches[p.Count-1].LastSequence
}

// become fences older epochs: the batches of another epoch no longer count.
func (p *Producer) become(epoch int16) {
	if p.Epoch != epoch {
		p.Epoch, p.Count = epoch, 0
	}
}

// remember adds a batch and forgets the oldest beyond the fifth.
func (p *Producer) remember(m Batch) {
	if p.Count == batchesPerProducer {
		copy(p.Batches[:], p.Batches[1:])
		p.Count--
	}
	p.Batches[p.Count] = m
	p.Count++
}

// Table has the producer ids that wrote to a partition. It has one owner; Clone returns an
// independent copy, at the cost of a few bytes for each 16 producers.
//
// Invariant: it depends only on the batches and expirations applied to it, so all replicas have the same.
//
// It is a hash table of small buckets that clones share until one of them changes a bucket.
type Table struct {
	buckets []*bucket // a power of two
	count   int
	Limit   int
	Open    format.OpenTransactions
	owner   *ownership // marks the buckets that only this table uses
	Version uint64     // counts changes
}

// bucket holds producers in no order. One whose owner differs from the table's is shared and not changed.
type bucket struct {
	owner     *ownership
	producers []Producer
}

// ownership is an identity; it must not be empty, or different ones could have one address.
type ownership struct{ _ byte }

// producersPerBucket is how full buckets get on average before the table grows.
const producersPerBucket = 16

// New returns an empty table that holds at most limit producers.
func New(limit int) *Table {
	return &Table{Limit: limit, owner: &ownership{}}
}

// Clone returns an independent copy of the table.
func (t *Table) Clone() Table {
	clone := *t
	clone.buckets = slices.Clone(t.buckets)
	clone.owner, t.owner = &ownership{}, &ownership{}
	return clone
}

// Len returns the number of producers.
func (t *Table) Len() int { return t.count }

func (t *Table) hash(id int64) int {
	return int(uint64(id) * 0x9e3779b97f4a7c15 >> 32 & uint64(len(t.buckets)-1))
}

// Find returns the state of a producer for reading, nil if it is not known.
func (t *Table) Find(id int64) *Producer {
	if t.count == 0 {
		return nil
	}
	b := t.buckets[t.hash(id)]
	for i := range b.producers {
		if b.producers[i].ID == id {
			return &b.producers[i]
		}
	}
	return nil
}

// Update takes note of an appended batch. Batches without a producer change nothing.
func (t *Table) Update(b batch.Batch) {
	if !b.HasProducer() {
		return
	}
	p := t.change(b.ProducerID())
	p.become(b.ProducerEpoch())
	p.Updated = b.LastOffset()
	p.LastTimestamp = b.MaxTimestamp()
	if b.IsControl() {
		p.CoordinatorEpoch = coordinatorEpoch(b)
		t.Open = t.Open.Without(p.ID, p.TxnFirstOffset)
		p.TxnFirstOffset = protocol.NoOffset
	} else {
		p.remember(Batch{b.BaseOffset(), b.LastOffset(), b.LastSequence(), b.MaxTimestamp()})
		if b.IsTransactional() && !p.InTransaction() {
			p.TxnFirstOffset = b.BaseOffset()
			t.Open = t.Open.With(p.ID, p.TxnFirstOffset)
		}
	}
	t.Version++
	if t.count > t.Limit {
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
func (t *Table) change(id int64) *Producer {
	b := t.own(id)
	for i := range b.producers {
		if b.producers[i].ID == id {
			return &b.producers[i]
		}
	}
	return t.Insert(Producer{
		ID: id, Epoch: batch.NoProducerEpoch, CoordinatorEpoch: -1, LastTimestamp: -1,
		TxnFirstOffset: protocol.NoOffset,
	})
}

// Insert adds a producer that is not in the table.
func (t *Table) Insert(p Producer) *Producer {
	if p.InTransaction() {
		t.Open = t.Open.With(p.ID, p.TxnFirstOffset)
	}
	if len(t.buckets) > 0 && t.count >= len(t.buckets)*producersPerBucket {
		t.grow()
	}
	b := t.own(p.ID)
	b.producers = append(b.producers, p)
	t.count++
	return &b.producers[len(b.producers)-1]
}

// own returns the bucket of a producer after making sure that no clone shares it.
func (t *Table) own(id int64) *bucket {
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
func (t *Table) grow() {
	old := t.buckets
	t.buckets = make([]*bucket, 2*len(old))
	for i := range t.buckets {
		t.buckets[i] = &bucket{owner: t.owner}
	}
	for _, b := range old {
		for i := range b.producers {
			into := t.buckets[t.hash(b.producers[i].ID)]
			into.producers = append(into.producers, b.producers[i])
		}
	}
}

// Expire forgets the producers whose last record is from before a time (milliseconds since the epoch) and
// that have no open transaction, and returns how many. The caller decides on the time and sees to it that
// all replicas apply the same one at the same place in the log.
func (t *Table) Expire(before int64) int {
	return t.RemoveIf(func(p *Producer) bool { return !p.InTransaction() && p.LastTimestamp < before })
}

// evict makes space when the table is over its limit: of those without an open transaction, the sixteenth
// part that was silent longest goes, going by offsets, which all replicas agree on.
func (t *Table) evict() {
	updated := make([]protocol.Offset, 0, t.count)
	t.Each(func(p *Producer) {
		if !p.InTransaction() {
			updated = append(updated, p.Updated)
		}
	})
	if len(updated) == 0 {
		return
	}
	slices.Sort(updated)
	threshold := updated[max(1, len(updated)/16)-1]
	t.RemoveIf(func(p *Producer) bool { return !p.InTransaction() && p.Updated <= threshold })
}

// Each calls fn for the producers in no order. fn must not change them.
func (t *Table) Each(fn func(p *Producer)) {
	for _, b := range t.buckets {
		for i := range b.producers {
			fn(&b.producers[i])
		}
	}
}

// RemoveIf removes the producers that match, and returns their number.
func (t *Table) RemoveIf(matches func(p *Producer) bool) int {
	removed := 0
	for i, b := range t.buckets {
		var kept []Producer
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
		t.Version++
	}
	return removed
}
