package batch

import (
	"cmp"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Record is one record of a batch. A nil Key or Value is null.
type Record struct {
	Offset    protocol.Offset
	Timestamp int64 // milliseconds since the epoch; the append time under LogAppendTime
	Key       []byte
	Value     []byte
	Headers   []RecordHeader

	// Omitted is the size of a record that Read has not held, and otherwise 0. Such a record has no headers,
	// and its key and value are empty unless they are null.
	Omitted int
}

// RecordHeader is one header of a record. A nil Value is null.
type RecordHeader struct {
	Key   string
	Value []byte
}

// headerBytes is about the memory that a decoded header takes beside its bytes, with one copy by the caller.
const headerBytes = 96

// Any is the limit with which Read holds each record that the budget of the process allows.
const Any = math.MaxInt

// Read calls fn for each record in order, decompressing as it goes, until fn returns false. It holds one
// record at a time, which is valid only during the call of fn. A record is omitted if it would take more than
// limit bytes of memory, or more than the budget allows; see Record.Omitted. So a caller that needs only
// offsets and timestamps passes 0.
//
// The error is an *protocol.Error of code InvalidRecord if the records are broken, do not agree with the
// header or decompress to more than MaxDecompressedBytes; fn has then been called for the earlier records.
// Records after the one at which fn stopped are not read. Since readers take turns for memory, fn must not
// read another batch or wait for one to be read.
func (b Batch) Read(limit int, fn func(r *Record) bool) error {
	s, err := openStream(b.Codec(), b[HeaderSize:], false)
	if err != nil {
		return err
	}
	return b.readFrom(&s, limit, fn)
}

// readFrom is Read for an open stream, which it closes.
func (b Batch) readFrom(s *stream, limit int, fn func(r *Record) bool) error {
	defer s.close()
	var one raw
	var r Record
	for i := range b.Count() {
		if err := s.nextRecord(&one, limit, false); err != nil {
			return protocol.Errorf(protocol.InvalidRecord, "record %d of %d: %v", i, b.Count(), err)
		}
		need := headerBytes * int(one.headerCount)
		omitted := one.omitted || one.size+need > limit
		if s.decoder != nil {
			need += one.size
		}
		b.decode(&r, &one, omitted || !s.hold(need))
		if !fn(&r) {
			return nil
		}
	}
	if err := s.finished(); err != nil {
		return protocol.Errorf(protocol.InvalidRecord, "behind the last record: %v", err)
	}
	return nil
}

// Records is Read for callers that need each record whole. One that the budget does not allow gives
// MESSAGE_TOO_LARGE.
func (b Batch) Records(fn func(r Record) bool) error {
	var omitted error
	err := b.Read(Any, func(r *Record) bool {
		omitted = r.CheckWhole()
		return omitted == nil && fn(*r)
	})
	return cmp.Or(err, omitted)
}

// CheckWhole returns MESSAGE_TOO_LARGE for a record that Read has omitted.
func (r *Record) CheckWhole() error {
	if r.Omitted == 0 {
		return nil
	}
	return protocol.Errorf(protocol.MessageTooLarge, "the record at offset %d has %d bytes, and %v", r.Offset,
		r.Omitted, errMemory)
}

// RecordsInPlace calls fn for each record in order, and returns the size of the uncompressed records. Unlike
// with Records, keys and values stay valid: they refer to b, or to one decompressed copy of it. Only the
// Record itself and its slice of headers are reused. The errors are those of Records.
func (b Batch) RecordsInPlace(fn func(r *Record)) (int, error) {
	data, err := Decompress(b.Codec(), b[HeaderSize:], MaxDecompressedBytes)
	if err != nil {
		return 0, protocol.Errorf(protocol.InvalidRecord, "decompress the records: %v", err)
	}
	var omitted error
	err = b.readFrom(&stream{window: data, end: len(data)}, Any, func(r *Record) bool {
		if omitted = r.CheckWhole(); omitted == nil {
			fn(r)
		}
		return omitted == nil
	})
	return len(data), cmp.Or(err, omitted)
}

// Unpack decompresses the records of a batch for a client library that decodes all of them at once. It also
// returns the memory that they take then, if a decoded record takes recordBytes beside its contents. The
// error says if that exceeds the budget. Records that are broken, or of an older format, are left to the
// library.
func Unpack(codec Codec, data []byte, recordBytes int) (plain []byte, memory int, err error) {
	if plain, err = Decompress(codec, data, MaxDecompressedBytes); err != nil {
		return nil, 0, err
	}
	var one raw
	s, memory := stream{window: plain, end: len(plain)}, len(plain)
	for s.start < s.end && s.nextRecord(&one, Any, false) == nil {
		memory += recordBytes + headerBytes*int(one.headerCount)
	}
	if memory > budget() {
		return nil, 0, errMemory
	}
	return plain, memory, nil
}

// decode fills r from one, reusing the slice r.Headers.
func (b Batch) decode(r *Record, one *raw, omitted bool) {
	r.Offset = b.BaseOffset() + protocol.Offset(one.offsetDelta)
	r.Timestamp = b.BaseTimestamp() + one.timestampDelta
	if b.TimestampType() == LogAppendTime {
		r.Timestamp = b.MaxTimestamp()
	}
	if r.Key, r.Value, r.Headers, r.Omitted = one.key, one.value, r.Headers[:0], 0; omitted {
		r.Key, r.Value, r.Omitted = r.Key[:0:0], r.Value[:0:0], one.size
	} else if one.headerCount > 0 {
		r.Headers = one.appendHeaders(slices.Grow(r.Headers, int(one.headerCount)))
	}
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
