package batch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"github.com/golang/snappy"
	"github.com/klauspost/compress/s2"
)

// Java clients frame snappy data as the xerial library does; other clients send one raw block:
//
//	| 82 'S' 'N' 'A' 'P' 'P' 'Y' 00 | version int32 | compatible int32 | { length int32 | raw block } ... |
var xerialMagic = []byte{0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0}

const xerialHeader = 16

// maxSnappyRatio is more than what snappy can reach: a copy of three bytes stands for 64. A block that
// claims more is refused before its memory is taken.
const maxSnappyRatio = 24

// maxPooledBlock is the size of the largest block buffer that is kept for reuse. Some clients write a whole
// batch of the usual size as one block. About one buffer per CPU is in use at a time.
const maxPooledBlock = 4 << 20

var errSnappy = errors.New("the snappy block is broken")

// snappyDecoder decodes block by block.
type snappyDecoder struct {
	rest   []byte // blocks to come
	framed bool
	block  []byte // the rest of the decoded block
	buf    []byte

	decodeBlock func(to, block []byte) ([]byte, error)
	memory      *allowance
	taken       int
}

var snappies = sync.Pool{New: func() any { return new(snappyDecoder) }}

func openSnappy(data []byte, produced bool, memory *allowance) decoder {
	framed := len(data) >= xerialHeader && bytes.HasPrefix(data, xerialMagic)
	d := snappies.Get().(*snappyDecoder)
	*d = snappyDecoder{rest: data, framed: framed, buf: d.buf, decodeBlock: s2.Decode, memory: memory}
	if framed {
		d.rest = data[xerialHeader:]
	}
	if produced { // S2 extends snappy by codes that other libraries refuse.
		d.decodeBlock = snappy.Decode
	}
	return d
}

// Read implements io.Reader.
func (d *snappyDecoder) Read(to []byte) (int, error) {
	for len(d.block) == 0 {
		if len(d.rest) == 0 {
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

func (d *snappyDecoder) release() {
	d.rest, d.block = nil, nil
	if cap(d.buf) <= maxPooledBlock { // that of a larger block is left to the collector
		snappies.Put(d)
	}
}

// decode decodes the next block.
func (d *snappyDecoder) decode() error {
	block := d.rest
	d.rest = nil
	if d.framed {
		if len(block) < 4 {
			return errSnappy
		}
		length := int(int32(binary.BigEndian.Uint32(block)))
		if length <= 0 || length > len(block)-4 {
			return errSnappy
		}
		block, d.rest = block[4:4+length], block[4+length:]
	}
	size, err := snappy.DecodedLen(block)
	if err != nil {
		return err
	}
	if size > maxSnappyRatio*len(block) || size > MaxDecompressedBytes {
		return errSnappy
	}
	if !d.memory.grow(&d.taken, size) {
		return errMemory
	}
	if d.block, err = d.decodeBlock(d.buf, block); err != nil {
		return err
	}
	d.buf = d.block[:cap(d.block)]
	return nil
}
