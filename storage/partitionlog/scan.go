package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// probeSize is how much a scanner that looks for one batch reads at once: an index interval and a header.
const probeSize = 4096 + 512

// scan returns a scanner of the segment. It must be closed.
func (sp *span) scan(file vfs.File, fill int) format.Scanner {
	return format.NewScanner(file, sp.size, fill)
}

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

// header reads the header of the batch at a position and checks what its CRC does not cover: the batch must
// begin with offset want (NoOffset: not known), lie within the segment and carry the leader epoch that the
// history has for it.
func (sp *span) header(r *format.Scanner, at SegmentPosition, want protocol.Offset) (batch.Header, error) {
	if sp.inHole(at) {
		return sp.holeHeader(r, at, want)
	}
	r.Unreadable = nil
	data, err := r.Bytes(at, batch.HeaderSize)
	if err != nil {
		return sp.substitute(r, at, err)
	}
	h, ok := batch.PeekHeader(data)
	switch {
	case !ok:
		return h, sp.corrupt(at, "no batch header")
	case at+int64(h.Size) > sp.size:
		return h, sp.corrupt(at, "a batch of %d bytes does not fit", h.Size)
	case want != protocol.NoOffset && h.BaseOffset != want:
		return h, sp.corrupt(at, "got base offset %d, want %d", h.BaseOffset, want)
	case h.BaseOffset < sp.base || h.LastOffset >= sp.end:
		return h, sp.corrupt(at, "offsets %d to %d are outside the segment", h.BaseOffset, h.LastOffset)
	}
	if h.LastOffset >= sp.view.start {
		// Below the log start the history is forgotten, except for the epoch of the batch that it cuts.
		if epoch := sp.view.epochs.At(max(h.BaseOffset, sp.view.start)); epoch != h.LeaderEpoch {
			return h, sp.corrupt(at, "got leader epoch %d, want %d", h.LeaderEpoch, epoch)
		}
	}
	return h, nil
}

// entry reads the header of the batch that offset entry i names; i -1 is the first batch of the segment.
func (sp *span) entry(r *format.Scanner, x format.OffsetIndex, i int) (batch.Header, SegmentPosition, error) {
	if i < 0 {
		h, err := sp.header(r, 0, sp.base)
		return h, 0, err
	}
	position := x.Position(i)
	h, err := sp.header(r, position, protocol.NoOffset)
	want := sp.base + protocol.Offset(x.Relative(i))
	if err == nil && r.Unreadable == nil && h.LastOffset != want && !sp.inHole(position) {
		err = sp.corrupt(position, "got last offset %d, want %d", h.LastOffset, want)
	}
	return h, position, err
}

// headerFunc is called with the header and the position of a batch, and returns whether to continue.
type headerFunc func(h *batch.Header, at SegmentPosition) (more bool, err error)

// walk verifies the batches from offset entry i on, and calls fn for their headers and for the substitutes of
// damaged ones (span.verified). It ends at the end of the segment or when fn returns false. If the batch of
// the entry is damaged, the walk begins earlier, since only its predecessor has its base offset.
func (sp *span) walk(r *format.Scanner, x format.OffsetIndex, i int, fn headerFunc) error {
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
		case r.HeadersOnly:
			return format.ErrShortFile
		default:
			return sp.endsEarly(h.NextOffset())
		}
	}
	return err
}

// scannedFunc is a headerFunc that gets the scanner too.
type scannedFunc func(r *format.Scanner, h *batch.Header, at SegmentPosition) (more bool, err error)

// walkFile opens the segment for a walk that reads fill bytes at once.
func (sp *span) walkFile(fill int, x format.OffsetIndex, i int, fn scannedFunc) error {
	file, err := sp.acquire()
	if err != nil {
		return err
	}
	defer file.Release()
	r := sp.scan(file.File, fill)
	defer r.Close()
	return sp.walk(&r, x, i, func(h *batch.Header, at SegmentPosition) (bool, error) { return fn(&r, h, at) })
}

func (sp *span) firstOfWalk(
	r *format.Scanner, x format.OffsetIndex, i int,
) (batch.Header, SegmentPosition, error) {
	for back := 1; i >= 0; i, back = i-back, 2*back {
		h, at, err := sp.entry(r, x, i)
		if err == nil {
			err = sp.verifyCRC(r, at, &h)
		}
		if !isDamage(err) || r.HeadersOnly {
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
	file vfs.File, x format.OffsetIndex, i int, wanted func(*batch.Header, SegmentPosition) bool,
) (found batchPlace, err error) {
	r := sp.scan(file, probeSize)
	defer r.Close()
	look := func(h *batch.Header, at SegmentPosition) (bool, error) {
		found = batchPlace{at, h.Size, h.BaseOffset}
		return !wanted(h, at), nil
	}
	r.HeadersOnly = sp.damage.reaching(0) == nil
	if err = sp.walk(&r, x, i, look); isDamage(err) && r.HeadersOnly {
		r.HeadersOnly = false
		err = sp.walk(&r, x, i, look)
	}
	if err != nil {
		return batchPlace{}, err
	}
	return found, r.Unreadable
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
		if r.To == position {
			return r.Next, nil
		}
	}
	x, err := sp.searchIndexes()
	if err != nil {
		return protocol.NoOffset, err
	}
	found, err := sp.seek(file, x.Offsets, x.Offsets.FloorPosition(position),
		func(h *batch.Header, at SegmentPosition) bool { return at+int64(h.Size) > position })
	if found.size == 0 {
		return protocol.NoOffset, err
	}
	return found.base, nil
}
