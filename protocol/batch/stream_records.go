package batch

import "encoding/binary"

// maxHeadBytes bounds the fields of a record before its key: attributes, timestamp delta and offset delta.
const maxHeadBytes = 1 + binary.MaxVarintLen64 + binary.MaxVarintLen32

// nextRecord reads the next record, which is valid until the following call. A record that exceeds both the
// window and wanted bytes, or else the budget, is checked piece by piece; see raw.omitted. With withKey it
// has its key even then.
func (s *stream) nextRecord(one *raw, wanted int, withKey bool) error {
	length, err := s.nextLength()
	if err != nil {
		return err
	}
	if s.decoder != nil && length > windowBytes && (length > wanted || !s.hold(length)) {
		return s.skim(one, length, withKey)
	}
	if err := s.more(length); err != nil {
		return err
	}
	body := s.window[s.start : s.start+length]
	if s.start += length; !one.parse(body) {
		return errBroken
	}
	return nil
}

// nextLength reads the length that precedes a record.
func (s *stream) nextLength() (int, error) {
	length, n := varint(s.window[s.start:s.end])
	for n == 0 {
		if s.end-s.start >= binary.MaxVarintLen32 {
			return 0, errLength
		}
		if err := s.more(s.end - s.start + 1); err != nil {
			return 0, err
		}
		length, n = varint(s.window[s.start:s.end])
	}
	switch s.start += n; {
	case length < minRecord:
		return 0, errLength
	case length > MaxDecompressedBytes:
		return 0, errTooLarge
	}
	return int(length), nil
}

// nextHead reads the fields before the key of a record with some length, and returns the bytes that are left.
func (s *stream) nextHead(one *raw, length int) (left int, err error) {
	most := min(length, maxHeadBytes)
	if err := s.more(most); err != nil {
		return 0, err
	}
	rest, ok := one.parseHead(s.window[s.start : s.start+most])
	if !ok {
		return 0, errBroken
	}
	s.start += most - len(rest)
	return length - most + len(rest), nil
}

// skim accepts the same records as raw.parse, and keeps none of their contents but perhaps the key.
func (s *stream) skim(one *raw, length int, withKey bool) (err error) {
	*one = raw{size: length, omitted: true}
	k := skimmer{stream: *s} // A pointer would move every stream to the heap.
	defer func() { *s = k.stream }()
	k.left, k.err = k.nextHead(one, length)
	one.key, one.value = k.bytes(withKey), k.bytes(false)
	headers := k.number()
	for ; headers > 0 && k.err == nil; headers-- {
		if key, _ := k.bytes(false), k.bytes(false); key == nil && k.err == nil {
			k.err = errBroken
		}
	}
	if k.err == nil && (headers < 0 || k.left > 0) {
		return errBroken
	}
	return k.err
}

// skimmer reads the fields of one record from a stream. After an error it reads nothing more.
type skimmer struct {
	stream
	left int // bytes of the record
	err  error
}

func (k *skimmer) number() int {
	most := min(k.left, binary.MaxVarintLen32)
	if k.err == nil {
		k.err = k.more(most)
	}
	if k.err != nil {
		return 0
	}
	value, n := varint(k.window[k.start : k.start+most])
	if k.start, k.left = k.start+n, k.left-n; n == 0 {
		k.err = errBroken
	}
	return int(value)
}

// bytes returns nil for null. Otherwise it returns a copy of the bytes if they are to be kept, or none.
func (k *skimmer) bytes(keep bool) []byte {
	switch length := k.number(); {
	case k.err != nil || length < 0:
		return nil
	case length > k.left:
		k.err = errBroken
	case !keep:
		k.left, k.err = k.left-length, k.pass(length, nil)
	case !k.hold(length):
		k.err = errMemory
	default:
		kept := make([]byte, 0, length)
		k.left, k.err = k.left-length, k.pass(length, func(piece []byte) { kept = append(kept, piece...) })
		return kept
	}
	return empty
}
