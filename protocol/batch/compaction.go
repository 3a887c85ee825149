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

// entryBytes is the memory that compaction takes for each record of the batch at hand.
const entryBytes = 40

// Entries calls fn for each record in order, like Records, but holds only the fields that log compaction
// needs.
func (b Batch) Entries(fn func(e Entry) bool) error {
	s, err := openStream(b.Codec(), b[HeaderSize:], false)
	if err != nil {
		return err
	}
	defer s.close()
	if s.decoder != nil && !s.state.memory.take(entryBytes*int(max(b.Count(), 0))) {
		return protocol.Errorf(protocol.InvalidRecord, "a batch of %d records: %v", b.Count(), errMemory)
	}
	var one raw
	for i := int32(0); i < b.Count(); i++ {
		if plain, key, value, size := parseFast(s.window[s.start:s.end]); size > 0 {
			record := s.window[s.start : s.start+size]
			one.offsetDelta, one.key, one.value = plain.offsetDelta, key.in(record), value.in(record)
			s.start += size
		} else if err := s.nextRecord(&one, 0, true); err != nil {
			return protocol.Errorf(protocol.InvalidRecord, "record %d of %d: %v", i, b.Count(), err)
		}
		offset := b.BaseOffset() + protocol.Offset(one.offsetDelta)
		if !fn(Entry{Offset: offset, Key: one.key, Tombstone: one.value == nil}) {
			return nil
		}
	}
	return nil
}

// DeleteHorizon returns the time (milliseconds since the epoch) from which on compaction may drop the
// tombstones or the marker in the batch, false if it was not set yet (KIP-534).
func (b Batch) DeleteHorizon() (int64, bool) {
	return b.BaseTimestamp(), b.Attributes()&flagDeleteHorizon != 0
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
	return b.sign()
}

// ShowsCompaction reports whether a batch lacks records, has a delete horizon, or is a CompactedFiller.
func ShowsCompaction(h *Header) bool {
	if h.IsFiller() {
		return h.BaseTimestamp == compactedMark
	}
	return protocol.Offset(h.Count) < h.NextOffset()-h.BaseOffset || h.Attributes&flagDeleteHorizon != 0
}
