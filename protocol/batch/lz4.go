package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"
	"sync"

	"github.com/pierrec/lz4/v4"
)

// A frame of LZ4 as clients write it:
//
//	magic u32 | flags u8 | block sizes u8 | content size u64, if flagged | header checksum u8 |
//	{ length u32, highest bit: stored as it is | block } ... | 0 u32 | checksum of the content, if flagged
//
// lz4Blocks reads frames with independent blocks, the only ones that Kafka's consumers read. Like these it
// skips the checksum of the content: computing it takes as long as decompressing, and the batch has one of
// its own. Other frames are read by the library.
const (
	lz4Magic = 0x184d2204

	lz4Version     = 1 << 6
	lz4Independent = 1 << 5
	lz4BlockSums   = 1 << 4
	lz4ContentSize = 1 << 3
	lz4ContentSum  = 1 << 2

	lz4Stored = 1 << 31
	// lz4Ratio is the most that LZ4 can reach: a byte stands for 255.
	lz4Ratio = 255
)

var errLZ4 = errors.New("the lz4 frame is broken")

// lz4Blocks decodes block by block.
type lz4Blocks struct {
	rest    []byte // of the frame
	largest int    // block
	block   []byte // the rest of the decoded one
	buf     []byte
	ended   bool
}

var lz4Pool = sync.Pool{New: func() any { return new(lz4Blocks) }}

func openLZ4(data []byte) decoder {
	blocks, largest, ok := cutLZ4Header(data)
	if !ok {
		return openLZ4Reader(data)
	}
	d := lz4Pool.Get().(*lz4Blocks)
	d.rest, d.largest, d.block, d.ended = blocks, largest, nil, false
	return d
}

// cutLZ4Header returns the blocks of a frame and how large one may be; false for a frame that is not of the
// usual kind, or of none.
func cutLZ4Header(data []byte) (blocks []byte, largest int, ok bool) {
	if len(data) < 7 || binary.LittleEndian.Uint32(data) != lz4Magic {
		return nil, 0, false
	}
	flags, end := data[4], 6
	if flags&^(lz4ContentSize|lz4ContentSum) != lz4Version|lz4Independent {
		return nil, 0, false
	}
	if flags&lz4ContentSize != 0 {
		end += 8
	}
	size := data[5] >> 4
	if size < 4 || size > 7 || len(data) <= end || data[end] != byte(shortXXH32(data[4:end])>>8) {
		return nil, 0, false
	}
	return data[end+1:], 1 << (8 + 2*size), true
}

// shortXXH32 is the 32-bit xxHash, with seed 0, of less than 16 bytes.
func shortXXH32(data []byte) uint32 {
	const (
		prime1 = 2654435761
		prime2 = 2246822519
		prime3 = 3266489917
		prime4 = 668265263
		prime5 = 374761393
	)
	h := uint32(prime5 + len(data))
	for ; len(data) >= 4; data = data[4:] {
		h = bits.RotateLeft32(h+binary.LittleEndian.Uint32(data)*prime3, 17) * prime4
	}
	for _, b := range data {
		h = bits.RotateLeft32(h+uint32(b)*prime5, 11) * prime1
	}
	h = (h ^ h>>15) * prime2
	h = (h ^ h>>13) * prime3
	return h ^ h>>16
}

// Read implements io.Reader.
func (d *lz4Blocks) Read(to []byte) (int, error) {
	for len(d.block) == 0 {
		if d.ended {
			return 0, io.EOF
		}
		if err := d.decode(); err != nil {
			return 0, err
		}
	}
	n := copy(to, d.block)
	d.block = d.block[n:]
	return n, nil
}

// decode decodes the next block, or finds the end of the frame.
func (d *lz4Blocks) decode() error {
	if len(d.rest) < 4 {
		return errLZ4
	}
	head := binary.LittleEndian.Uint32(d.rest)
	if d.rest = d.rest[4:]; head == 0 {
		d.ended = true
		return nil
	}
	size := int(head &^ lz4Stored)
	if size > len(d.rest) || size > d.largest {
		return errLZ4
	}
	block := d.rest[:size]
	d.rest = d.rest[size:]
	if head&lz4Stored != 0 {
		d.block = block
		return nil
	}
	if need := min(d.largest, lz4Ratio*size); cap(d.buf) < need {
		d.buf = make([]byte, need)
	}
	n, err := lz4.UncompressBlock(block, d.buf[:min(cap(d.buf), d.largest)])
	if err != nil {
		return err
	}
	d.block = d.buf[:n]
	return nil
}

// release returns the decoder to the pool with its buffer, which never exceeds maxPooledBlock.
func (d *lz4Blocks) release() {
	d.rest, d.block = nil, nil
	lz4Pool.Put(d)
}

// lz4Reader reads the frames that lz4Blocks does not.
type lz4Reader struct {
	*lz4.Reader
	source bytes.Reader
}

var lz4Readers = sync.Pool{New: func() any { return &lz4Reader{Reader: lz4.NewReader(nil)} }}

func openLZ4Reader(data []byte) decoder {
	d := lz4Readers.Get().(*lz4Reader)
	d.source.Reset(data)
	d.Reset(&d.source)
	return d
}

func (d *lz4Reader) release() {
	d.source.Reset(nil)
	d.Reset(nil)
	lz4Readers.Put(d)
}
