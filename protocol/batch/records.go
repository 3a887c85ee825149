package batch

import (
	"github.com/chronik-go/chronik/protocol"
)

// Record is one record of a batch. A nil Key or Value is null.
type Record struct {
	Offset    protocol.Offset
	Timestamp int64 // milliseconds since the epoch; the append time under LogAppendTime
	Key       []byte
	Value     []byte
	Headers   []RecordHeader
}

// RecordHeader is one header of a record. A nil Value is null.
type RecordHeader struct {
	Key   string
	Value []byte
}

// Records calls fn for each record in order, decompressing as it goes, until fn returns false. It holds only
// one record at a time; the slices of a Record are valid only during the call of fn.
//
// The error is an *protocol.Error of code InvalidRecord if the records are broken, do not agree with the
// header or decompress to more than MaxDecompressedBytes; fn has then been called for the earlier records.
// Records after the one at which fn stopped are not read. Since few zstd batches with a large window are read
// at the same time, fn must not wait for another batch to be read.
func (b Batch) Records(fn func(r Record) bool) error {
	s, err := openStream(b.Codec(), b[HeaderSize:])
	if err != nil {
		return err
	}
	defer s.close()
	var one raw
	var r Record
	for i := int32(0); i < b.Count(); i++ {
		if err := s.nextRecord(&one); err != nil {
			return protocol.Errorf(protocol.InvalidRecord, "record %d of %d: %v", i, b.Count(), err)
		}
		b.decode(&r, &one)
		if !fn(r) {
			return nil
		}
	}
	if err := s.finished(); err != nil {
		return protocol.Errorf(protocol.InvalidRecord, "behind the last record: %v", err)
	}
	return nil
}

// RecordsInPlace calls fn for each record in order, and returns the size of the uncompressed records. Unlike
// with Records, keys and values stay valid: they refer to b, or to one decompressed copy of it. Only the
// Record itself and its slice of headers are reused. The errors are those of Records.
func (b Batch) RecordsInPlace(fn func(r *Record)) (int, error) {
	data, err := Decompress(b.Codec(), b[HeaderSize:], MaxDecompressedBytes)
	if err != nil {
		return 0, protocol.Errorf(protocol.InvalidRecord, "decompress the records: %v", err)
	}
	size := len(data)
	var one raw
	var r Record
	for i := range b.Count() {
		body, rest, ok := cutRecord(data)
		if !ok || !one.parse(body) {
			return 0, protocol.Errorf(protocol.InvalidRecord, "record %d of %d is malformed", i, b.Count())
		}
		b.decode(&r, &one)
		fn(&r)
		data = rest
	}
	if len(data) > 0 {
		return 0, protocol.Errorf(protocol.InvalidRecord, "%d bytes follow the last record", len(data))
	}
	return size, nil
}

// decode fills r from one, reusing the slice r.Headers.
func (b Batch) decode(r *Record, one *raw) {
	r.Offset = b.BaseOffset() + protocol.Offset(one.offsetDelta)
	r.Timestamp = b.BaseTimestamp() + one.timestampDelta
	if b.TimestampType() == LogAppendTime {
		r.Timestamp = b.MaxTimestamp()
	}
	r.Key, r.Value = one.key, one.value
	r.Headers = one.appendHeaders(r.Headers[:0])
}

// appendHeaders appends the decoded headers, which parse has found sound.
func (r *raw) appendHeaders(to []RecordHeader) []RecordHeader {
	rest := r.headers
	for i := int32(0); i < r.headerCount; i++ {
		key, after, _ := cutBytes(rest)
		var value []byte
		value, rest, _ = cutBytes(after)
		to = append(to, RecordHeader{Key: string(key), Value: value})
	}
	return to
}

// EncodedHeaders are the headers of a well-formed record, without their count.
type EncodedHeaders []byte

// Last returns the value of the last header with the key, or nil if that is null or missing. It does not
// allocate.
func (h EncodedHeaders) Last(key string) (last []byte) {
	for rest := []byte(h); len(rest) > 0; {
		name, after, _ := cutBytes(rest)
		var value []byte
		if value, rest, _ = cutBytes(after); string(name) == key {
			last = value
		}
	}
	return last
}
