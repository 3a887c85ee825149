package records

import (
	"errors"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol/batch"
)

// maxUnpolledBytes is the memory of decompressed records from which a consumer unpacks no further batch.
const maxUnpolledBytes = 256 << 20

// errUnpolled ends the decoding of a fetch early. The consumer fetches the remaining batches again.
var errUnpolled = errors.New("the records that are not printed yet take too much memory")

// decompressor has a consumer unpack its batches with package batch, and bounds their memory. By itself the
// consumer would unpack a whole fetch at once, which can grow a thousandfold.
type decompressor struct {
	unpolled atomic.Int64 // the memory of the records since the last poll
}

// Decompress implements kgo.Decompressor.
func (d *decompressor) Decompress(data []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if d.unpolled.Load() >= maxUnpolledBytes {
		return nil, errUnpolled
	}
	plain, memory, err := batch.Unpack(batch.Codec(codec), data, logreader.RecordBytes)
	d.unpolled.Add(int64(memory))
	return plain, err
}
