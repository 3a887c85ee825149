package batch

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
)

// Logs of other clusters may still have messages that were written before Kafka 0.11, in formats v0 and v1:
//
//	offset int64 | length int32 | CRC-32 uint32 | magic int8 | attributes int8 | timestamp int64, v1 only |
//	key length int32, -1 null | key | value length int32, -1 null | value |
//
// The CRC covers all bytes after it. A compressed message wraps other messages in its value and has the
// offset of the last one. The inner offsets are relative in v1 and are absolute in v0.

// Positions in such a message.
const (
	atLegacyCRC        = 12
	atLegacyAttributes = 17
	atLegacyTimestamp  = 18
)

// maxLegacyBytes limits the decompressed size of a wrapper message, in bytes.
const maxLegacyBytes = 64 << 20

// Verified checks the checksum of a fetched batch, and converts the message formats 0 and 1.
func (b Batch) Verified() (Batch, error) {
	if b.Magic() != Magic {
		return b.ToV2()
	}
	if len(b) < HeaderSize || !b.VerifyCRC() {
		return nil, protocol.Errorf(protocol.CorruptMessage, "the batch at offset %d is damaged", b.BaseOffset())
	}
	return b, nil
}

// ToV2 up-converts a message of format v0 or v1, as returned by Split, to a v2 batch with the same offsets,
// timestamps and codec. The converted batch does not alias b. A v2 batch is returned unchanged.
func (b Batch) ToV2() (Batch, error) {
	if b.Magic() == Magic {
		return b, nil
	}
	outer, ok := parseLegacy(b)
	if !ok {
		return nil, protocol.Errorf(protocol.CorruptMessage, "the old message at offset %d is damaged",
			b.BaseOffset())
	}
	codec := Codec(outer.attributes & int8(codecMask))
	options := Options{Codec: codec, AppendTime: b.Magic() == 1 && outer.attributes&int8(flagLogAppendTime) != 0}
	records := []Record{outer.Record}
	if codec != NoCompression {
		var err error
		if records, err = outer.inner(codec, b.Magic()); err != nil {
			return nil, protocol.Errorf(protocol.CorruptMessage, "the old messages up to offset %d cannot be read: %v",
				b.BaseOffset(), err)
		}
	}
	return buildSparse(options, records, outer.Timestamp)
}

// buildSparse builds a batch whose records keep their offsets, which must ascend. With o.AppendTime, all
// records get the timestamp appended.
func buildSparse(o Options, records []Record, appended int64) (Batch, error) {
	first, last := records[0].Offset, records[len(records)-1].Offset
	if first < 0 || last-first >= 1<<31-1 {
		return nil, protocol.Errorf(protocol.CorruptMessage, "old messages with offsets from %d to %d", first, last)
	}
	o.BaseOffset = first
	built := Build(Options{BaseOffset: first, AppendTime: o.AppendTime}, records...)
	var body []byte
	next := first
	for i := range records {
		if records[i].Offset < next {
			return nil, protocol.Errorf(protocol.CorruptMessage, "old messages with offset %d after %d",
				records[i].Offset, next-1)
		}
		next = records[i].Offset + 1
		body = appendRecord(body, &records[i], records[0].Timestamp, int32(records[i].Offset-first))
	}
	b := append(built[:HeaderSize:HeaderSize], compress(o.Codec, 0, body)...)
	binary.BigEndian.PutUint32(b[atLength:], uint32(len(b)-Overhead))
	binary.BigEndian.PutUint16(b[atAttributes:], uint16(o.attributes()))
	binary.BigEndian.PutUint32(b[atLastOffsetDelta:], uint32(last-first))
	newest := b.MaxTimestamp()
	if o.AppendTime {
		newest = appended
	}
	b.setMaxTimestamp(newest)
	return b, nil
}

// legacy is one decoded message.
type legacy struct {
	Record
	attributes int8
}

// parseLegacy verifies the CRC of a v0 or v1 message and decodes the message.
func parseLegacy(data []byte) (m legacy, ok bool) {
	magic := int8(data[atMagic])
	rest := atLegacyTimestamp + 8*int(magic)
	if len(data) < rest || binary.BigEndian.Uint32(data[atLegacyCRC:]) != crc32.ChecksumIEEE(data[atMagic:]) {
		return m, false
	}
	m.attributes, m.Timestamp = int8(data[atLegacyAttributes]), NoTimestamp
	m.Offset = protocol.Offset(binary.BigEndian.Uint64(data))
	if magic == 1 {
		m.Timestamp = int64(binary.BigEndian.Uint64(data[atLegacyTimestamp:]))
	}
	left := data[rest:]
	if m.Key, left, ok = cutLegacy(left); !ok {
		return m, false
	}
	m.Value, left, ok = cutLegacy(left)
	return m, ok && len(left) == 0
}

// cutLegacy cuts a byte string behind its length off data.
func cutLegacy(data []byte) (value, rest []byte, ok bool) {
	if len(data) < 4 {
		return nil, nil, false
	}
	length := int(int32(binary.BigEndian.Uint32(data)))
	switch data = data[4:]; {
	case length < 0:
		return nil, data, length == -1
	case length > len(data):
		return nil, nil, false
	}
	return data[:length:length], data[length:], true
}

// inner returns the messages in a compressed one.
func (m *legacy) inner(codec Codec, magic int8) ([]Record, error) {
	if codec > LZ4 {
		return nil, protocol.Errorf(protocol.UnsupportedCompressionType, "old messages have no compression %d",
			int8(codec))
	}
	data, err := Decompress(codec, m.Value, maxLegacyBytes)
	if err != nil {
		return nil, err
	}
	var records []Record
	for len(data) > 0 {
		one, rest, err := Split(data)
		if err != nil {
			return nil, err
		}
		if one == nil || one.Magic() != magic {
			return nil, errTruncated
		}
		message, ok := parseLegacy(one)
		if !ok || message.attributes&int8(codecMask) != 0 {
			return nil, errBroken
		}
		records, data = append(records, message.Record), rest
	}
	if len(records) == 0 {
		return nil, errTruncated
	}
	if last := records[len(records)-1].Offset; magic == 1 {
		for i := range records {
			records[i].Offset += m.Offset - last
		}
	}
	return records, nil
}
