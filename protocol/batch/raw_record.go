package batch

// minRecord is the smallest body of a record: attributes, two deltas, two lengths, header count.
const minRecord = 6

// raw is one record as it is in its batch; the slices alias the bytes it was parsed from. A nil key or value
// is null, an empty one is not.
type raw struct {
	timestampDelta int64
	offsetDelta    int32
	key, value     []byte
	headerCount    int32
	headers        []byte

	size    int  // of the body
	omitted bool // It was too large to be held, so it has no headers, and key and value are null or empty.
}

// outline holds the properties of a record that validation needs, without its contents.
type outline struct {
	timestampDelta int64
	offsetDelta    int32
	keyed          bool // its key is not null
}

func (r *raw) outline() outline {
	return outline{r.timestampDelta, r.offsetDelta, r.key != nil}
}

// span locates a key or a value in a record. Unlike two slices, two spans are returned in registers.
type span struct{ start, length int32 }

// in returns the bytes of the span, or nil if it is null.
func (s span) in(record []byte) []byte {
	if s.length < 0 {
		return nil
	}
	return record[s.start : s.start+s.length]
}

// parseFast is the fast path for the record at the start of data. It handles records that have no headers and
// whose varints take one or two bytes, and returns the size including the length prefix. For any other
// record, valid or not, the size is 0 and raw.parse must decide. This halves the time to validate small
// records.
func parseFast(data []byte) (one outline, key, value span, size int) {
	length, at := shortVarint(data, 0)
	size = at + int(length)
	timestamp, at := shortVarint(data, at+1) // no attribute of a record is in use
	offset, at := shortVarint(data, at)
	key.length, at = shortVarint(data, at)
	key.start = int32(at)
	value.length, at = shortVarint(data, at+max(int(key.length), 0))
	value.start = int32(at)
	at += max(int(value.length), 0)
	if at != size-1 || at >= len(data) || data[at] != 0 { // the number of headers comes last
		return outline{}, span{}, span{}, 0
	}
	return outline{int64(timestamp), offset, key.length >= 0}, key, value, size
}

// shortVarint reads a zigzag varint of one or two bytes at data[at], and returns it with the position after
// it. If the varint is longer or starts at the last byte, that position is len(data), so that all further
// reads fail too.
func shortVarint(data []byte, at int) (value int32, next int) {
	if at+1 >= len(data) {
		return 0, len(data)
	}
	u := uint32(data[at])
	if next = at + 1; u >= 0x80 {
		if data[next] >= 0x80 {
			return 0, len(data)
		}
		u, next = u&0x7f|uint32(data[next])<<7, next+1
	}
	return int32(u>>1) ^ -int32(u&1), next
}

// cutRecord cuts one record, length and body, off data and returns the body. It fails if the length is
// missing, impossible, or more than the remaining data.
func cutRecord(data []byte) (body, rest []byte, ok bool) {
	length, n := varint(data)
	if n == 0 || length < minRecord || int(length) > len(data)-n {
		return nil, nil, false
	}
	end := n + int(length)
	return data[n:end], data[end:], true
}

// parse reads the body of a record, which it must fill exactly.
func (r *raw) parse(body []byte) bool {
	r.size, r.omitted = len(body), false
	rest, ok := r.parseHead(body)
	if !ok {
		return false
	}
	if r.key, rest, ok = cutBytes(rest); !ok {
		return false
	}
	if r.value, rest, ok = cutBytes(rest); !ok {
		return false
	}
	var n int
	if r.headerCount, n = varint(rest); n == 0 || r.headerCount < 0 {
		return false
	}
	r.headers = rest[n:]
	return r.headersFit()
}

// parseHead reads the fields before the key from the start of a body, and returns what follows them.
func (r *raw) parseHead(body []byte) (rest []byte, ok bool) {
	var n int
	if r.timestampDelta, n = varlong(body[1:]); n == 0 { // No attribute of a record is in use.
		return nil, false
	}
	rest = body[1+n:]
	r.offsetDelta, n = varint(rest)
	return rest[n:], n > 0
}

// headersFit reports whether the headers fill their bytes exactly.
func (r *raw) headersFit() bool {
	if r.headerCount == 0 {
		return len(r.headers) == 0
	}
	rest := r.headers
	for i := int32(0); i < r.headerCount; i++ {
		key, after, ok := cutBytes(rest)
		if !ok || key == nil {
			return false
		}
		if _, rest, ok = cutBytes(after); !ok {
			return false
		}
	}
	return len(rest) == 0
}

// empty is the value of length 0, which differs from null.
var empty = []byte{}

// cutBytes cuts a byte string with its length off data; a negative length is null.
func cutBytes(data []byte) (value, rest []byte, ok bool) {
	length, n := varint(data)
	switch {
	case n == 0:
		return nil, nil, false
	case length < 0:
		return nil, data[n:], true
	case length == 0:
		return empty, data[n:], true
	case int(length) > len(data)-n:
		return nil, nil, false
	}
	end := n + int(length)
	return data[n:end:end], data[end:], true
}

// varint reads a zigzag integer of at most 32 bits and returns it with its length, 0 if there is none.
func varint(data []byte) (int32, int) {
	if len(data) > 0 && data[0] < 0x80 {
		u := uint32(data[0])
		return int32(u>>1) ^ -int32(u&1), 1
	}
	value, n := uvarint(data, 5)
	if value > 1<<32-1 {
		return 0, 0
	}
	u := uint32(value)
	return int32(u>>1) ^ -int32(u&1), n
}

// varlong reads a zigzag integer of at most 64 bits and returns it with its length, 0 if there is none.
func varlong(data []byte) (int64, int) {
	value, n := uvarint(data, 10)
	return int64(value>>1) ^ -int64(value&1), n
}

// uvarint reads at most limit bytes of an unsigned integer.
func uvarint(data []byte, limit int) (uint64, int) {
	var value uint64
	for i := 0; i < limit && i < len(data); i++ {
		b := data[i]
		if i == 9 && b > 1 {
			return 0, 0
		}
		value |= uint64(b&0x7f) << (7 * i)
		if b < 0x80 {
			return value, i + 1
		}
	}
	return 0, 0
}
