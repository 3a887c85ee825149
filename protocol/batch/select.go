package batch

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Selector builds batches with a few of the records of one stored batch. It decompresses that batch once, and
// knows where each record is, so a selection costs only its own bytes.
type Selector struct {
	source Batch
	deltas []int32 // the offset delta of each record; nil if source is still compressed
	starts []int32 // where each record begins in source, and where the last one ends
}

// NewSelector returns a Selector that keeps b. If the records take more than maxBytes uncompressed, it keeps
// them compressed, and reads through all of them for each selection.
func NewSelector(b Batch, maxBytes int) (*Selector, error) {
	if b.Codec() != NoCompression {
		w := rewrite{maxBytes: maxBytes, keeps: func(int, protocol.Offset) bool { return true }}
		plain, err := w.apply(b, make([]byte, 0, min(4*len(b), maxBytes)))
		if protocol.CodeOf(err) == protocol.MessageTooLarge {
			return &Selector{source: b}, nil
		} else if err != nil {
			return nil, err
		}
		b = plain
	}
	s := &Selector{source: b, deltas: []int32{}, starts: []int32{HeaderSize}}
	for rest := []byte(b[HeaderSize:]); len(rest) > 0; {
		var one raw
		body, after, ok := cutRecord(rest)
		if ok {
			_, ok = one.parseHead(body)
		}
		if !ok {
			return nil, protocol.Errorf(protocol.InvalidRecord, "record %d is broken", len(s.deltas))
		}
		rest, s.deltas = after, append(s.deltas, one.offsetDelta)
		s.starts = append(s.starts, int32(len(b)-len(rest)))
	}
	return s, nil
}

// Covers reports whether an offset belongs to the batch. Compaction may have removed its record.
func (s *Selector) Covers(offset protocol.Offset) bool {
	return s.source.BaseOffset() <= offset && offset < s.source.NextOffset()
}

// Offsets returns the first offset of the batch, and the one after its last.
func (s *Selector) Offsets() (first, end protocol.Offset) {
	return s.source.BaseOffset(), s.source.NextOffset()
}

// IsIndexed reports whether a selection is cheap, because the records are not kept compressed.
func (s *Selector) IsIndexed() bool { return s.deltas != nil }

// Bytes returns the memory that the Selector holds.
func (s *Selector) Bytes() int { return cap(s.source) + 4*cap(s.deltas) + 4*cap(s.starts) }

// Append appends a batch with the records at the first n of some ascending offsets, which it must cover. n is
// as large as the result can be within maxBytes, and at least 1.
func (s *Selector) Append(to []byte, offsets []protocol.Offset, maxBytes int) (_ []byte, n int, err error) {
	if !s.IsIndexed() {
		w := rewrite{codec: s.source.Codec(), keeps: func(_ int, at protocol.Offset) bool {
			_, found := slices.BinarySearch(offsets, at)
			return found
		}}
		selected, err := w.apply(s.source, nil)
		if err != nil {
			return to, 0, err
		}
		return append(to, selected.sign()...), len(offsets), nil
	}
	// The result covers only the selected offsets. A response can have several selections from one source, and
	// clients skip or refuse a batch that overlaps the one before.
	begin, count, shift := len(to), 0, int32(offsets[0]-s.source.BaseOffset())
	to = append(to, s.source[:HeaderSize]...)
	for ; n < len(offsets); n++ {
		i, found := slices.BinarySearch(s.deltas, int32(offsets[n]-s.source.BaseOffset()))
		if !found {
			continue
		}
		record := s.source[s.starts[i]:s.starts[i+1]]
		if n > 0 && len(to)+len(record) > maxBytes {
			break
		}
		var one raw
		body, _, _ := cutRecord(record) // NewSelector has read it.
		rest, _ := one.parseHead(body)
		to = append(appendHead(to, one.timestampDelta, int64(one.offsetDelta-shift), len(rest)), rest...)
		count++
	}
	selected := Batch(to[begin:])
	selected.Stamp(offsets[0], s.source.LeaderEpoch())
	binary.BigEndian.PutUint32(selected[atLength:], uint32(len(selected)-Overhead))
	binary.BigEndian.PutUint32(selected[atCount:], uint32(count))
	binary.BigEndian.PutUint32(selected[atLastOffsetDelta:], uint32(offsets[n-1]-offsets[0]))
	selected.sign()
	return to, n, nil
}
