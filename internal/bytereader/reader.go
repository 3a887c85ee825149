package bytereader

import (
	"encoding/binary"
	"math"
)

// Reader reads from the front of a slice. It fails when a value is missing or out of bounds; that read and
// all later ones return zero values. The slices that it returns share the memory of the input.
type Reader struct {
	rest     []byte // nil after a failure
	failed   bool
	shortest bool
}

// New returns a reader of data.
func New(data []byte) Reader { return Reader{rest: data} }

// NewShortest returns a reader of data that also fails at a varint that is not in its shortest encoding.
func NewShortest(data []byte) Reader { return Reader{rest: data, shortest: true} }

// Fail marks the input as invalid, and drops the unread bytes.
func (r *Reader) Fail() { r.failed, r.rest = true, nil }

// FailIf calls Fail if invalid is true.
func (r *Reader) FailIf(invalid bool) {
	if invalid {
		r.Fail()
	}
}

// Failed reports whether the reader has failed.
func (r *Reader) Failed() bool { return r.failed }

// Done reports whether the whole input was read without a failure.
func (r *Reader) Done() bool { return !r.failed && len(r.rest) == 0 }

// Len returns the number of unread bytes.
func (r *Reader) Len() int { return len(r.rest) }

// Rest returns the unread bytes without consuming them.
func (r *Reader) Rest() []byte { return r.rest }

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if len(r.rest) == 0 {
		r.Fail()
		return 0
	}
	value := r.rest[0]
	r.rest = r.rest[1:]
	return value
}

// Take reads n bytes. It fails if n is negative. Appending to the result does not overwrite the input.
func (r *Reader) Take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.Fail()
		return nil
	}
	taken := r.rest[:n:n]
	r.rest = r.rest[n:]
	return taken
}

// Uvarint reads an unsigned varint.
func (r *Reader) Uvarint() uint64 { return r.UvarintUpTo(math.MaxUint64) }

// UvarintUpTo reads an unsigned varint, and fails if it exceeds limit.
func (r *Reader) UvarintUpTo(limit uint64) uint64 {
	if len(r.rest) > 0 && uint64(r.rest[0]) <= min(limit, 0x7f) { // Most numbers take one byte.
		return uint64(r.Byte())
	}
	value, size := binary.Uvarint(r.rest)
	if size <= 0 || value > limit || r.shortest && size > 1 && r.rest[size-1] == 0 {
		r.Fail()
		return 0
	}
	r.rest = r.rest[size:]
	return value
}

// Varint reads a signed varint in zigzag encoding.
func (r *Reader) Varint() int64 {
	zigzag := r.Uvarint()
	return int64(zigzag>>1) ^ -int64(zigzag&1)
}

// Count reads a number of elements as an unsigned varint. It fails if the unread bytes cannot hold that many
// of minBytesEach > 0 bytes, so the caller may allocate for the result.
func (r *Reader) Count(minBytesEach int) int { return r.CountUpTo(math.MaxUint64, minBytesEach) }

// CountUpTo is like Count, and also fails if the number exceeds limit.
func (r *Reader) CountUpTo(limit uint64, minBytesEach int) int {
	count := r.UvarintUpTo(limit)
	if count > uint64(len(r.rest)/minBytesEach) {
		r.Fail()
		return 0
	}
	return int(count)
}

// Bytes reads a length as an unsigned varint, and then that many bytes.
func (r *Reader) Bytes() []byte { return r.BytesUpTo(math.MaxUint64) }

// BytesUpTo is like Bytes, and also fails if the length exceeds limit.
func (r *Reader) BytesUpTo(limit uint64) []byte { return r.Take(r.CountUpTo(limit, 1)) }
