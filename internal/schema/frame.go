package schema

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// The record headers in which a serializer can name the schema, in place of the header before the payload.
// The last record header with the name applies.
const (
	KeyRecordHeader   = "__key_schema_id"
	ValueRecordHeader = "__value_schema_id"
)

// guidMagic is the first byte of a record header that has a GUID. With a zero byte it has an ID.
const guidMagic = 1

// ErrNoSchema means that a key or value names no schema, neither in its first bytes nor in a record header.
var ErrNoSchema = errors.New("the data does not begin with a schema id")

// Identifier is the ID or the GUID by which a record names a schema. A GUID is the same in all contexts.
type Identifier struct {
	ID      ID
	GUID    [16]byte
	HasGUID bool
}

// String returns the ID as a decimal number, or the GUID in the usual form of a UUID.
func (i Identifier) String() string {
	if g := i.GUID; i.HasGUID {
		return fmt.Sprintf("%x-%x-%x-%x-%x", g[:4], g[4:6], g[6:8], g[8:10], g[10:])
	}
	return fmt.Sprint(i.ID)
}

// Frame is a key or a value, split into the identifier of its schema and the rest.
type Frame struct {
	Identifier
	InRecordHeader bool

	afterIdentifier []byte // the rest of the record header
	data            []byte
}

// ParseFrame splits a key or a value. recordHeader is the value of its KeyRecordHeader or ValueRecordHeader,
// or nil. As in Confluent's deserializers, a record header takes precedence over the first bytes of data. The
// error is ErrNoSchema, or says that the record header is malformed.
func ParseFrame(recordHeader, data []byte) (f Frame, err error) {
	if data == nil {
		return f, ErrNoSchema
	}
	var ok bool
	if recordHeader == nil {
		if f.ID, f.data, ok = SplitHeader(data); !ok {
			return f, ErrNoSchema
		}
		return f, nil
	}
	f.InRecordHeader, f.data = true, data
	if len(recordHeader) > len(f.GUID) && recordHeader[0] == guidMagic {
		f.HasGUID, f.afterIdentifier = true, recordHeader[1+copy(f.GUID[:], recordHeader[1:]):]
	} else if f.ID, f.afterIdentifier, ok = SplitHeader(recordHeader); !ok {
		return f, errors.New("the record header for the schema has neither a GUID nor an id")
	}
	return f, nil
}

// Payload returns the payload for a schema of a type. A record header also has the message indexes of a
// Protobuf payload, and the error says that they are missing or malformed.
func (f *Frame) Payload(schemaType Type) ([]byte, error) {
	if !f.InRecordHeader || schemaType != Protobuf {
		return f.data, nil
	}
	count, end := binary.Varint(f.afterIdentifier)
	size := end
	for ; count > 0 && size > 0; count-- {
		_, size = binary.Varint(f.afterIdentifier[end:])
		end += size
	}
	if size <= 0 || count < 0 {
		return nil, errors.New("the record header for the schema has no message indexes")
	}
	return slices.Concat(f.afterIdentifier[:end], f.data), nil
}
