package wal

import (
	"cmp"
	"hash/crc32"
	"slices"
)

// The checksum of a record locates a single flipped bit. Other damage in n bits looks like such a bit with a
// probability of n / 2^32, which is 0.2 % for a MiB. The checksum of a batch cannot tell the two apart, since
// it has the same polynomial. So heads and small frames have a second checksum with another one, which must
// confirm the result. In other frames only small records other than entries are corrected, which the digest
// confirms. The file stays as it is, and Open copies the live entries out of it.

// maxConfirmedBytes keeps the second checksum, which takes 0.16 ms for a MiB, below a microsecond per write.
const maxConfirmedBytes = 4 << 10

// confirmationOf returns the second checksum of a frame, which is given in parts and begins with its header.
func confirmationOf(parts ...[]byte) uint32 {
	sum := crc32.ChecksumIEEE(parts[0][frameHeaderSize:])
	for _, part := range parts[1:] {
		sum = crc32.Update(sum, crc32.IEEETable, part)
	}
	return sum
}

// applyFlips corrects the bytes that were read from a position.
func (f *file) applyFlips(b []byte, position int64) {
	for _, bit := range f.flips {
		if bit -= 8 * position; bit >= 0 && bit < 8*int64(len(b)) {
			flip(b, int(bit))
		}
	}
}

func (f *file) hasFlipIn(at ref) bool {
	inside := func(bit int64) bool { return bit/8 >= int64(at.position) && bit/8 < at.end() }
	return slices.ContainsFunc(f.flips, inside)
}

func flip(b []byte, bit int) { b[bit/8] ^= 1 << (bit % 8) }

// correctedFrame is like walker.frame, but corrects one bit in the header or in each record. Any number is
// welcome if sequence is 0.
func (r *recovery) correctedFrame(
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
	if ok || err != nil || !r.toleratesDamage() {
		return h, ok, err
	}
	f, before := walk.file, len(walk.file.flips)
	bits, confirmed := walk.findFlips(position)
	if !confirmed {
		return h, false, nil
	}
	for _, bit := range bits {
		f.flips = append(f.flips, 8*position+int64(bit))
	}
	walk.buffer = walk.buffer[:0]
	if h, ok, err = read(); !ok {
		f.flips, walk.buffer = f.flips[:before], walk.buffer[:0]
	}
	for _, bit := range f.flips[before:] {
		r.note(f.corrupt(bit/8, "a bit of frame %d has flipped", h.sequence), 1, true)
	}
	return h, ok, err
}

// findFlips returns the bits of a frame that explain its wrong checksums, and whether they may be corrected.
// After a failed read it finds none.
func (w *walker) findFlips(position int64) (bits []int, confirmed bool) {
	h, ok, _ := w.header(position)
	if !ok {
		b, _ := w.bytes(position, frameHeaderSize)
		valid := func() bool {
			h, ok := decodeFrameHeader(b)
			return ok && h.incarnation == w.file.incarnation
		}
		if bit, found := tryFlips(b, 8*len(b), valid); found {
			return []int{bit}, true
		}
		return nil, false
	}
	b, _ := w.bytes(position, frameHeaderSize+int64(min(h.length, MaxAppendBytes)))
	b, confirmed = clone(b), h.confirmation == 0 && h.digest != 0
	for at := frameHeaderSize; at < len(b); {
		if _, payload, ok := decodeRecord(b[at:], w.file.seed); ok {
			at += recordHeaderSize + len(payload)
		} else if bit, found := findRecordFlip(b[at:], w.file.seed); found {
			flip(b[at:], bit)
			bits = append(bits, 8*at+bit)
			record, payload, _ := parseRecord(b[at:])
			confirmed = confirmed && !isEntry(record.kind) && len(payload) <= maxConfirmedBytes
		} else {
			return nil, false
		}
	}
	if len(bits) == 0 || h.confirmation != 0 && confirmationOf(b) != h.confirmation {
		return nil, false
	}
	return bits, confirmed || h.confirmation != 0
}

// hasFlips reports whether single bits explain the bad frame at position. A torn write changes more.
func (w *walker) hasFlips(position int64) bool {
	bits, _ := w.findFlips(position)
	return len(bits) > 0
}

// tryFlips returns the bit before end with which b is valid. It leaves b as it was.
func tryFlips(b []byte, end int, valid func() bool) (int, bool) {
	for bit := range min(end, 8*len(b)) {
		flip(b, bit)
		found := valid()
		if flip(b, bit); found {
			return bit, true
		}
	}
	return 0, false
}

// findRecordFlip returns the bit with which the record at the start of b is valid.
func findRecordFlip(b []byte, seed uint32) (int, bool) {
	const checksumAndLength = 64 // bits
	bit, found := tryFlips(b, checksumAndLength, func() bool {
		_, _, ok := decodeRecord(b, seed)
		return ok
	})
	_, payload, ok := parseRecord(b)
	if found || !ok {
		return bit, found
	}
	// The last bit changes the checksum by the polynomial, and each earlier one by x times as much.
	difference, change := little.Uint32(b)^recordCRC(seed, b, payload), uint32(crc32.Castagnoli)
	for bit = 8*(recordHeaderSize+len(payload)) - 1; bit >= checksumAndLength; bit-- {
		if change == difference {
			return bit, true
		}
		change = change>>1 ^ crc32.Castagnoli&-(change&1)
	}
	return 0, false
}
