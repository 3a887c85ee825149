package batch

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Slice returns a batch that covers only the offsets in [from, to). The range must lie within b, and b must
// have no producer. The records keep their offsets, timestamps and codec, and b is not modified.
func (b Batch) Slice(from, to protocol.Offset) (Batch, error) {
	s, err := openStream(b.Codec(), b[HeaderSize:])
	if err != nil {
		return nil, err
	}
	defer s.close()
	var body []byte
	var one raw
	count, newest := 0, NoTimestamp
	for i := range b.Count() {
		data, err := s.next()
		if err != nil || !one.parse(data) {
			return nil, protocol.Errorf(protocol.InvalidRecord, "record %d of %d is broken", i, b.Count())
		}
		if offset := b.BaseOffset() + protocol.Offset(one.offsetDelta); from <= offset && offset < to {
			body = appendWithOffsetDelta(body, data, int64(offset-from))
			count, newest = count+1, max(newest, b.BaseTimestamp()+one.timestampDelta)
		}
	}
	if count == 0 {
		return Filler(from, to-1, b.LeaderEpoch()), nil
	}
	if b.TimestampType() == LogAppendTime {
		newest = b.MaxTimestamp()
	}
	fresh := append(slices.Clone(b[:HeaderSize]), compress(b.Codec(), 0, body)...)
	fresh.Stamp(from, b.LeaderEpoch())
	binary.BigEndian.PutUint32(fresh[atLength:], uint32(len(fresh)-Overhead))
	binary.BigEndian.PutUint32(fresh[atLastOffsetDelta:], uint32(to-1-from))
	binary.BigEndian.PutUint32(fresh[atCount:], uint32(count))
	fresh.setMaxTimestamp(newest)
	return fresh, nil
}

// appendWithOffsetDelta appends a record whose body is given, with another offset delta.
func appendWithOffsetDelta(to, body []byte, delta int64) []byte {
	_, timestampBytes := varlong(body[1:])
	before := body[:1+timestampBytes]
	_, deltaBytes := varint(body[len(before):])
	changed := binary.AppendVarint(nil, delta)
	to = binary.AppendVarint(to, int64(len(body)-deltaBytes+len(changed)))
	return append(append(append(to, before...), changed...), body[len(before)+deltaBytes:]...)
}
