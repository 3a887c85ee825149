package format

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The file chronik-given-up lists the ranges that a salvage has filled:
//
//	| version 1 | (base i64, next i64)... | CRC-32C |    big endian
const (
	givenUpVersion  = 1
	maxGivenUpBytes = 16 << 20
)

// OffsetRange encloses the offsets from Base up to Next.
type OffsetRange struct{ Base, Next protocol.Offset }

func EncodeGivenUp(ranges []OffsetRange) []byte {
	data, _ := binary.Append([]byte{givenUpVersion}, binary.BigEndian, ranges) // They have a fixed size.
	return WithChecksum(data)
}

// ReadGivenUp returns the ranges of a file. A damaged one stands for the whole log that s describes.
func ReadGivenUp(fs vfs.FS, name string, s *State) []OffsetRange {
	data, _ := vfs.ReadFile(fs, name, maxGivenUpBytes) // A failed read fails the comparison below.
	ranges := make([]OffsetRange, len(data)/binary.Size(OffsetRange{}))
	if _, err := binary.Decode(data[min(1, len(data)):], binary.BigEndian, ranges); err != nil ||
		!slices.Equal(data, EncodeGivenUp(ranges)) {
		return []OffsetRange{{s.Start, s.End}}
	}
	return ranges
}
