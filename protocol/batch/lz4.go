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
//	{ length u32, highest bit: stored as it is | block | its checksum u32, if flagged } ... | 0 u32 |
//	checksum of the content u32, if flagged
//
// lz4Blocks reads one frame with independent blocks, which is all that Kafka's consumers read. Like these it
// skips the checksum of the content: computing it takes as long as decompressing, and the batch has one of
// its own. The library reads other frames that are already stored.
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
	// lz4LastLiterals is how many bytes at the end of a block must be literals.
	lz4LastLiterals = 5
	// lz4ReaderBytes bounds the buffers of the library's reader.
	lz4ReaderBytes = 20 << 20
)

var (
	errLZ4      = errors.New("the lz4 frame is broken")
	errLZ4Empty = errors.New("no end mark follows an empty lz4 block")
	errLZ4Frame = errors.New("it is no lz4 frame with independent blocks, the only kind that Kafka reads")
)

// lz4Blocks decodes block by block.
type lz4Blocks struct {
	rest    []byte // of the frame
	largest int    // block
	block   []byte // the rest of the decoded one
	buf     []byte
	ended   bool

	flags    byte
	produced bool
	memory   *allowance
	taken    int
}

var lz4Pool = sync.Pool{New: func() any { return new(lz4Blocks) }}

func openLZ4(data []byte, produced bool, memory *allowance) (decoder, error) {
	blocks, largest, ok := cutLZ4Header(data)
	switch {
	case !ok && produced:
		return nil, errLZ4Frame
	case !ok && !memory.take(lz4ReaderBytes):
		return nil, errMemory
	case !ok:
		return openLZ4Reader(data), nil
	}
	d := lz4Pool.Get().(*lz4Blocks)
	*d = lz4Blocks{
		rest: blocks, largest: largest, buf: d.buf, flags: data[4], produced: produced, memory: memory,
	}
	return d, nil
}

// cutLZ4Header returns the blocks of a frame and how large one may be; false for a frame that is not of the
// usual kind, or of none.
func cutLZ4Header(data []byte) (blocks []byte, largest int, ok bool) {
	if len(data) < 7 || binary.LittleEndian.Uint32(data) != lz4Magic {
		return nil, 0, false
	}
	flags, end := data[4], 6
	if flags&^(lz4BlockSums|lz4ContentSize|lz4ContentSum) != lz4Version|lz4Independent {
		return nil, 0, false
	}
	if flags&lz4ContentSize != 0 {
		end += 8
	}
	size := data[5] >> 4
	if size < 4 || size > 7 || data[5]&0xf != 0 || len(data) <= end || data[end] != byte(xxh32(data[4:end])>>8) {
		return nil, 0, false
	}
	return data[end+1:], 1 << (8 + 2*size), true
}

// xxh32 is the 32-bit xxHash with seed 0, which the lz4 library does not export.
func xxh32(data []byte) uint32 {
	const (
		prime1 = 2654435761
		prime2 = 2246822519
		prime3 = 3266489917
		prime4 = 668265263
		prime5 = 374761393
	)
	h, length := uint32(prime5), uint32(len(data))
	if length >= 16 {
		lanes := [4]uint32{(prime1 + prime2) % (1 << 32), prime2, 0, 1<<32 - prime1}
		for ; len(data) >= 16; data = data[16:] {
			for i := range lanes {
				lanes[i] = bits.RotateLeft32(lanes[i]+binary.LittleEndian.Uint32(data[4*i:])*prime2, 13) * prime1
			}
		}
		h = bits.RotateLeft32(lanes[0], 1) + bits.RotateLeft32(lanes[1], 7) + bits.RotateLeft32(lanes[2], 12) +
			bits.RotateLeft32(lanes[3], 18)
	}
	h += length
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
	block, stored, err := d.cutBlock()
	if d.block = block; err != nil || stored || d.ended {
		return err
	}
	d.block = nil
	need := min(d.largest, lz4Ratio*len(block))
	if !d.memory.grow(&d.taken, need) {
		return errMemory
	}
	if cap(d.buf) < need {
		d.buf = make([]byte, need)
	}
	n, err := lz4.UncompressBlock(block, d.buf[:min(cap(d.buf), d.largest)])
	if err != nil {
		return err
	}
	// The library takes a block that ends too soon after a match, and the reference decoder does not.
	if tail := min(n, len(block), lz4LastLiterals); d.produced &&
		(n == 0 || !bytes.HasSuffix(block, d.buf[n-tail:n])) {
		return errLZ4
	}
	d.block = d.buf[:n]
	return nil
}

func (d *lz4Blocks) cutBlock() (block []byte, stored bool, err error) {
	if len(d.rest) < 4 {
		return nil, false, errLZ4
	}
	head, rest := binary.LittleEndian.Uint32(d.rest), d.rest[4:]
	size, sumBytes := int(head&^lz4Stored), 0
	if d.ended = head == 0; d.ended && d.produced && d.flags&lz4ContentSum != 0 ||
		!d.ended && d.flags&lz4BlockSums != 0 {
		sumBytes = 4
	}
	// Kafka takes an empty block for the end mark, and other readers go on. All must see the same data.
	if head == lz4Stored && d.produced && !bytes.HasPrefix(rest[min(sumBytes, len(rest)):], []byte{0, 0, 0, 0}) {
		return nil, false, errLZ4Empty
	}
	if size+sumBytes > len(rest) || size > d.largest {
		d.ended = false
		return nil, false, errLZ4
	}
	if !d.ended && sumBytes > 0 && binary.LittleEndian.Uint32(rest[size:]) != xxh32(rest[:size]) {
		return nil, false, errLZ4
	}
	d.rest = rest[size+sumBytes:]
	return rest[:size], head&lz4Stored != 0, nil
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
