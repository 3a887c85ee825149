package producers

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// A producer snapshot is Kafka's file of version 1, with an appendix that Kafka does not look at:
//
//	0  version                   int16   1
//	2  CRC-32C                   uint32  of everything from 6 to the end
//	6  number of producers       int32
//	   for each, by ascending id:
//	     producer id             int64
//	     epoch                   int16
//	     last sequence           int32   -1: none
//	     last offset             int64   -1: none
//	     offset delta            int32   last offset minus base offset of the last batch
//	     timestamp               int64
//	     coordinator epoch       int32
//	     txn first offset        int64   -1: no open transaction
//	   appendix version          uint8   1
//	   for each, in the same order:
//	     updated                 int64   offset of the last batch or marker
//	     number of batches       uint8   at most 5, the oldest first
//	     for each:
//	       last sequence         int32
//	       last offset           int64
//	       offset delta          int32
//	       timestamp             int64
//
// Kafka keeps the last batch only and so forgets the other four with every restart. With the appendix a
// restarted replica answers duplicates as before.
const (
	snapshotVersion         = 1
	snapshotHeaderSize      = 10
	snapshotEntrySize       = 46
	snapshotAppendixVersion = 1
	snapshotBatchSize       = 24

	// MaxSnapshotBytes is the largest snapshot that is read: over a million producers.
	MaxSnapshotBytes = 256 << 20
)

var errSnapshot = errors.New("not a producer snapshot of version 1")

// EncodeSnapshot returns the content of a snapshot file.
func EncodeSnapshot(t *Table) []byte {
	producers := t.sorted()
	data := make([]byte, 6, snapshotHeaderSize+len(producers)*(snapshotEntrySize+9+2*snapshotBatchSize)+1)
	binary.BigEndian.PutUint16(data, snapshotVersion)
	data = binary.BigEndian.AppendUint32(data, uint32(len(producers)))
	for _, p := range producers {
		data = appendSnapshotEntry(data, p)
	}
	data = append(data, snapshotAppendixVersion)
	for _, p := range producers {
		data = appendSnapshotBatches(data, p)
	}
	binary.BigEndian.PutUint32(data[2:], crc32.Checksum(data[6:], format.Castagnoli))
	return data
}

func appendSnapshotEntry(data []byte, p *Producer) []byte {
	lastOffset, delta := protocol.NoOffset, protocol.Offset(0)
	if p.Count > 0 {
		last := p.Batches[p.Count-1]
		lastOffset, delta = last.LastOffset, last.LastOffset-last.BaseOffset
	}
	data = binary.BigEndian.AppendUint64(data, uint64(p.ID))
	data = binary.BigEndian.AppendUint16(data, uint16(p.Epoch))
	data = binary.BigEndian.AppendUint32(data, uint32(p.LastSequence()))
	data = binary.BigEndian.AppendUint64(data, uint64(lastOffset))
	data = binary.BigEndian.AppendUint32(data, uint32(int32(delta)))
	data = binary.BigEndian.AppendUint64(data, uint64(p.LastTimestamp))
	data = binary.BigEndian.AppendUint32(data, uint32(p.CoordinatorEpoch))
	return binary.BigEndian.AppendUint64(data, uint64(p.TxnFirstOffset))
}

func appendSnapshotBatches(data []byte, p *Producer) []byte {
	data = binary.BigEndian.AppendUint64(data, uint64(p.Updated))
	data = append(data, byte(p.Count))
	for _, m := range p.Batches[:p.Count] {
		data = binary.BigEndian.AppendUint32(data, uint32(m.LastSequence))
		data = binary.BigEndian.AppendUint64(data, uint64(m.LastOffset))
		data = binary.BigEndian.AppendUint32(data, uint32(int32(m.LastOffset-m.BaseOffset)))
		data = binary.BigEndian.AppendUint64(data, uint64(m.Timestamp))
	}
	return data
}

// ParseSnapshot reads what EncodeSnapshot or Kafka writes.
func ParseSnapshot(data []byte, limit int) (*Table, error) {
	if len(data) < snapshotHeaderSize || binary.BigEndian.Uint16(data) != snapshotVersion {
		return nil, errSnapshot
	}
	if crc := crc32.Checksum(data[6:], format.Castagnoli); crc != binary.BigEndian.Uint32(data[2:]) {
		return nil, fmt.Errorf("%w: got CRC %08x", errSnapshot, crc)
	}
	count := int(binary.BigEndian.Uint32(data[6:]))
	data = data[snapshotHeaderSize:]
	if count > len(data)/snapshotEntrySize {
		return nil, fmt.Errorf("%w: %d producers in %d bytes", errSnapshot, count, len(data))
	}
	producers := make([]Producer, count)
	for i := range producers {
		producers[i] = parseSnapshotEntry(data)
		data = data[snapshotEntrySize:]
	}
	if err := parseSnapshotAppendix(data, producers); err != nil {
		return nil, err
	}
	t := New(limit)
	for i := range producers {
		if t.Find(producers[i].ID) != nil {
			return nil, fmt.Errorf("%w: producer %d is listed twice", errSnapshot, producers[i].ID)
		}
		t.Insert(producers[i])
	}
	return t, nil
}

func parseSnapshotEntry(data []byte) Producer {
	p := Producer{
		ID:               int64(binary.BigEndian.Uint64(data)),
		Epoch:            int16(binary.BigEndian.Uint16(data[8:])),
		LastTimestamp:    int64(binary.BigEndian.Uint64(data[26:])),
		CoordinatorEpoch: int32(binary.BigEndian.Uint32(data[34:])),
		TxnFirstOffset:   protocol.Offset(binary.BigEndian.Uint64(data[38:])),
		Updated:          protocol.NoOffset,
	}
	last := protocol.Offset(binary.BigEndian.Uint64(data[14:]))
	if last >= 0 {
		p.Updated = last
		p.remember(Batch{
			BaseOffset:   last - protocol.Offset(int32(binary.BigEndian.Uint32(data[22:]))),
			LastOffset:   last,
			LastSequence: int32(binary.BigEndian.Uint32(data[10:])),
			Timestamp:    p.LastTimestamp,
		})
	}
	return p
}

// parseSnapshotAppendix fills in the older batches. A file of Kafka's own has no appendix.
func parseSnapshotAppendix(data []byte, producers []Producer) error {
	if len(data) == 0 {
		return nil
	}
	if data[0] != snapshotAppendixVersion {
		return fmt.Errorf("%w: appendix of version %d", errSnapshot, data[0])
	}
	data = data[1:]
	for i := range producers {
		p := &producers[i]
		if len(data) < 9 {
			return fmt.Errorf("%w: the appendix is cut off", errSnapshot)
		}
		p.Updated = protocol.Offset(binary.BigEndian.Uint64(data))
		count := int(data[8])
		data = data[9:]
		if count > batchesPerProducer || len(data) < count*snapshotBatchSize {
			return fmt.Errorf("%w: %d batches of one producer", errSnapshot, count)
		}
		p.Count = 0
		for ; count > 0; count-- {
			p.remember(parseSnapshotBatch(data))
			data = data[snapshotBatchSize:]
		}
	}
	if len(data) > 0 {
		return fmt.Errorf("%w: %d bytes too many", errSnapshot, len(data))
	}
	return nil
}

func parseSnapshotBatch(data []byte) Batch {
	last := protocol.Offset(binary.BigEndian.Uint64(data[4:]))
	return Batch{
		BaseOffset:   last - protocol.Offset(int32(binary.BigEndian.Uint32(data[12:]))),
		LastOffset:   last,
		LastSequence: int32(binary.BigEndian.Uint32(data)),
		Timestamp:    int64(binary.BigEndian.Uint64(data[16:])),
	}
}
