package schema

import "encoding/binary"

// ID identifies a schema within one context of a registry.
type ID int32

// HeaderSize is the length of the header that serializers put before a payload: a zero byte, then the
// schema's ID in big-endian order.
const HeaderSize = 5

// SplitHeader returns the schema ID and the payload of a record's key or value. It returns false if data does
// not begin with a header.
func SplitHeader(data []byte) (id ID, payload []byte, ok bool) {
	if len(data) < HeaderSize || data[0] != 0 {
		return 0, nil, false
	}
	return ID(binary.BigEndian.Uint32(data[1:])), data[HeaderSize:], true
}

// AppendHeader appends the header for id to b.
func AppendHeader(b []byte, id ID) []byte {
	return binary.BigEndian.AppendUint32(append(b, 0), uint32(id))
}
