package format

import (
	"hash/crc32"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// MaxSegmentBytes is the largest position in Kafka's 32-bit offset index.
const MaxSegmentBytes = math.MaxInt32

// Indexes are the three indexes of one segment. The value is immutable; a longer one may share its memory.
type Indexes struct {
	Offsets OffsetIndex
	Times   TimeIndex
	Aborted AbortedIndex
}

// IndexMark says how much of a segment's index files belongs to the segment, and has its checksum. Kafka's
// index files have none, so it is kept separately, in the state or in the manifest.
type IndexMark struct {
	OffsetEntries, TimeEntries, AbortedEntries int32
	OffsetCRC, TimeCRC, AbortedCRC             uint32
}

// Mark returns the mark that describes x.
func (x Indexes) Mark() IndexMark {
	return IndexMark{
		OffsetEntries:  int32(x.Offsets.Entries()),
		TimeEntries:    int32(x.Times.Entries()),
		AbortedEntries: int32(x.Aborted.Entries()),
		OffsetCRC:      crc32.Checksum(x.Offsets, Castagnoli),
		TimeCRC:        crc32.Checksum(x.Times, Castagnoli),
		AbortedCRC:     crc32.Checksum(x.Aborted, Castagnoli),
	}
}

// Bytes returns how long the three files are.
func (m IndexMark) Bytes() (offsets, times, aborted int) {
	return int(m.OffsetEntries) * OffsetEntrySize, int(m.TimeEntries) * timeEntrySize,
		int(m.AbortedEntries) * AbortedEntrySize
}

// IndexFile is what a mark says of one index file.
type IndexFile struct {
	Suffix string
	Size   int
	CRC    uint32
}

// Files describes the three files, in the order of indexes.contents.
func (m IndexMark) Files() [3]IndexFile {
	offsets, times, aborted := m.Bytes()
	return [...]IndexFile{
		{SuffixIndex, offsets, m.OffsetCRC}, {SuffixTime, times, m.TimeCRC}, {SuffixTxn, aborted, m.AbortedCRC},
	}
}

// Begins reports whether the content of a file begins with the entries that f describes.
func (f IndexFile) Begins(data []byte) bool {
	return len(data) >= f.Size && crc32.Checksum(data[:f.Size], Castagnoli) == f.CRC
}

// Contents returns what the three files hold.
func (x Indexes) Contents() [3][]byte { return [...][]byte{x.Offsets, x.Times, x.Aborted} }

// Reaches reports whether m describes at least as many entries as another mark of the segment.
func (m IndexMark) Reaches(other IndexMark) bool {
	return m.OffsetEntries >= other.OffsetEntries && m.TimeEntries >= other.TimeEntries &&
		m.AbortedEntries >= other.AbortedEntries
}

// Covers reports whether x holds at least what m describes.
func (x Indexes) Covers(m IndexMark) bool {
	offsets, times, aborted := m.Bytes()
	return len(x.Offsets) >= offsets && len(x.Times) >= times && len(x.Aborted) >= aborted
}

// IndexBuilder follows the batches of one segment and writes its indexes by Kafka's rules. It is the owner's
// knowledge of the active segment beyond its bytes.
type IndexBuilder struct {
	Indexes
	Current IndexMark
	Base    protocol.Offset
	Size    Position
	// SinceEntry counts the bytes after the start of the batch that the last offset entry names.
	SinceEntry int
	// FirstTimestamp is the MaxTimestamp of the first batch that has one, which time-based rolling goes by: what
	// compaction leaves of the first ones has none, nor have the holes of a copy.
	FirstTimestamp int64
	// MaxTimestamp is the largest timestamp so far, -1 if there is none; MaxOffset is the last offset of the
	// first batch that has it.
	MaxTimestamp int64
	MaxOffset    protocol.Offset
}

// NewIndexBuilder returns the builder of an empty segment.
func NewIndexBuilder(base protocol.Offset) IndexBuilder {
	return IndexBuilder{Base: base, FirstTimestamp: -1, MaxTimestamp: -1, MaxOffset: base}
}

// Add takes up one batch that lies at the end of the segment.
func (b *IndexBuilder) Add(last protocol.Offset, maxTimestamp int64, size, interval int) {
	if b.FirstTimestamp < 0 {
		b.FirstTimestamp = maxTimestamp
	}
	if maxTimestamp > b.MaxTimestamp {
		b.MaxTimestamp, b.MaxOffset = maxTimestamp, last
	}
	if b.SinceEntry > interval {
		b.addOffset(last)
		b.MaybeAddTime()
		b.SinceEntry = 0
	}
	b.SinceEntry += size
	b.Size += Position(size)
}

func (b *IndexBuilder) addOffset(last protocol.Offset) {
	n := len(b.Offsets)
	b.Offsets = b.Offsets.with(int32(last-b.Base), b.Size)
	b.Current.OffsetEntries++
	b.Current.OffsetCRC = crc32.Update(b.Current.OffsetCRC, Castagnoli, b.Offsets[n:])
}

// MaybeAddTime adds an entry if the largest timestamp has grown since the last one.
func (b *IndexBuilder) MaybeAddTime() {
	if b.MaxTimestamp <= b.Times.lastTimestamp() {
		return
	}
	n := len(b.Times)
	b.Times = b.Times.With(b.MaxTimestamp, int32(b.MaxOffset-b.Base))
	b.Current.TimeEntries++
	b.Current.TimeCRC = crc32.Update(b.Current.TimeCRC, Castagnoli, b.Times[n:])
}

// AddAborted adds the entry of an aborted transaction.
func (b *IndexBuilder) AddAborted(e AbortedEntry) {
	n := len(b.Aborted)
	b.Aborted = b.Aborted.With(e)
	b.Current.AbortedEntries++
	b.Current.AbortedCRC = crc32.Update(b.Current.AbortedCRC, Castagnoli, b.Aborted[n:])
}

// Full reports whether one more entry would take an index file over its size. The time index keeps space for
// the entry that closes it. Kafka does not bound the index of aborted transactions; here it is held in memory
// as a whole while it is used.
func (b *IndexBuilder) Full(maxBytes int) bool {
	return b.Offsets.Entries() >= maxBytes/OffsetEntrySize || b.Times.Entries() >= maxBytes/timeEntrySize-1 ||
		len(b.Aborted) > 0 && len(b.Aborted)+AbortedEntrySize > maxBytes
}

// Fits reports whether an offset can be stored relative to the base.
func (b *IndexBuilder) Fits(last protocol.Offset) bool { return last-b.Base <= math.MaxInt32 }

// AddHeader is add for a batch that was read from a file.
func (b *IndexBuilder) AddHeader(h *batch.Header, interval int) {
	b.Add(h.LastOffset, h.MaxTimestamp, h.Size, interval)
}

// Bytes returns the memory that the entries take.
func (x Indexes) Bytes() int { return len(x.Offsets) + len(x.Times) + len(x.Aborted) }

// Sealed describes the segment once it is closed.
func (b *IndexBuilder) Sealed() SealedInfo {
	return SealedInfo{b.Size, b.MaxTimestamp, b.MaxOffset, b.Current, true}
}

// SealedInfo describes a closed segment. With known false only the size is valid: the manifest did not have
// the rest, and a caller that needs it scans the segment.
type SealedInfo struct {
	Size         Position
	MaxTimestamp int64           // -1: no record has one
	MaxOffset    protocol.Offset // last offset of the first batch that has it
	Mark         IndexMark
	Known        bool
}
