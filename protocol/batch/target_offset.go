package batch

import (
	"encoding/binary"

	"github.com/chronik-go/chronik/protocol"
)

// A log that is mirrored from another cluster keeps its offsets. For that, a batch can carry a target offset,
// and the leader accepts the batch only if that is the log end offset. A batch that is sent twice, or by two
// senders at once, is therefore written once.
//
// The base offset field, in which producers send 0, holds the bitwise complement of the target offset: -1 for
// offset 0, -2 for offset 1. No other producer sends that, and Kafka refuses it.
//
// Such a batch may have what compaction leaves behind: fewer records than offsets, or none.

// Place returns the target offset of the batch. It returns false if the batch has none and is simply appended
// to the log.
func (b Batch) Place() (protocol.Offset, bool) {
	base := b.BaseOffset()
	return ^base, base < 0
}

// SetPlace sets the target offset of the batch, modifying b. The CRC does not cover that field and stays
// valid.
func (b Batch) SetPlace(at protocol.Offset) {
	binary.BigEndian.PutUint64(b[atBaseOffset:], uint64(^at))
}

// HasPlace reports whether the first batch in records has a target offset.
func HasPlace(records []byte) bool {
	return len(records) >= Overhead && Batch(records).BaseOffset() < 0
}

// Copied prepares a batch of another cluster for a mirror of its log, modifying and returning b. The batch
// keeps its records, timestamps and codec, and its base offset becomes its target offset. The producer fields
// and the transactional flag are cleared, since they mean nothing in the mirror. b must not be a control
// batch or belong to an aborted transaction.
func (b Batch) Copied() Batch {
	attributes := b.Attributes() &^ flagTransactional
	id, epoch, sequence := NoProducerID, NoProducerEpoch, NoSequence
	b.SetPlace(b.BaseOffset())
	if attributes == b.Attributes() && !b.HasProducer() {
		return b
	}
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(attributes))
	binary.BigEndian.PutUint64(b[atProducerID:], uint64(id))
	binary.BigEndian.PutUint16(b[atProducerEpoch:], uint16(epoch))
	binary.BigEndian.PutUint32(b[atBaseSequence:], uint32(sequence))
	binary.BigEndian.PutUint32(b[atCRC:], b.computeCRC())
	return b
}

// checkSparseHeader is the counterpart of checkHeader for a batch with a target offset.
func checkSparseHeader(b Batch) error {
	invalid := func(format string, args ...any) error {
		return protocol.Errorf(protocol.InvalidRecord, format, args...)
	}
	count, last := b.Count(), b.LastOffsetDelta()
	target, _ := b.Place()
	switch {
	case last < 0 || target+protocol.Offset(last) < 0:
		return invalid("last offset delta %d at offset %d", last, target)
	case count < 0 || int64(count) > int64(last)+1:
		return invalid("%d records with last offset delta %d", count, last)
	case count == 0 && (len(b) > HeaderSize || b.Codec() != NoCompression):
		return invalid("a batch without records has %d bytes of them", len(b)-HeaderSize)
	case b.Attributes()&(flagControl|flagTransactional) != 0 || b.HasProducer():
		return invalid("a batch with a target offset is part of no transaction and has no producer")
	}
	return nil
}
