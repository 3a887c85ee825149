package coordinatorkit

import (
	"io"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ReadBytes is how many bytes a LogReader reads at once, which keeps an actor's turn short.
const ReadBytes = 1 << 20

// LogReader reads a partition of an internal topic in chunks, reusing one buffer.
type LogReader struct{ buffer []byte }

// ReadChunk reads about ReadBytes from the offset next, unless next has reached end, and calls fn for each
// batch. It returns the offset at which to continue.
func (r *LogReader) ReadChunk(view *partitionlog.View, next, end protocol.Offset, fn func(batch.Batch) error,
) (protocol.Offset, error) {
	next = max(next, view.Start())
	if next >= end {
		return next, nil
	}
	region, err := view.Read(next, ReadBytes, true)
	if err != nil {
		return next, err
	}
	defer region.Release()
	if cap(r.buffer) < int(region.Length) {
		r.buffer = make([]byte, region.Length)
	}
	data := r.buffer[:region.Length]
	if n, err := region.ReadAt(data, 0); err != nil && (err != io.EOF || n < len(data)) {
		return next, err
	}
	for len(data) >= batch.HeaderSize {
		b := batch.Batch(data)
		size := b.Size()
		if size > len(data) {
			break
		}
		if err := fn(b[:size]); err != nil {
			return next, err
		}
		next = b.NextOffset()
		data = data[size:]
	}
	return next, nil
}
