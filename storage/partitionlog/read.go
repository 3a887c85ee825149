package partitionlog

import (
	"io"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Region is a chunk of a segment that can be sent as it is. Its files stay open, whatever retention does,
// until Release is called. A region of length 0 has no file and needs no Release.
//
// It begins with a whole batch. It may end in the middle of one, as Kafka's fetch responses do; a caller that
// sends less than all of it may reduce Length.
type Region struct {
	Segment  *Segment
	Position int64
	Length   int64
	Omitted  int64 // bytes that follow within the limit of the read, and are left to the next read
	handle   *filecache.Handle
	readers  *readers // counts the references under from, unless it is nil
	from     protocol.Offset
	// copied is the size of a first batch that the log start cuts. Erasure changes its pages while it is still
	// served, so they are not lent to a socket.
	copied   int32
	relative int32 // the base offset of the first batch, counted from that of the segment
	// view and maxBytes are set for ReadAhead if a large read has ended at its limit.
	view     *View
	maxBytes int
}

// Release gives up the files of the region.
func (r Region) Release() {
	if r.handle != nil {
		r.handle.Release()
	}
	r.readers.add(r.from, -1)
}

// Gone reports whether the segment was deleted: its bytes stay on the disk until the last region is released.
// A part that has left the cache is too small to count.
func (r Region) Gone() bool { return r.Segment != nil && r.Segment.gone.Load() && !r.Remote() }

// HoldsDeletedFile is like Gone, but also counts the files of the shared log, and bytes that wait for
// their erasure.
func (r Region) HoldsDeletedFile() bool {
	m := mixedOf(r.handle)
	return r.Gone() || r.readers != nil && r.Segment.inHole(r.Position) || m != nil && m.pieces.Gone()
}

// Remote reports whether the bytes have come from a bucket.
func (r Region) Remote() bool { return r.Segment != nil && r.Segment.files.part != nil }

// ReadAt reads from the region; offset 0 is its first byte. It implements io.ReaderAt.
func (r Region) ReadAt(p []byte, offset int64) (int, error) {
	if offset < 0 || offset >= r.Length {
		return 0, io.EOF
	}
	short := int64(len(p)) > r.Length-offset
	if short {
		p = p[:r.Length-offset]
	}
	file, position := io.ReaderAt(r.handle.File), r.Position+offset
	if m := mixedOf(r.handle); m != nil && m.pieces.HasDeferred() {
		file, position = &m.pieces, position-m.from
	}
	n, err := file.ReadAt(p, position)
	if n == len(p) {
		err = nil
		if short {
			err = io.EOF
		}
	}
	return n, err
}

// Fd returns the descriptor of the file for sendfile from Position on, false where there is none.
func (r Region) Fd() (uintptr, bool) {
	if r.handle == nil {
		return 0, false
	}
	return r.handle.File.Fd()
}

// Memory returns the next bytes from an offset on if the region has verified them in memory, and else nil.
// They are valid until Release.
func (r Region) Memory(offset int64) []byte {
	m := mixedOf(r.handle)
	if m == nil {
		return nil
	}
	data := m.pieces.Memory(r.Position + offset - m.from)
	return data[:min(int64(len(data)), r.Length-offset)]
}

// Align returns how many of size bytes from an offset on ReadAt reads at the least cost.
func (r Region) Align(offset, size int64) int64 {
	m := mixedOf(r.handle)
	if m == nil {
		return size
	}
	return m.pieces.Align(r.Position+offset-m.from, size)
}

// Piece says how to send the region from an offset on. If ok is set, the next size bytes lie at position in
// the file with the descriptor fd, for sendfile. Otherwise the caller copies the next size bytes with ReadAt.
func (r Region) Piece(offset int64) (fd uintptr, position, size int64, ok bool) {
	if copied := int64(r.copied); offset < copied {
		return 0, 0, min(copied, r.Length) - offset, false
	}
	file, position, size := r.handle.File, r.Position+offset, r.Length-offset
	if m := mixedOf(r.handle); m != nil {
		file, position, size = m.pieces.Next(position - m.from)
	} else if !vfs.MayLend(file) {
		file = nil
	}
	if file != nil {
		fd, ok = file.Fd()
	}
	return fd, position, min(size, r.Length-offset), ok
}

// Read returns the bytes from the batch that holds from on: up to the end of its segment, at most maxBytes,
// but with atLeastOne the first batch whole even if it is larger. If the first batch does not fit and
// atLeastOne is not set, or from is the end of the log, the region is empty.
//
// Errors: ErrOffsetOutOfRange; a *CorruptError or *sharedlog.DamagedError if the batch is damaged; a failed
// read. A damaged batch further on ends the region before it. For records in a bucket: a *NotCachedError, or
// why they could not be had.
func (v *View) Read(from protocol.Offset, maxBytes int, atLeastOne bool) (Region, error) {
	return v.ReadRequested(time.Time{}, v.end, from, maxBytes, atLeastOne)
}

// ReadBatch returns a copy of the batch that holds an offset below the end. The errors are those of Read.
func (v *View) ReadBatch(offset protocol.Offset) (batch.Batch, error) {
	return regionBytes(v.Read(offset, 0, true))
}

// ReadCommitted is Read for a reader that must not see open transactions: it returns records below the last
// stable offset. Aborted ones are included, see Aborted.
func (v *View) ReadCommitted(from protocol.Offset, maxBytes int, atLeastOne bool) (Region, error) {
	return v.ReadRequested(time.Time{}, v.LastStable(), from, maxBytes, atLeastOne)
}

// ReadBelow is Read of at least one batch, for a reader that needs no batch from the offset to on. Those are
// then not read and verified.
func (v *View) ReadBelow(to, from protocol.Offset, maxBytes int) (Region, error) {
	return v.ReadRequested(time.Time{}, to, from, maxBytes, true)
}

// ReadRequested is Read of the records below the offset to, for a request that came at a RequestTime. It
// shares the verification with other such reads of the same batches, and counts as the read of a consumer
// (sharedlog.Store.TakeColdReads), unless that time is zero.
func (v *View) ReadRequested(
	requested time.Time, to, from protocol.Offset, maxBytes int, atLeastOne bool,
) (Region, error) {
	q := query{from: from, to: min(to, v.end), maxBytes: maxBytes, atLeastOne: atLeastOne, requested: requested}
	return v.readAnywhere(q)
}

// query has the arguments of a read.
type query struct {
	from, to   protocol.Offset
	maxBytes   int
	atLeastOne bool
	isAhead    bool // It is the read of ReadAhead.
	isRepair   bool // It is the read of Shared.ReadCopy.
	isCopied   bool // It is the read of a SnapshotSource.
	requested  time.Time
}

// readAnywhere reads from the bucket, or from the newest view that has the records.
func (v *View) readAnywhere(q query) (Region, error) {
	if v.cold(q.from) {
		return v.readCold(q)
	}
	if q.from < v.start || q.from > v.end {
		return Region{}, ErrOffsetOutOfRange
	}
	if q.from >= q.to {
		return Region{}, nil
	}
	if err := v.segments[0].files.avoidGivenUp(&q); err != nil {
		return Region{}, err
	}
	r, err := v.read(q)
	for newer := v.newer(err); newer != nil; newer = newer.newer(err) {
		r, err = newer.read(q)
	}
	return r, err
}

// read is View.read for an offset that is not erased.
func (sp *span) read(q query) (Region, error) {
	h, err := sp.acquire()
	if err != nil {
		return Region{}, err
	}
	wasIntact := sp.damage.reaching(0) == nil
	region, err := sp.region(h, q)
	if region.Length > 0 {
		return region, nil
	}
	h.Release()
	if d := sp.damage.reaching(0); wasIntact && d != nil && d.Next <= q.from {
		// The header of a damaged batch has claimed the offsets of the intact ones after it.
		return sp.read(q)
	}
	return Region{}, err
}

// region finds and verifies the bytes of a read.
func (sp *span) region(h *filecache.Handle, q query) (region Region, err error) {
	first, err := sp.locate(h.File, q.from)
	if err != nil || (first.size > q.maxBytes && !q.atLeastOne) {
		return Region{}, err
	}
	at, least := first.at, first.at+int64(first.size)
	end := min(at+int64(max(q.maxBytes, first.size)), sp.size)
	if q.to < sp.end {
		cut, err := sp.locate(h.File, q.to)
		if cut.size == 0 {
			return Region{}, err
		}
		end = min(end, max(cut.at, least))
	}
	var good SegmentPosition
	large := end-at >= minLargeRead
	if shared := sp.files.shared; large && shared != nil && !q.isAhead {
		other, own := shared.verifications.join(readKey{sp.Segment, q.from, q.maxBytes}, q.requested)
		if other != nil {
			good = other.await(at, end)
		} else if own != nil {
			defer own.finish(&region)
		}
	}
	m := mixedOf(h)
	switch {
	case m != nil && good > 0:
		m.pieces.Verified = true
		good, err = m.pin(at, good, nil, first.base)
	case m != nil:
		m.pieces.IsConsumer, m.pieces.IsSent = q.isAhead || !q.requested.IsZero(), !q.isAhead
		m.pieces.IsRepair, m.pieces.IsCopied = q.isRepair, q.isCopied
		good, err = m.pin(at, sp.withoutPartialBatch(end, large), sp, first.base)
	case good == 0:
		good, err = sp.verifyRange(h.File, at, end, first.base)
	}
	if good < least {
		if err == nil { // The size in the header is not that in the tail.
			err = sp.examine(h.File, at, sp.corrupt(at, "the batch is longer than %d bytes", first.size))
		}
		return Region{}, err
	}
	region = Region{Segment: sp.Segment, Position: at, Length: good - at, Omitted: end - good, handle: h}
	if region.relative = int32(first.base - sp.base); first.base < sp.view.start {
		region.copied = int32(first.size)
	}
	if large && end-at >= int64(q.maxBytes) && sp.size-end >= minLargeRead &&
		(m == nil || !m.pieces.IsMostlySmall()) {
		region.view, region.maxBytes = sp.view, q.maxBytes
	}
	return region, nil
}

// locate returns the batch that holds an offset, as seek does.
func (sp *span) locate(file vfs.File, offset protocol.Offset) (batchPlace, error) {
	if sp.active {
		t := sp.view.active.tail
		if i := t.find(int32(offset - sp.base)); i >= 0 {
			return batchPlace{t.position(i), t.size(i, sp.size), sp.base + protocol.Offset(t[i].relative)}, nil
		}
	}
	if r := sp.sharedRanges().Holding(offset); r != nil {
		return sp.locateShared(r, offset)
	}
	x, err := sp.searchIndexes()
	if err != nil {
		return batchPlace{}, err
	}
	return sp.seek(file, x.Offsets, x.Offsets.Floor(int32(offset-sp.base)),
		func(h *batch.Header, _ SegmentPosition) bool { return h.LastOffset >= offset })
}
