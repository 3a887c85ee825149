package batch

import (
	"encoding/binary"

	"github.com/chronik-go/chronik/protocol"
)

// The smallest things that a length prefix can announce: a record of format v0, which is what Kafka
// compares with before it knows the format, and the bytes up to the magic byte.
const (
	minLegacyRecord = 14
	sizeUpToMagic   = atMagic + 1
)

// Rules are a topic's validation rules for produced batches. The zero value applies only the checks that
// every batch must pass.
type Rules struct {
	MaxBytes     int   // max.message.bytes; 0 for no limit
	SegmentBytes int64 // segment.bytes, which no batch may exceed; 0 for no limit
	RefuseZstd   bool  // for Produce versions below 7, whose clients could not read it back
	NeedKeys     bool  // the topic is compacted
	Timed        bool  // create times must lie between Earliest and Latest
	Earliest     int64 // milliseconds since the epoch
	Latest       int64
	Deep         bool // also look into compressed records
	Sparse       bool // accept only batches with a target offset: see Place

	// Inspector, unless it is nil, sees every record while the batch is checked.
	Inspector Inspector
}

// Inspector examines keys and values in the pass that validates a batch, which saves a second pass.
type Inspector interface {
	// Inspect is called for each record in order. A nil slice is null. All are valid only during the call.
	Inspect(key, value []byte, headers EncodedHeaders)
	// Omit is called instead for a large compressed record, which is checked without being held.
	Omit()
}

// ShapeError reports that the records of a partition are not exactly one batch of a format that the client
// may send. Such a request is invalid for any topic, and Kafka rejects it before it consults the log.
type ShapeError struct{ Cause *protocol.Error }

// Error implements error.
func (e *ShapeError) Error() string { return e.Cause.Error() }

// Unwrap returns the code and message.
func (e *ShapeError) Unwrap() error { return e.Cause }

func shapeErrorf(format string, args ...any) error {
	return &ShapeError{protocol.Errorf(protocol.InvalidRecord, format, args...)}
}

// Check validates a produced batch like Rules.Check, with maxBytes as the only rule of the topic.
func Check(records []byte, maxBytes int) (Batch, error) {
	return Rules{MaxBytes: maxBytes}.Check(records)
}

// Check returns the one batch in records, or an *protocol.Error (for single records a *RecordsError,
// for what is not one batch a *ShapeError) with
// the code that Kafka's ProduceRequest.validateRecords, UnifiedLog and LogValidator give:
//
//	no whole batch, a second one, magic 0 or 1   INVALID_RECORD
//	size or magic that no batch has              CORRUPT_MESSAGE
//	larger than MaxBytes                         MESSAGE_TOO_LARGE
//	larger than SegmentBytes                     RECORD_LIST_TOO_LARGE
//	wrong CRC                                    CORRUPT_MESSAGE
//	zstd under RefuseZstd, an unknown codec      UNSUPPORTED_COMPRESSION_TYPE
//	base offset not 0, count and offsets that    INVALID_RECORD
//	disagree, control batch, broken records,
//	producer fields that do not fit together
//	producer id without an epoch                 INVALID_PRODUCER_EPOCH
//	record without key under NeedKeys            INVALID_RECORD
//	create time outside Earliest to Latest,      INVALID_TIMESTAMP
//	append time given by the client unless Timed
//
// Under Sparse the batch may have less than one record for each of its offsets, or none, and keeps its append
// times; NeedKeys and Timed do not hold, since another cluster has accepted its records before.
//
// Stricter than Kafka, whose clients never send such things: an unknown codec (Kafka stumbles over it and
// answers UNKNOWN_SERVER_ERROR), offset deltas that do not count up from 0 in records that are not
// compressed, a transactional batch without a producer id.
//
// Compressed records that Kafka's Java client cannot decompress get UNKNOWN_SERVER_ERROR, as in Kafka.
//
// Attributes that only the broker may set are cleared: the log append time flag if the topic uses create
// times, and the delete horizon, after which compaction drops tombstones.
//
// Records that are not compressed are walked. Of a compressed batch only the header is checked, unless Deep
// or NeedKeys is set or the header lacks the maximum create time: the producer pays for decompression, not
// the broker. Where the records have been seen, the header gets their true largest timestamp, in place, if
// the producer computed another. Bytes behind the batch that are no batch are left out, as Kafka does.
func (r Rules) Check(records []byte) (Batch, error) {
	b, rest, err := Split(records)
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, shapeErrorf("no record batch for the partition")
	}
	if err := r.checkFormat(b); err != nil {
		return nil, err
	}
	if second, _, err := Split(rest); err != nil || second != nil {
		if err != nil {
			return nil, err
		}
		return nil, shapeErrorf("more than one record batch for the partition")
	}
	if err := r.checkSizeAndCRC(b); err != nil {
		return nil, err
	}
	check := checkHeader
	if r.Sparse {
		check, r.NeedKeys, r.Timed = checkSparseHeader, false, false
	}
	if err := check(b); err != nil {
		return nil, err
	}
	r.clearBrokerFlags(b)
	if err := r.checkRecords(b); err != nil {
		return nil, err
	}
	return b, nil
}

// Split cuts the first complete batch off records, in any format. The batch is nil if the rest is too short
// for the batch that it begins; an error says that it cannot be the beginning of a batch.
func Split(records []byte) (b Batch, rest []byte, err error) {
	if len(records) < Overhead {
		return nil, nil, nil
	}
	length := int(int32(binary.BigEndian.Uint32(records[atLength:])))
	if length < minLegacyRecord {
		return nil, nil, protocol.Errorf(protocol.CorruptMessage, "record batch of impossible length %d", length)
	}
	if len(records) < sizeUpToMagic {
		return nil, nil, nil
	}
	if magic := int8(records[atMagic]); magic < 0 || magic > Magic {
		return nil, nil, protocol.Errorf(protocol.CorruptMessage, "record batch of unknown magic %d", magic)
	}
	size := length + Overhead
	if size > len(records) {
		return nil, nil, nil
	}
	return Batch(records[:size:size]), records[size:], nil
}

// checkFormat checks whether a client may send such a batch at all.
func (r Rules) checkFormat(b Batch) error {
	if b.Magic() != Magic {
		return shapeErrorf("record batch of magic %d, want %d", b.Magic(), Magic)
	}
	if len(b) < HeaderSize {
		return protocol.Errorf(protocol.CorruptMessage, "record batch of %d bytes has no header", len(b))
	}
	switch codec := b.Codec(); {
	case codec > Zstd: // as Kafka answers it
		return protocol.Errorf(protocol.UnknownServerError, "there is no compression number %d", int8(codec))
	case codec == Zstd && r.RefuseZstd:
		return protocol.Errorf(protocol.UnsupportedCompressionType, "zstd needs a newer version of the request")
	}
	if _, hasTarget := b.Place(); hasTarget != r.Sparse || !hasTarget && b.BaseOffset() != 0 {
		return protocol.Errorf(protocol.InvalidRecord, "base offset %d, want 0", b.BaseOffset())
	}
	return nil
}

// checkSizeAndCRC validates the size and the CRC of a batch.
func (r Rules) checkSizeAndCRC(b Batch) error {
	if r.MaxBytes > 0 && len(b) > r.MaxBytes {
		return protocol.Errorf(protocol.MessageTooLarge, "record batch of %d bytes, at most %d are allowed",
			len(b), r.MaxBytes)
	}
	if !b.VerifyCRC() {
		return protocol.Errorf(protocol.CorruptMessage, "record batch fails its CRC-32C check")
	}
	if r.SegmentBytes > 0 && int64(len(b)) > r.SegmentBytes {
		return protocol.Errorf(protocol.RecordListTooLarge, "record batch of %d bytes, a segment takes %d",
			len(b), r.SegmentBytes)
	}
	return nil
}

// checkHeader checks that the fields of the header agree with each other.
func checkHeader(b Batch) error {
	invalid := func(format string, args ...any) error {
		return protocol.Errorf(protocol.InvalidRecord, format, args...)
	}
	count, attributes := b.Count(), b.Attributes()
	switch {
	case count <= 0:
		return invalid("record count %d", count)
	case b.LastOffsetDelta() != count-1:
		return invalid("last offset delta %d with %d records", b.LastOffsetDelta(), count)
	case attributes&flagControl != 0:
		return invalid("clients may not write control batches")
	case b.HasProducer() && b.BaseSequence() < 0:
		return invalid("base sequence %d with producer id %d", b.BaseSequence(), b.ProducerID())
	case b.HasProducer() && b.ProducerEpoch() < 0:
		return protocol.Errorf(protocol.InvalidProducerEpoch, "producer epoch %d with producer id %d",
			b.ProducerEpoch(), b.ProducerID())
	case !b.HasProducer() && attributes&flagTransactional != 0:
		return invalid("transactional batch without a producer id")
	}
	return nil
}

// clearBrokerFlags clears the attributes that only the broker may set. If the topic uses log append time, a
// client's log append time flag is left set, so that checkRecords rejects the batch.
func (r Rules) clearBrokerFlags(b Batch) {
	flags := int16(flagDeleteHorizon)
	if r.Timed {
		flags |= flagLogAppendTime
	}
	if b.Attributes()&flags != 0 {
		b.clearFlags(flags)
	}
}
