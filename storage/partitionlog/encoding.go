package partitionlog

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// withChecksum returns data with their checksum behind them.
func withChecksum(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

// withoutChecksum returns what withChecksum was given, or nil if that is empty or the checksum is wrong.
func withoutChecksum(data []byte) []byte {
	n := len(data) - 4
	if n < 1 || crc32.Checksum(data[:n], castagnoli) != binary.BigEndian.Uint32(data[n:]) {
		return nil
	}
	return data[:n:n]
}

// appendUvarints appends numbers that are not negative.
func appendUvarints[T ~int32 | ~int64 | ~uint64](data []byte, values ...T) []byte {
	for _, value := range values {
		data = binary.AppendUvarint(data, uint64(value))
	}
	return data
}

// appendEntries appends the number of entries in an index file, and their checksum.
func appendEntries(data []byte, entries int32, crc uint32) []byte {
	return binary.BigEndian.AppendUint32(appendUvarints(data, entries), crc)
}

// flag encodes a bool as a byte.
func flag(is bool) byte {
	if is {
		return 1
	}
	return 0
}

// decoder reads the fields that the formats of this package share.
type decoder struct{ bytereader.Reader }

func newDecoder(data []byte) decoder { return decoder{bytereader.New(data)} }

// checked returns a decoder of what is between a version byte and the checksum. It has failed if the checksum
// is wrong, or the version is not between 1 and newest.
func checked(data []byte, newest byte) (d decoder) {
	if body := withoutChecksum(data); body != nil && body[0] >= 1 && body[0] <= newest {
		return newDecoder(body[1:])
	}
	d.Fail()
	return d
}

// offset reads a number that must not be negative as an int64.
func (d *decoder) offset() protocol.Offset { return protocol.Offset(d.UvarintUpTo(math.MaxInt64)) }

// count reads a number that must not be negative as an int32.
func (d *decoder) count() int32 { return int32(d.UvarintUpTo(math.MaxInt32)) }

func (d *decoder) uint32() uint32 {
	var value [4]byte
	copy(value[:], d.Take(len(value)))
	return binary.BigEndian.Uint32(value[:])
}
