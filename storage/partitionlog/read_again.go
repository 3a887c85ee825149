package partitionlog

import (
	"hash/crc32"
	"io"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// Verifying returns a reader of the region that checks the bytes which it returns. It is for a region that
// has waited so long that its pages may have come from the disk again. Reads must ascend and not overlap.
// The read that would complete a changed batch fails, and the next View.Read reports the damage.
func (r Region) Verifying() io.ReaderAt {
	return &verifyingReader{region: r, stream: batchStream{next: r.Segment.base + protocol.Offset(r.relative)}}
}

type verifyingReader struct {
	region  Region
	stream  batchStream
	checked int64
}

// ReadAt implements io.ReaderAt.
func (v *verifyingReader) ReadAt(p []byte, offset int64) (int, error) {
	buffer := format.ScanBuffers.Get().(*[format.ScanBufferSize]byte)
	defer format.ScanBuffers.Put(buffer)
	for v.checked < offset {
		if _, err := v.read(buffer[:min(format.ScanBufferSize, offset-v.checked)]); err != nil {
			return 0, err
		}
	}
	return v.read(p)
}

func (v *verifyingReader) read(p []byte) (int, error) {
	n, err := v.region.ReadAt(p, v.checked)
	if !v.stream.accepts(p[:n]) {
		return 0, v.region.Segment.corrupt(v.region.Position+v.checked, "a batch has changed")
	}
	v.checked += int64(n)
	return n, err
}

// batchStream checks the offsets and checksums of consecutive batches, which arrive in parts of any size.
type batchStream struct {
	next   protocol.Offset // the base offset of the current batch
	seen   int             // bytes of that batch
	header [batch.HeaderSize]byte
	crc    uint32
}

// accepts takes the next bytes, and reports whether the headers and batches that they complete are intact.
func (s *batchStream) accepts(data []byte) bool {
	for len(data) > 0 {
		if s.seen < batch.HeaderSize {
			n := copy(s.header[s.seen:], data)
			if s.seen, data = s.seen+n, data[n:]; s.seen < batch.HeaderSize {
				break
			}
			s.crc = crc32.Checksum(s.header[format.CRCStart:], format.Castagnoli)
		}
		h, ok := batch.PeekHeader(s.header[:])
		if !ok || h.BaseOffset != s.next {
			return false
		}
		n := min(len(data), h.Size-s.seen)
		s.crc = crc32.Update(s.crc, format.Castagnoli, data[:n])
		if s.seen, data = s.seen+n, data[n:]; s.seen < h.Size {
			break
		}
		if s.crc != h.CRC {
			return false
		}
		s.next, s.seen = h.NextOffset(), 0
	}
	return true
}
