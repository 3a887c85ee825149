package format

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"iter"
	"sync"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// ScanBufferSize is how much a scanner reads at once at most. So much stays in the CPU's cache for the CRC.
const ScanBufferSize = 128 << 10

var ScanBuffers = sync.Pool{New: func() any { return new([ScanBufferSize]byte) }}

// Scanner reads a segment file chunk by chunk.
type Scanner struct {
	File   vfs.File
	Limit  Position // nothing is read beyond
	Ahead  Position // nothing is read that was not asked for beyond
	fill   int      // how much to read at once up to there
	buffer *[ScanBufferSize]byte
	at     Position // of buffer[0]
	n      int
	// Unreadable is the reason why the last header is only a substitute for damage, or nil.
	Unreadable error
	// HeadersOnly skips the CRCs, and makes damage an error that is not reported.
	HeadersOnly bool
}

func (r *Scanner) Close() { ScanBuffers.Put(r.buffer) }

// Bytes returns n bytes at position, valid until the next call; n is at most ScanBufferSize.
func (r *Scanner) Bytes(position Position, n int) ([]byte, error) {
	if position >= r.at && position+int64(n) <= r.at+int64(r.n) {
		return r.buffer[position-r.at:][:n], nil
	}
	if position+int64(n) > r.Limit {
		return nil, ErrShortFile
	}
	want := max(n, int(min(int64(r.fill), r.Ahead-position)))
	r.at, r.n = position, 0
	got, err := r.File.ReadAt(r.buffer[:want], position)
	if got < n && want > n && err != io.EOF { // The unreadable sector may belong to a later batch.
		got, err = r.File.ReadAt(r.buffer[:n], position)
	}
	if got < n {
		if err == nil || err == io.EOF {
			err = ErrShortFile
		}
		return nil, err
	}
	r.n = got
	return r.buffer[:n], nil
}

// CRC returns the CRC-32C of the batch at position as its header defines it: from the attributes on.
func (r *Scanner) CRC(position Position, size int) (uint32, error) {
	sum := uint32(0)
	for done := CRCStart; done < size; {
		n := min(size-done, ScanBufferSize)
		if at := position + int64(done); at >= r.at && at < r.at+int64(r.n) {
			n = min(n, int(r.at-at)+r.n) // The rest of the buffer is not read again.
		}
		chunk, err := r.Bytes(position+int64(done), n)
		if err != nil {
			return 0, err
		}
		sum = crc32.Update(sum, Castagnoli, chunk)
		done += n
	}
	return sum, nil
}

// Candidates yields the positions between from and to at which a batch may begin. Its steps over unreadable
// sectors grow, since a disk may take seconds for each.
func (r *Scanner) Candidates(from, to Position) iter.Seq[Position] {
	return func(yield func(Position) bool) {
		for at, failures := from, int64(0); at+batch.HeaderSize <= to; {
			magic := at + MagicPosition
			size := min(sectorBytes-magic%sectorBytes, to-magic)
			data, err := r.Bytes(magic, int(size))
			if errors.Is(err, ErrShortFile) || vfs.IsNotExist(err) {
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

// NewScanner returns a scanner of the first size bytes of a file. It must be closed.
func NewScanner(file vfs.File, size Position, fill int) Scanner {
	buffer := ScanBuffers.Get().(*[ScanBufferSize]byte)
	return Scanner{File: file, Limit: size, Ahead: size, fill: fill, buffer: buffer}
}

var ErrShortFile = errors.New("the file ends too early")

// CRCStart is where the bytes begin that the CRC of a batch covers.
const CRCStart = 21

const (
	// MagicPosition is where a batch has its format version.
	MagicPosition = 16
	// sectorBytes is the smallest unit that a disk fails to read.
	sectorBytes = 512
)

// UnopenedFile stands for a segment file that is missing or cannot be opened, so that its batches fail like
// any others. It implements only ReadAt and Close.
type UnopenedFile struct {
	vfs.File
	Err error
}

// ReadAt implements vfs.File.
func (f UnopenedFile) ReadAt([]byte, int64) (int, error) { return 0, f.Err }

// Close implements vfs.File.
func (UnopenedFile) Close() error { return nil }
