package producers

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// A small producer table is part of the State, which saves each checkpoint a file and two fsyncs. All numbers
// are zigzag varints. For each producer, by ascending id:
//
//	id, epoch, coordinator epoch, timestamp, first offset of the transaction, updated, number of batches
//	for each batch: last offset - updated, last offset - base offset, timestamp - that of the producer,
//	                last sequence - that of the batch before

// sorted returns the producers by ascending id.
func (t *Table) sorted() []*Producer {
	producers := make([]*Producer, 0, t.Len())
	t.Each(func(p *Producer) { producers = append(producers, p) })
	slices.SortFunc(producers, func(a, b *Producer) int { return cmp.Compare(a.ID, b.ID) })
	return producers
}

func EncodeInline(t *Table) (data []byte) {
	put := func(values ...int64) {
		for _, value := range values {
			data = binary.AppendVarint(data, value)
		}
	}
	for _, p := range t.sorted() {
		put(p.ID, int64(p.Epoch), int64(p.CoordinatorEpoch), p.LastTimestamp, int64(p.TxnFirstOffset),
			int64(p.Updated), int64(p.Count))
		sequence := int32(0)
		for _, m := range p.Batches[:p.Count] {
			put(int64(m.LastOffset-p.Updated), int64(m.LastOffset-m.BaseOffset), m.Timestamp-p.LastTimestamp,
				int64(m.LastSequence-sequence))
			sequence = m.LastSequence
		}
	}
	return data
}

// ParseInline reads what EncodeInline writes.
func ParseInline(data []byte, limit int) (*Table, error) {
	t, d := New(limit), format.NewDecoder(data)
	for d.Len() > 0 {
		p := Producer{
			ID: d.Varint(), Epoch: int16(d.Varint()), CoordinatorEpoch: int32(d.Varint()), LastTimestamp: d.Varint(),
			TxnFirstOffset: protocol.Offset(d.Varint()), Updated: protocol.Offset(d.Varint()),
		}
		var m Batch
		for n := d.Varint(); n > 0 && !d.Failed(); n-- {
			m.LastOffset = p.Updated + protocol.Offset(d.Varint())
			m.BaseOffset = m.LastOffset - protocol.Offset(d.Varint())
			m.Timestamp = p.LastTimestamp + d.Varint()
			m.LastSequence += int32(d.Varint())
			p.remember(m)
		}
		if d.Failed() || t.Find(p.ID) != nil {
			return nil, format.ErrState
		}
		t.Insert(p)
	}
	return t, nil
}
