package catalog

import (
	"bytes"
	"slices"
)

// maxDeltas bounds a chain of deltas. It thereby bounds the cost of rebuilding a text, and the number of
// deleted texts that stay in memory as its bases.
const maxDeltas = 15

// usualTextBytes is the size of a buffer on the stack in which most texts can be rebuilt.
const usualTextBytes = 2048

// storedText is the immutable text of a schema in memory. A version usually differs from the previous one in
// one place, so it is stored as a delta. A compressor would save less and would slow down the start.
type storedText struct {
	base       *storedText // nil if literal is the whole text
	literal    string      // It replaces all of the base except for the head and the tail.
	head, tail int32       // lengths in bytes
	deltas     int32       // in the chain that ends here
	users      int32       // versions and deltas of the newest catalog; only the Builder touches it
}

func (t *storedText) String() string {
	if t.base == nil {
		return t.literal
	}
	var buffer [usualTextBytes]byte
	return string(t.rebuild(buffer[:0]))
}

// rebuild overwrites buffer with the text, and returns it.
func (t *storedText) rebuild(buffer []byte) []byte {
	if t.base == nil {
		return append(buffer[:0], t.literal...)
	}
	buffer = t.base.rebuild(buffer)
	tail, tailStart := buffer[len(buffer)-int(t.tail):], int(t.head)+len(t.literal)
	buffer = slices.Grow(buffer[:t.head], len(t.literal)+len(tail))
	buffer = append(buffer[:tailStart], tail...)
	copy(buffer[t.head:], t.literal)
	return buffer
}

// use adds a change of 1 or -1 to the users of the text. It returns by how many bytes that changes the memory
// of the texts that are in use.
func (t *storedText) use(change int32) (bytes int64) {
	for ; t != nil; t = t.base {
		wasUsed := t.users > 0
		if t.users += change; wasUsed == (t.users > 0) {
			break
		}
		bytes += int64(change) * int64(len(t.literal))
	}
	return bytes
}

// textEncoder makes stored texts, and reuses its buffer.
type textEncoder struct{ buffer []byte }

// encode copies text, as a delta if it has at least half in common with base. base may be nil.
func (e *textEncoder) encode(text []byte, base *storedText) storedText {
	if base == nil || base.deltas == maxDeltas {
		return storedText{literal: string(text)}
	}
	e.buffer = base.rebuild(e.buffer)
	head := commonPrefix(text, e.buffer)
	tail := commonSuffix(text[head:], e.buffer[head:])
	if 2*(head+tail) < max(len(text), len(e.buffer)) {
		return storedText{literal: string(text)}
	}
	return storedText{base, string(text[head : len(text)-tail]), int32(head), int32(tail), base.deltas + 1, 0}
}

func commonPrefix(a, b []byte) (length int) {
	const block = 32
	limit := min(len(a), len(b))
	for length+block <= limit && bytes.Equal(a[length:length+block], b[length:length+block]) {
		length += block
	}
	for length < limit && a[length] == b[length] {
		length++
	}
	return length
}

func commonSuffix(a, b []byte) (length int) {
	for length < min(len(a), len(b)) && a[len(a)-1-length] == b[len(b)-1-length] {
		length++
	}
	return length
}
