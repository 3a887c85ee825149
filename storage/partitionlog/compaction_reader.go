package partitionlog

import (
	"fmt"
	"io"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
)

// readerChunk is how much a batchReader reads at once, unless a batch is larger.
const readerChunk = 256 << 10

// batchReader reads the batches of a segment. It checks all of them: compaction computes new checksums,
// and must not do so for damaged data.
type batchReader struct {
	sp     span
	handle *filecache.Handle
	at     SegmentPosition // of buffer[used]
	want   protocol.Offset // of the next batch, NoOffset if only its last one is known
	last   protocol.Offset // of the next batch, only if want is NoOffset
	buffer []byte
	used   int
}

func (r *batchReader) open() bool { return r.handle != nil }

// begin opens a segment and goes to a batch after which all batches with offsets of at least from come.
func (r *batchReader) begin(sp span, from protocol.Offset) error {
	at, last := SegmentPosition(0), protocol.NoOffset
	if from > sp.base {
		x, err := sp.indexes()
		if err != nil {
			return err
		}
		if i := x.Offsets.Below(int32(from - sp.base)); i >= 0 {
			at, last = x.Offsets.Position(i), sp.base+protocol.Offset(x.Offsets.Relative(i))
		}
	}
	h, err := sp.acquire()
	if err != nil {
		return err
	}
	r.sp, r.handle, r.at, r.want, r.used, r.buffer = sp, h, at, sp.base, 0, r.buffer[:0]
	if at > 0 {
		r.want, r.last = protocol.NoOffset, last
	}
	return nil
}

func (r *batchReader) close() {
	if r.handle != nil {
		r.handle.Release()
		r.handle = nil
	}
}

// next returns the next batch, valid until the call after; io.EOF at the end of the segment.
func (r *batchReader) next() (batch.Batch, error) {
	b, err := r.read()
	if err != nil && err != io.EOF {
		if filler := r.skipDeleted(); filler != nil {
			return filler, nil
		}
		return nil, r.sp.examine(r.handle.File, r.at, err)
	}
	return b, err
}

// skipDeleted returns a filler for the batches up to the log start, whose damage nobody repairs. It returns
// nil if the reader is past them.
func (r *batchReader) skipDeleted() batch.Batch {
	base, start := max(r.want, r.sp.base), r.sp.view.start
	if base >= start || r.sp.inHole(r.at) {
		return nil
	}
	live, _, _ := r.sp.batchCutBy(start) // The next read fails if that batch is damaged too.
	if live.Offset <= base || live.Position <= r.at {
		return nil
	}
	r.at, r.want, r.used, r.buffer = live.Position, live.Offset, 0, r.buffer[:0]
	return batch.Filler(base, live.Offset-1, max(0, r.sp.view.epochs.At(start)))
}

func (r *batchReader) read() (batch.Batch, error) {
	if r.sp.inHole(r.at) {
		return r.readHole()
	}
	if r.at >= r.sp.size {
		if r.want != r.sp.end {
			return nil, r.sp.corrupt(r.at, "the segment ends at offset %d, want %d", r.want, r.sp.end)
		}
		return nil, io.EOF
	}
	if err := r.fill(batch.HeaderSize); err != nil {
		return nil, err
	}
	h, ok := batch.PeekHeader(r.buffer[r.used:])
	if !ok || !r.wanted(&h) {
		return nil, r.sp.corrupt(r.at, "no batch at offset %d", r.want)
	}
	if err := r.fill(h.Size); err != nil {
		return nil, err
	}
	b := batch.Batch(r.buffer[r.used : r.used+h.Size])
	if !b.VerifyCRC() {
		return nil, r.sp.corrupt(r.at, "a batch fails its checksum")
	}
	start := r.sp.view.start
	if epoch := r.sp.view.epochs.At(max(h.BaseOffset, start)); h.LastOffset >= start && epoch != h.LeaderEpoch {
		return nil, r.sp.corrupt(r.at, "got leader epoch %d, want %d", h.LeaderEpoch, epoch)
	}
	r.used += h.Size
	r.at += SegmentPosition(h.Size)
	r.want = h.NextOffset()
	return b, nil
}

// skipTo goes forward to the batch with a known position and base offset.
func (r *batchReader) skipTo(at SegmentPosition, base protocol.Offset) {
	r.used += int(min(at-r.at, int64(len(r.buffer)-r.used)))
	r.at, r.want = at, base
}

// wanted reports whether a batch is the next one.
func (r *batchReader) wanted(h *batch.Header) bool {
	if r.want == protocol.NoOffset {
		return h.LastOffset == r.last
	}
	return h.BaseOffset == r.want && h.LastOffset < r.sp.end
}

// fill makes sure that the buffer holds n bytes from r.at on.
func (r *batchReader) fill(n int) error {
	if len(r.buffer)-r.used >= n {
		return nil
	}
	if r.at+int64(n) > r.sp.size {
		return r.sp.corrupt(r.at, "a batch of %d bytes does not fit", n)
	}
	size := int(min(int64(max(n, readerChunk)), r.sp.size-r.at))
	rest := r.buffer[r.used:]
	if cap(r.buffer) < size {
		r.buffer = make([]byte, size)
	}
	r.buffer, r.used = r.buffer[:size], 0
	kept := copy(r.buffer, rest)
	if got, err := r.handle.File.ReadAt(r.buffer[kept:], r.at+int64(kept)); kept+got < size {
		r.buffer = r.buffer[:0]
		return fmt.Errorf("read %s at %d: %w", r.sp.Name(), r.at, err)
	}
	return nil
}
