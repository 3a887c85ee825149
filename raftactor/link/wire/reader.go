package wire

import (
	"encoding/binary"
	"math"

	"github.com/chronik-go/chronik/internal/bytereader"
)

// reader decodes the heads of a frame.
type reader struct{ bytereader.Reader }

func (r *reader) int32() int32 { return int32(r.UvarintUpTo(math.MaxUint32)) }

func (r *reader) string(limit uint64) string { return string(r.BytesUpTo(limit)) }

func appendUvarint(b []byte, n uint64) []byte { return binary.AppendUvarint(b, n) }

func appendInt32(b []byte, n int32) []byte { return binary.AppendUvarint(b, uint64(uint32(n))) }

func appendString[S string | []byte](b []byte, s S) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}
