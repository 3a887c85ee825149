package format

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// The file <base>.erased describes the hole at the beginning of a segment. If the log starts inside a batch,
// the hole includes that batch, and the file has its remaining records. They do not go back to their place,
// since they may be larger once they are compressed again, and a power failure could tear them.
//
//	.log      | zeros ............ | zeros, was the cut batch | batch | batch | ...
//	                               ^cut                       ^end
//
//	version             uint8   1
//	start               int64   the log start that the erasure is for
//	cut, end            2 x (offset int64, position int64)
//	wiped               offset int64, position int64   what earlier erasures have completed
//	rest bytes, CRC     int64, int64   0 if no batch is cut
//	CRC-32C             uint32  of everything before
//	rest                        the cut batch without its deleted records
//	complete            uint8   appended when the erasure is complete
//
// Without the file the zeros are ordinary damage, which matters only if they include a cut batch.
const (
	erasedVersion     = 1
	ErasedHeaderBytes = 1 + 9*8 + 4
)

// Boundary is a place in a segment.
type Boundary struct {
	Offset   protocol.Offset
	Position Position
}

// Erasure is the content of <base>.erased without the batch. A published value is never changed.
type Erasure struct {
	Start              protocol.Offset
	Cut, End           Boundary
	Wiped              Boundary // the disk has no record below its offset, and zeros below its position
	RestBytes, restCRC int64
	Pending            bool
	// Unreadable is the erasure in the file while its batch is damaged. This one then ends before that batch,
	// so that its place is reported and repaired like any other damage.
	Unreadable *Erasure
}

func (e *Erasure) fields() []*int64 {
	return []*int64{
		(*int64)(&e.Start), (*int64)(&e.Cut.Offset), &e.Cut.Position, (*int64)(&e.End.Offset), &e.End.Position,
		(*int64)(&e.Wiped.Offset), &e.Wiped.Position, &e.RestBytes, &e.restCRC,
	}
}

// Encode notes the size and the checksum of rest in e, and returns the content of the file.
func (e *Erasure) Encode(rest batch.Batch) []byte {
	e.RestBytes, e.restCRC = int64(len(rest)), int64(crc32.Checksum(rest, Castagnoli))
	data := []byte{erasedVersion}
	for _, field := range e.fields() {
		data = binary.BigEndian.AppendUint64(data, uint64(*field))
	}
	return append(WithChecksum(data), rest...)
}

// Completed returns the erasure once its hole is wiped.
func (e Erasure) Completed() *Erasure {
	e.Wiped, e.Pending = Boundary{e.Start, e.End.Position}, false
	return &e
}

// IsRest reports whether data is the rest of the cut batch, intact.
func (e *Erasure) IsRest(data []byte) bool {
	return int64(crc32.Checksum(data, Castagnoli)) == e.restCRC
}

// Stored returns the erasure that the file has. e may be nil.
func (e *Erasure) Stored() *Erasure {
	if e != nil && e.Unreadable != nil {
		return e.Unreadable
	}
	return e
}

// ParseErasure reads the header at the beginning of a file of that size. It returns nil if that is damaged.
func ParseErasure(data []byte, size int64) *Erasure {
	if len(data) < ErasedHeaderBytes || data[0] != erasedVersion ||
		WithoutChecksum(data[:ErasedHeaderBytes]) == nil {
		return nil
	}
	e := &Erasure{Pending: true}
	for i, field := range e.fields() {
		*field = int64(binary.BigEndian.Uint64(data[1+8*i:]))
	}
	if size > ErasedHeaderBytes+e.RestBytes {
		return e.Completed()
	}
	return e
}
