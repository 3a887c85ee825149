package wal

import (
	"bytes"
	"cmp"
	"hash/crc32"
)

// A checksum locates a single flipped bit. Other damage in n bits looks like such a bit with a probability of
// n / 2^32, and correcting it would hide the damage. So a replay corrects only headers and small records
// without which the node would not start. It never corrects the data of partitions, or a frame that may be
// torn. The file stays as it is, and Open copies the live entries out of it.

// maxCorrectedBytes is the size of the largest payload that is corrected.
const maxCorrectedBytes = 16 << 10

// applyFlips corrects the bytes that were read from a position.
func (f *file) applyFlips(b []byte, position int64) {
	for _, bit := range f.flips {
		if bit -= 8 * position; bit >= 0 && bit < 8*int64(len(b)) {
			flip(b, int(bit))
		}
	}
}

func flip(b []byte, bit int) { b[bit/8] ^= 1 << (bit % 8) }

// durableFrame is walker.frame for a frame that is known to have been complete, and corrects one bit in it.
// Any number is welcome if sequence is 0.
func (r *recovery) durableFrame(
	walk *walker, position int64, sequence uint64, fn func(record),
) (frameHeader, bool, error) {
	read := func() (frameHeader, bool, error) {
		h, ok, err := walk.header(position)
		if !ok {
			return frameHeader{}, false, err
		}
		return walk.frame(position, cmp.Or(sequence, h.sequence), fn)
	}
	h, ok, err := read()
	if ok || err != nil {
		return h, ok, err
	}
	bit, found := walk.findFlip(position, r.wal.options.CorrectedGroup)
	if !found {
		return h, false, nil
	}
	f, flipped := walk.file, 8*position+int64(bit)
	f.flips, walk.buffer = append(f.flips, flipped), walk.buffer[:0]
	if h, ok, err = read(); ok {
		r.note(f.corrupt(flipped/8, "a bit of frame %d has flipped", h.sequence), 1, true)
	} else {
		f.flips, walk.buffer = f.flips[:len(f.flips)-1], walk.buffer[:0]
	}
	return h, ok, err
}

// findFlip returns the bit of a frame that explains its first wrong checksum. After a failed read it finds
// none.
func (w *walker) findFlip(position int64, corrected GroupID) (bit int, found bool) {
	h, ok, _ := w.header(position)
	if !ok {
		b, _ := w.bytes(position, frameHeaderSize)
		return tryFlips(b, 0, 8*len(b), func() bool {
			_, ok := decodeFrameHeader(b)
			return ok
		})
	}
	b, _ := w.bytes(position, frameHeaderSize+int64(min(h.length, MaxAppendBytes)))
	for at := frameHeaderSize; at+recordHeaderSize <= len(b); {
		_, payload, ok := decodeRecord(b[at:], w.file.seed)
		if !ok {
			bit, found = findRecordFlip(b[at:], w.file.seed, corrected)
			return 8*at + bit, found
		}
		at += recordHeaderSize + len(payload)
	}
	return 0, false
}

// tryFlips returns the bit in a range with which b is valid. It leaves b as it was.
func tryFlips(b []byte, from, to int, valid func() bool) (int, bool) {
	for bit := from; bit < to; bit++ {
		flip(b, bit)
		found := valid()
		if flip(b, bit); found {
			return bit, true
		}
	}
	return 0, false
}

// findRecordFlip is findFlip for the record at the start of b.
func findRecordFlip(b []byte, seed uint32, corrected GroupID) (int, bool) {
	const checksumAndLength = 64 // bits
	bit, found := tryFlips(b, 0, checksumAndLength, func() bool {
		_, _, ok := decodeRecord(b, seed)
		return ok
	})
	h, payload, ok := parseRecord(b)
	if found || !ok {
		return bit, found
	}
	correctable := (!isEntry(h.kind) || h.group == corrected && corrected != 0) &&
		len(payload) <= maxCorrectedBytes && !bytes.Contains(payload, make([]byte, alignment))
	// The last bit changes the checksum by the polynomial, and each earlier one by x times as much.
	difference, change := little.Uint32(b)^recordCRC(seed, b, payload), uint32(crc32.Castagnoli)
	for bit = 8*(recordHeaderSize+len(payload)) - 1; bit >= checksumAndLength; bit-- {
		if change == difference {
			return bit, correctable || bit < 8*recordHeaderSize
		}
		change = change>>1 ^ crc32.Castagnoli&-(change&1)
	}
	return 0, false
}
