package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"sync"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// scanBufferSize is how much a scanner reads at once at most. So much stays in the CPU's cache for the CRC.
const scanBufferSize = 128 << 10

// probeSize is how much a scanner that looks for one batch reads at once: an index interval and a header.
const probeSize = 4096 + 512

var scanBuffers = sync.Pool{New: func() any { return new([scanBufferSize]byte) }}

// scanner reads a segment file chunk by chunk.
type scanner struct {
	file   vfs.File
	limit  SegmentPosition // nothing is read beyond
	ahead  SegmentPosition // nothing is read that was not asked for beyond
	fill   int             // how much to read at once up to there
	buffer *[scanBufferSize]byte
	at     SegmentPosition // of buffer[0]
	n      int
	// unreadable is the reason why the last header is only a substitute (span.substitute), or nil.
	unreadable error
	// headersOnly skips the CRCs, and makes damage an error that is not reported; see span.seek.
	headersOnly bool
}

// newScanner returns a scanner of the first size bytes of a file. It must be closed.
func newScanner(file vfs.File, size SegmentPosition, fill int) scanner {
	buffer := scanBuffers.Get().(*[scanBufferSize]byte)
	return scanner{file: file, limit: size, ahead: size, fill: fill, buffer: buffer}
}

// scan returns a scanner of the segment. It must be closed.
func (sp *span) scan(file vfs.File, fill int) scanner { return newScanner(file, sp.size, fill) }

func (r *scanner) close() { scanBuffers.Put(r.buffer) }

var errShortFile = errors.New("the file ends too early")

// bytes returns n bytes at position, valid until the next call; n is at most scanBufferSize.
func (r *scanner) bytes(position SegmentPosition, n int) ([]byte, error) {
	if position >= r.at && position+int64(n) <= r.at+int64(r.n) {
		return r.buffer[position-r.at:][:n], nil
	}
	if position+int64(n) > r.limit {
		return nil, errShortFile
	}
	want := max(n, int(min(int64(r.fill), r.ahead-position)))
	r.at, r.n = position, 0
	got, err := r.file.ReadAt(r.buffer[:want], position)
	if got < n && want > n && err != io.EOF { // The unreadable sector may belong to a later batch.
		got, err = r.file.ReadAt(r.buffer[:n], position)
	}
	if got < n {
		if err == nil || err == io.EOF {
			err = errShortFile
		}
		return nil, err
	}
	r.n = got
	return r.buffer[:n], nil
}

// crc returns the CRC-32C of the batch at position as its header defines it: from the attributes on.
func (r *scanner) crc(position SegmentPosition, size int) (uint32, error) {
	sum := uint32(0)
	for done := crcStart; done < size; {
		n := min(size-done, scanBufferSize)
		if at := position + int64(done); at >= r.at && at < r.at+int64(r.n) {
			n = min(n, int(r.at-at)+r.n) // The rest of the buffer is not read again.
		}
		chunk, err := r.bytes(position+int64(done), n)
		if err != nil {
			return 0, err
		}
		sum = crc32.Update(sum, castagnoli, chunk)
		done += n
	}
	return sum, nil
}

// crcStart is where the bytes begin that the CRC of a batch covers.
const crcStart = 21

// damaged returns the error for a failed read, which is a *CorruptError if the file or the disk has caused
// it.
func (s *Segment) damaged(position SegmentPosition, cause error) error {
	if !isDamage(cause) {
		return fmt.Errorf("read %s at %d: %w", s.Name(), position, cause)
	}
	return &CorruptError{File: s.Name(), Position: position, Reason: cause.Error(), cause: cause}
}

func (s *Segment) corrupt(position SegmentPosition, format string, args ...any) error {
	return &CorruptError{File: s.Name(), Position: position, Reason: fmt.Sprintf(format, args...)}
}

// header reads the header of the batch at position and checks what its CRC does not cover: the batch must
// begin with offset want (NoOffset: not known), lie within the segment and carry the leader epoch that the
// history has for it.
func (sp *span) header(r *scanner, position SegmentPosition, want protocol.Offset) (batch.Header, error) {
	if sp.inHole(position) {
		return sp.holeHeader(r, position, want)
	}
	r.unreadable = nil
	data, err := r.bytes(position, batch.HeaderSize)
	if err != nil {
		return sp.substitute(r, position, err)
	}
	h, ok := batch.PeekHeader(data)
	switch {
	case !ok:
		return h, sp.corrupt(position, "no batch header")
	case position+int64(h.Size) > sp.size:
		return h, sp.corrupt(position, "a batch of %d bytes does not fit", h.Size)
	case want != protocol.NoOffset && h.BaseOffset != want:
		return h, sp.corrupt(position, "got base offset %d, want %d", h.BaseOffset, want)
	case h.BaseOffset < sp.base || h.LastOffset >= sp.end:
		return h, sp.corrupt(position, "offsets %d to %d are outside the segment", h.BaseOffset, h.LastOffset)
	}
	if h.LastOffset >= sp.view.start {
		// Below the log start the history is forgotten, except for the epoch of the batch that it cuts.
		if epoch := sp.view.epochs.at(max(h.BaseOffset, sp.view.start)); epoch != h.LeaderEpoch {
			return h, sp.corrupt(position, "got leader epoch %d, want %d", h.LeaderEpoch, epoch)
		}
	}
	return h, nil
}

// entry reads the header of the batch that offset entry i names; i -1 is the first batch of the segment.
func (sp *span) entry(r *scanner, x offsetIndex, i int) (batch.Header, SegmentPosition, error) {
	if i < 0 {
		h, err := sp.header(r, 0, sp.base)
		return h, 0, err
	}
	position := x.position(i)
	h, err := sp.header(r, position, protocol.NoOffset)
	want := sp.base + protocol.Offset(x.relative(i))
	if err == nil && r.unreadable == nil && h.LastOffset != want && !sp.inHole(position) {
		err = sp.corrupt(position, "got last offset %d, want %d", h.LastOffset, want)
	}
	return h, position, err
}

// headerFunc is called with the header and the position of a batch, and returns whether to continue.
type headerFunc func(h *batch.Header, at SegmentPosition) (more bool, err error)

// walk verifies the batches from offset entry i on, and calls fn for their headers and for the substitutes of
// damaged ones (span.verified). It ends at the end of the segment or when fn returns false. If the batch of
// the entry is damaged, the walk begins earlier, since only its predecessor has its base offset.
func (sp *span) walk(r *scanner, x offsetIndex, i int, fn headerFunc) error {
	if sp.size == 0 {
		return nil
	}
	h, at, err := sp.firstOfWalk(r, x, i)
	for err == nil {
		if more, err := fn(&h, at); err != nil || !more {
			return err
		}
		switch at += SegmentPosition(h.Size); {
		case at < sp.size:
			h, err = sp.verified(r, at, h.NextOffset())
		case h.NextOffset() == sp.end:
			return nil
		case r.headersOnly:
			return errShortFile
		default:
			return sp.endsEarly(h.NextOffset())
		}
	}
	return err
}

func (sp *span) firstOfWalk(r *scanner, x offsetIndex, i int) (batch.Header, SegmentPosition, error) {
	for back := 1; i >= 0; i, back = i-back, 2*back {
		h, at, err := sp.entry(r, x, i)
		if err == nil {
			err = sp.verifyCRC(r, at, &h)
		}
		if !isDamage(err) || r.headersOnly {
			return h, at, err
		}
	}
	h, err := sp.verified(r, 0, sp.base)
	return h, 0, err
}

// seek returns the first batch from offset entry i on that is wanted, or the last one of the segment. It
// reads only headers while they form a chain, so the caller verifies the batch before it serves it. A damaged
// batch is returned as a substitute, together with its error.
func (sp *span) seek(
	file vfs.File, x offsetIndex, i int, wanted func(*batch.Header, SegmentPosition) bool,
) (found batchPlace, err error) {
	r := sp.scan(file, probeSize)
	defer r.close()
	look := func(h *batch.Header, at SegmentPosition) (bool, error) {
		found = batchPlace{at, h.Size, h.BaseOffset}
		return !wanted(h, at), nil
	}
	r.headersOnly = sp.damage.reaching(0) == nil
	if err = sp.walk(&r, x, i, look); isDamage(err) && r.headersOnly {
		r.headersOnly = false
		err = sp.walk(&r, x, i, look)
	}
	if err != nil {
		return batchPlace{}, err
	}
	return found, r.unreadable
}

// batchPlace says where a batch lies in its segment. The size is 0 if that is not known.
type batchPlace struct {
	at   SegmentPosition
	size int
	base protocol.Offset
}

// offsetAt returns the base offset of the batch that has the byte at a position, also if it is damaged.
func (sp *span) offsetAt(file vfs.File, position SegmentPosition) (protocol.Offset, error) {
	for _, r := range sp.sharedRanges() {
		if r.to == position {
			return r.next, nil
		}
	}
	x, err := sp.searchIndexes()
	if err != nil {
		return protocol.NoOffset, err
	}
	found, err := sp.seek(file, x.offsets, x.offsets.floorPosition(position),
		func(h *batch.Header, at SegmentPosition) bool { return at+int64(h.Size) > position })
	if found.size == 0 {
		return protocol.NoOffset, err
	}
	return found.base, nil
}

const (
	// magicPosition is where a batch has its format version.
	magicPosition = 16
	// sectorBytes is the smallest unit that a disk fails to read.
	sectorBytes = 512
)

// candidates yields the positions between from and to at which a batch may begin. Its steps over unreadable
// sectors grow, since a disk may take seconds for each.
func (r *scanner) candidates(from, to SegmentPosition) iter.Seq[SegmentPosition] {
	return func(yield func(SegmentPosition) bool) {
		for at, failures := from, int64(0); at+batch.HeaderSize <= to; {
			magic := at + magicPosition
			size := min(sectorBytes-magic%sectorBytes, to-magic)
			data, err := r.bytes(magic, int(size))
			if errors.Is(err, errShortFile) || vfs.IsNotExist(err) {
				return
			}
			if err != nil {
				failures++
				size += sectorBytes<<min(failures/32, 20) - sectorBytes
			}
			if i := bytes.IndexByte(data, batch.Magic); i >= 0 {
				if !yield(at + int64(i)) {
					return
				}
				size = int64(i) + 1
			}
			at += size
		}
	}
}
