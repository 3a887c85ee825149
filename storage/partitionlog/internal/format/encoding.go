package format

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
)

var Castagnoli = crc32.MakeTable(crc32.Castagnoli)

// WithChecksum returns data with their checksum behind them.
func WithChecksum(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, Castagnoli))
}

// WithoutChecksum returns what WithChecksum was given, or nil if that is empty or the checksum is wrong.
func WithoutChecksum(data []byte) []byte {
	n := len(data) - 4
	if n < 1 || crc32.Checksum(data[:n], Castagnoli) != binary.BigEndian.Uint32(data[n:]) {
		return nil
	}
	return data[:n:n]
}

// AppendUvarints appends numbers that are not negative.
func AppendUvarints[T ~int32 | ~int64 | ~uint64](data []byte, values ...T) []byte {
	for _, value := range values {
		data = binary.AppendUvarint(data, uint64(value))
	}
	return data
}

// appendEntries appends the number of entries in an index file, and their checksum.
func appendEntries(data []byte, entries int32, crc uint32) []byte {
	return binary.BigEndian.AppendUint32(AppendUvarints(data, entries), crc)
}

// Flag encodes a bool as a byte.
func Flag(is bool) byte {
	if is {
		return 1
	}
	return 0
}

// Decoder reads the fields that the formats of this package share.
type Decoder struct{ bytereader.Reader }

func NewDecoder(data []byte) Decoder { return Decoder{bytereader.New(data)} }

// Checked returns a decoder of what is between a version byte and the checksum. It has failed if the checksum
// is wrong, or the version is not between 1 and newest.
func Checked(data []byte, newest byte) (d Decoder) {
	if body := WithoutChecksum(data); body != nil && body[0] >= 1 && body[0] <= newest {
		return NewDecoder(body[1:])
	}
	d.Fail()
	return d
}

// Offset reads a number that must not be negative as an int64.
func (d *Decoder) Offset() protocol.Offset { return protocol.Offset(d.UvarintUpTo(math.MaxInt64)) }

// Int32 reads a number that must not be negative as an int32.
func (d *Decoder) Int32() int32 { return int32(d.UvarintUpTo(math.MaxInt32)) }

func (d *Decoder) Uint32() uint32 {
	var value [4]byte
	copy(value[:], d.Take(len(value)))
	return binary.BigEndian.Uint32(value[:])
}
