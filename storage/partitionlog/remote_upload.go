package partitionlog

import (
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// maxUploadBytes bounds a remote segment, so that an upload that fails has not cost much. A larger local
// segment becomes several.
const maxUploadBytes = 256 << 20

// Upload is the next remote segment of a log, still in its local file.
type Upload struct {
	// Segment lacks Owner, Group, Unique and Uploaded: the uploader sets them before it asks for the Index.
	Segment RemoteSegment
	// Region has the batches. The uploader releases it.
	Region Region

	parts   []partEntry
	aborted format.AbortedIndex
}

// Index returns the content of the segment's index.
func (u *Upload) Index() []byte {
	return (&remoteIndex{segment: u.Segment, parts: u.parts, aborted: u.aborted}).encode()
}

// Pack prepares the upload of the records from the end of the remote segments up to at most to, an
// offset that Uploadable has returned. It reads and verifies every batch, since the local file may be deleted
// afterwards. The bytes are also written to seen, in order; an error of seen aborts the call.
//
// Errors: those of Read.
func (v *View) Pack(to protocol.Offset, seen io.Writer) (*Upload, error) {
	from := v.Remote().End
	region, err := v.readAnywhere(query{from: from, to: to, maxBytes: maxUploadBytes, atLeastOne: true})
	if err != nil {
		return nil, err
	}
	if region.Length == 0 {
		return nil, ErrOffsetOutOfRange
	}
	u := &Upload{Region: region}
	if err = u.divide(from, seen); err == nil {
		err = v.eachAborted(from, func() (protocol.Offset, error) { return u.Segment.End, nil },
			func(e format.AbortedEntry) { u.aborted = u.aborted.With(e) })
	}
	if err != nil {
		region.Release()
		return nil, err
	}
	return u, nil
}

// packBytes is how much Pack reads at once: it stays in the CPU's cache for all three checksums.
const packBytes = 256 << 10

// divide goes through the region, whose first batch holds from, and cuts it behind its last whole batch.
func (u *Upload) divide(from protocol.Offset, seen io.Writer) error {
	u.Segment.MaxTimestamp = batch.NoTimestamp
	var buffer []byte
	for want := int64(packBytes); want > 0; {
		at := u.Segment.Bytes
		size := int(min(want, u.Region.Length-at))
		buffer = slices.Grow(buffer[:0], size)[:size]
		if n, err := u.Region.ReadAt(buffer, at); n < size {
			return fmt.Errorf("read %s at %d: %w", u.Region.Segment.Name(), u.Region.Position+at, err)
		}
		next, err := u.takeAll(buffer, from)
		if err != nil {
			return err
		}
		if _, err := seen.Write(buffer[:u.Segment.Bytes-at]); err != nil {
			return err
		}
		if want = max(next, packBytes); u.Segment.Bytes+next > u.Region.Length {
			want = 0
		}
	}
	if u.Segment.Bytes == 0 {
		return u.Region.Segment.corrupt(u.Region.Position, "no whole batch")
	}
	u.Region.Length = u.Segment.Bytes
	return nil
}

// takeAll takes the whole batches that data begin with, and returns how many bytes the next one needs at
// least.
func (u *Upload) takeAll(data []byte, from protocol.Offset) (next int64, err error) {
	for len(data) >= batch.HeaderSize {
		h, ok := batch.PeekHeader(data)
		if ok && h.Size > len(data) {
			return int64(h.Size), nil
		}
		continues := h.BaseOffset == u.Segment.End
		if len(u.parts) == 0 {
			u.Segment.Base, continues = h.BaseOffset, h.BaseOffset <= from && from <= h.LastOffset
		}
		if !ok || !continues || !batch.Batch(data[:h.Size]).VerifyCRC() {
			return 0, u.Region.Segment.corrupt(u.Region.Position+u.Segment.Bytes, "the batch has changed")
		}
		u.take(&h, data[:h.Size])
		data = data[h.Size:]
	}
	return batch.HeaderSize, nil
}

// take adds a batch to the last part, or begins the next with it.
func (u *Upload) take(h *batch.Header, data []byte) {
	if n := len(u.parts); n == 0 || u.parts[n-1].bytes+int64(h.Size) > partBytes ||
		h.NextOffset()-u.parts[n-1].base > math.MaxInt32 {
		u.parts = append(u.parts, partEntry{
			base: h.BaseOffset, position: u.Segment.Bytes, maxTimestamp: batch.NoTimestamp,
		})
	}
	p, s := &u.parts[len(u.parts)-1], &u.Segment
	p.end, p.bytes, p.maxTimestamp = h.NextOffset(), p.bytes+int64(h.Size), max(p.maxTimestamp, h.MaxTimestamp)
	p.crc = crc32.Update(p.crc, format.Castagnoli, data)
	s.End, s.Bytes, s.MaxTimestamp = p.end, s.Bytes+int64(h.Size), max(s.MaxTimestamp, h.MaxTimestamp)
}
