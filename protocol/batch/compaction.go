package batch

import (
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Entry holds the fields of a record that log compaction needs. Key is nil for a null key, and is valid only
// during the callback of Entries.
type Entry struct {
	Offset    protocol.Offset
	Key       []byte
	Tombstone bool // its value is null
}

// Entries calls fn for each record in order, like Records, but decodes only the fields that log compaction
// needs.
func (b Batch) Entries(fn func(e Entry) bool) error {
	s, err := openStream(b.Codec(), b[HeaderSize:])
	if err != nil {
		return err
	}
	defer s.close()
	var one raw
	for i := int32(0); i < b.Count(); i++ {
		if plain, key, value, size := parseFast(s.window[s.start:s.end]); size > 0 {
			record := s.window[s.start : s.start+size]
			one.offsetDelta, one.key, one.value = plain.offsetDelta, key.in(record), value.in(record)
			s.start += size
		} else if err := s.nextRecord(&one); err != nil {
			return protocol.Errorf(protocol.InvalidRecord, "record %d of %d: %v", i, b.Count(), err)
		}
		offset := b.BaseOffset() + protocol.Offset(one.offsetDelta)
		if !fn(Entry{Offset: offset, Key: one.key, Tombstone: one.value == nil}) {
			return nil
		}
	}
	return nil
}

// NoHorizon tells Retain not to set a delete horizon.
const NoHorizon int64 = -1

// DeleteHorizon returns the time (milliseconds since the epoch) from which on compaction may drop the
// tombstones or the marker in the batch, false if it was not set yet (KIP-534).
func (b Batch) DeleteHorizon() (int64, bool) {
	return b.BaseTimestamp(), b.Attributes()&flagDeleteHorizon != 0
}

// Retain returns a batch with each record i for which keep[i] is true. Offsets, sequence numbers, timestamps
// and codec stay the same, and so does the range of offsets, since the last sequence number follows from it.
// A horizon other than NoHorizon becomes the delete horizon, which replaces the base timestamp. b is not
// changed.
func (b Batch) Retain(keep []bool, horizon int64) (Batch, error) {
	return new(Retainer).Retain(b, keep, horizon)
}

// Retainer has the buffer for many calls of Batch.Retain. The zero value is ready for use.
type Retainer struct{ buffer []byte }

// Retain is like Batch.Retain, but its result is valid only until the next call.
func (r *Retainer) Retain(b Batch, keep []bool, horizon int64) (Batch, error) {
	s, err := openStream(b.Codec(), b[HeaderSize:])
	if err != nil {
		return nil, err
	}
	defer s.close()
	shift := int64(0)
	if horizon != NoHorizon {
		shift = b.BaseTimestamp() - horizon
	}
	fresh := Batch(append(slices.Grow(r.buffer[:0], len(b)), b[:HeaderSize]...))
	count, newest := 0, NoTimestamp
	var one raw
	for i := range keep {
		data, err := s.next()
		if err != nil || keep[i] && !one.parse(data) {
			return nil, protocol.Errorf(protocol.InvalidRecord, "record %d of %d is broken", i, b.Count())
		}
		if !keep[i] {
			continue
		}
		fresh = appendShifted(fresh, data, shift)
		newest = max(newest, b.BaseTimestamp()+one.timestampDelta)
		count++
	}
	if count == 0 {
		return b.Emptied(), nil
	}
	if b.TimestampType() == LogAppendTime {
		newest = b.MaxTimestamp()
	}
	if r.buffer = fresh; b.Codec() != NoCompression {
		fresh = append(fresh[:HeaderSize], compress(b.Codec(), 0, fresh[HeaderSize:])...)
	}
	if horizon != NoHorizon {
		binary.BigEndian.PutUint16(fresh[atAttributes:], uint16(b.Attributes()|flagDeleteHorizon))
		binary.BigEndian.PutUint64(fresh[atBaseTimestamp:], uint64(horizon))
	}
	binary.BigEndian.PutUint32(fresh[atLength:], uint32(len(fresh)-Overhead))
	binary.BigEndian.PutUint32(fresh[atCount:], uint32(count))
	fresh.setMaxTimestamp(newest)
	return fresh, nil
}

// From returns the batch without its records below an offset, as Retain does, or b itself if it has none.
func (b Batch) From(offset protocol.Offset) (Batch, error) {
	if offset <= b.BaseOffset() {
		return b, nil
	}
	var keep []bool
	err := b.Entries(func(e Entry) bool {
		keep = append(keep, e.Offset >= offset)
		return true
	})
	if err != nil || !slices.Contains(keep, false) {
		return b, err
	}
	return b.Retain(keep, NoHorizon)
}

// appendShifted appends a record whose body is given, its timestamp delta raised by shift.
func appendShifted(to, body []byte, shift int64) []byte {
	if shift == 0 {
		to = binary.AppendVarint(to, int64(len(body)))
		return append(to, body...)
	}
	delta, n := varlong(body[1:])
	var changed [binary.MaxVarintLen64]byte
	size := binary.PutVarint(changed[:], delta+shift)
	to = binary.AppendVarint(to, int64(len(body)-n+size))
	to = append(append(to, body[0]), changed[:size]...)
	return append(to, body[1+n:]...)
}

// Emptied returns the batch without records: a header that keeps its offsets, its sequence numbers and its
// producer.
func (b Batch) Emptied() Batch {
	fresh := slices.Clone(b[:HeaderSize])
	binary.BigEndian.PutUint16(fresh[atAttributes:], uint16(b.Attributes()&^(codecMask|flagDeleteHorizon)))
	binary.BigEndian.PutUint32(fresh[atLength:], HeaderSize-Overhead)
	none := NoTimestamp
	binary.BigEndian.PutUint64(fresh[atBaseTimestamp:], uint64(none))
	binary.BigEndian.PutUint32(fresh[atCount:], 0)
	fresh.setMaxTimestamp(NoTimestamp)
	return fresh
}

// Filler returns a batch without records and without producer that takes the offsets from base to last.
// last - base must be below 1<<31.
func Filler(base, last protocol.Offset, epoch protocol.LeaderEpoch) Batch {
	b := Build(Options{BaseOffset: base, LeaderEpoch: epoch})
	binary.BigEndian.PutUint32(b[atLastOffsetDelta:], uint32(last-base))
	b.setMaxTimestamp(NoTimestamp)
	return b
}

// IsFiller reports whether the batch only occupies offsets, like the result of Filler: it has no records and
// no producer, and is no control batch.
func (h Header) IsFiller() bool { return h.Count == 0 && !h.HasProducer() && !h.IsControl() }

// compactedMark is the base timestamp of a CompactedFiller. No reader uses that field of an empty batch.
const compactedMark = 1

// CompactedFiller is a Filler which says that compaction may have removed its records, as opposed to a loss.
func CompactedFiller(base, last protocol.Offset, epoch protocol.LeaderEpoch) Batch {
	b := Filler(base, last, epoch)
	binary.BigEndian.PutUint64(b[atBaseTimestamp:], compactedMark)
	binary.BigEndian.PutUint32(b[atCRC:], b.computeCRC())
	return b
}

// ShowsCompaction reports whether a batch lacks records, has a delete horizon, or is a CompactedFiller.
func ShowsCompaction(h *Header) bool {
	if h.IsFiller() {
		return h.BaseTimestamp == compactedMark
	}
	return protocol.Offset(h.Count) < h.NextOffset()-h.BaseOffset || h.Attributes&flagDeleteHorizon != 0
}
