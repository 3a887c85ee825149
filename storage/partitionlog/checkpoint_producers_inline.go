package partitionlog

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
func (t *producerTable) sorted() []*producer {
	producers := make([]*producer, 0, t.Len())
	t.each(func(p *producer) { producers = append(producers, p) })
	slices.SortFunc(producers, func(a, b *producer) int { return cmp.Compare(a.id, b.id) })
	return producers
}

func encodeInlineProducers(t *producerTable) (data []byte) {
	put := func(values ...int64) {
		for _, value := range values {
			data = binary.AppendVarint(data, value)
		}
	}
	for _, p := range t.sorted() {
		put(p.id, int64(p.epoch), int64(p.coordinatorEpoch), p.lastTimestamp, int64(p.txnFirstOffset),
			int64(p.updated), int64(p.count))
		sequence := int32(0)
		for _, m := range p.batches[:p.count] {
			put(int64(m.LastOffset-p.updated), int64(m.LastOffset-m.BaseOffset), m.Timestamp-p.lastTimestamp,
				int64(m.LastSequence-sequence))
			sequence = m.LastSequence
		}
	}
	return data
}

func parseInlineProducers(data []byte, limit int) (*producerTable, error) {
	t, d := newProducerTable(limit), format.NewDecoder(data)
	for d.Len() > 0 {
		p := producer{
			id: d.Varint(), epoch: int16(d.Varint()), coordinatorEpoch: int32(d.Varint()), lastTimestamp: d.Varint(),
			txnFirstOffset: protocol.Offset(d.Varint()), updated: protocol.Offset(d.Varint()),
		}
		var m recentBatch
		for n := d.Varint(); n > 0 && !d.Failed(); n-- {
			m.LastOffset = p.updated + protocol.Offset(d.Varint())
			m.BaseOffset = m.LastOffset - protocol.Offset(d.Varint())
			m.Timestamp = p.lastTimestamp + d.Varint()
			m.LastSequence += int32(d.Varint())
			p.remember(m)
		}
		if d.Failed() || t.find(p.id) != nil {
			return nil, format.ErrState
		}
		t.insert(p)
	}
	return t, nil
}
