package partitionlog

import (
	"hash/crc32"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// indexes are the three indexes of one segment. The value is immutable; a longer one may share its memory.
type indexes struct {
	offsets offsetIndex
	times   timeIndex
	aborted abortedIndex
}

// indexMark says how much of a segment's index files belongs to the segment, and has its checksum. Kafka's
// index files have none, so it is kept separately, in the state or in the manifest.
type indexMark struct {
	offsetEntries, timeEntries, abortedEntries int32
	offsetCRC, timeCRC, abortedCRC             uint32
}

// mark returns the mark that describes x.
func (x indexes) mark() indexMark {
	return indexMark{
		offsetEntries:  int32(x.offsets.entries()),
		timeEntries:    int32(x.times.entries()),
		abortedEntries: int32(x.aborted.entries()),
		offsetCRC:      crc32.Checksum(x.offsets, castagnoli),
		timeCRC:        crc32.Checksum(x.times, castagnoli),
		abortedCRC:     crc32.Checksum(x.aborted, castagnoli),
	}
}

// bytes returns how long the three files are.
func (m indexMark) bytes() (offsets, times, aborted int) {
	return int(m.offsetEntries) * offsetEntrySize, int(m.timeEntries) * timeEntrySize,
		int(m.abortedEntries) * abortedEntrySize
}

// indexFile is what a mark says of one index file.
type indexFile struct {
	suffix string
	size   int
	crc    uint32
}

// files describes the three files, in the order of indexes.contents.
func (m indexMark) files() [3]indexFile {
	offsets, times, aborted := m.bytes()
	return [...]indexFile{
		{suffixIndex, offsets, m.offsetCRC}, {suffixTime, times, m.timeCRC}, {suffixTxn, aborted, m.abortedCRC},
	}
}

// begins reports whether the content of a file begins with the entries that f describes.
func (f indexFile) begins(data []byte) bool {
	return len(data) >= f.size && crc32.Checksum(data[:f.size], castagnoli) == f.crc
}

func (x indexes) contents() [3][]byte { return [...][]byte{x.offsets, x.times, x.aborted} }

// reaches reports whether m describes at least as many entries as another mark of the segment.
func (m indexMark) reaches(other indexMark) bool {
	return m.offsetEntries >= other.offsetEntries && m.timeEntries >= other.timeEntries &&
		m.abortedEntries >= other.abortedEntries
}

// covers reports whether x holds at least what m describes.
func (x indexes) covers(m indexMark) bool {
	offsets, times, aborted := m.bytes()
	return len(x.offsets) >= offsets && len(x.times) >= times && len(x.aborted) >= aborted
}

// indexBuilder follows the batches of one segment and writes its indexes by Kafka's rules. It is the owner's
// knowledge of the active segment beyond its bytes.
type indexBuilder struct {
	indexes
	current indexMark
	base    protocol.Offset
	size    SegmentPosition
	// sinceEntry counts the bytes after the start of the batch that the last offset entry names.
	sinceEntry int
	// firstTimestamp is the MaxTimestamp of the first batch that has one, which time-based rolling goes by: what
	// compaction leaves of the first ones has none, nor have the holes of a copy.
	firstTimestamp int64
	// maxTimestamp is the largest timestamp so far, -1 if there is none; maxOffset is the last offset of the
	// first batch that has it.
	maxTimestamp int64
	maxOffset    protocol.Offset
}

// newIndexBuilder returns the builder of an empty segment.
func newIndexBuilder(base protocol.Offset) indexBuilder {
	return indexBuilder{base: base, firstTimestamp: -1, maxTimestamp: -1, maxOffset: base}
}

// add takes up one batch that lies at the end of the segment.
func (b *indexBuilder) add(last protocol.Offset, maxTimestamp int64, size, interval int) {
	if b.firstTimestamp < 0 {
		b.firstTimestamp = maxTimestamp
	}
	if maxTimestamp > b.maxTimestamp {
		b.maxTimestamp, b.maxOffset = maxTimestamp, last
	}
	if b.sinceEntry > interval {
		b.addOffset(last)
		b.maybeAddTime()
		b.sinceEntry = 0
	}
	b.sinceEntry += size
	b.size += SegmentPosition(size)
}

func (b *indexBuilder) addOffset(last protocol.Offset) {
	n := len(b.offsets)
	b.offsets = b.offsets.with(int32(last-b.base), b.size)
	b.current.offsetEntries++
	b.current.offsetCRC = crc32.Update(b.current.offsetCRC, castagnoli, b.offsets[n:])
}

// maybeAddTime adds an entry if the largest timestamp has grown since the last one.
func (b *indexBuilder) maybeAddTime() {
	if b.maxTimestamp <= b.times.lastTimestamp() {
		return
	}
	n := len(b.times)
	b.times = b.times.with(b.maxTimestamp, int32(b.maxOffset-b.base))
	b.current.timeEntries++
	b.current.timeCRC = crc32.Update(b.current.timeCRC, castagnoli, b.times[n:])
}

// addAborted adds the entry of an aborted transaction.
func (b *indexBuilder) addAborted(e abortedEntry) {
	n := len(b.aborted)
	b.aborted = b.aborted.with(e)
	b.current.abortedEntries++
	b.current.abortedCRC = crc32.Update(b.current.abortedCRC, castagnoli, b.aborted[n:])
}

// full reports whether one more entry would take an index file over its size. The time index keeps space for
// the entry that closes it. Kafka does not bound the index of aborted transactions; here it is held in memory
// as a whole while it is used.
func (b *indexBuilder) full(maxBytes int) bool {
	return b.offsets.entries() >= maxBytes/offsetEntrySize || b.times.entries() >= maxBytes/timeEntrySize-1 ||
		len(b.aborted) > 0 && len(b.aborted)+abortedEntrySize > maxBytes
}

// fits reports whether an offset can be stored relative to the base.
func (b *indexBuilder) fits(last protocol.Offset) bool { return last-b.base <= math.MaxInt32 }

// addHeader is add for a batch that was read from a file.
func (b *indexBuilder) addHeader(h *batch.Header, interval int) {
	b.add(h.LastOffset, h.MaxTimestamp, h.Size, interval)
}

// bytes returns the memory that the entries take.
func (x indexes) bytes() int { return len(x.offsets) + len(x.times) + len(x.aborted) }

// sealed describes the segment once it is closed.
func (b *indexBuilder) sealed() sealedInfo {
	return sealedInfo{b.size, b.maxTimestamp, b.maxOffset, b.current, true}
}

// sealedInfo describes a closed segment. With known false only the size is valid: the manifest did not have
// the rest, and a caller that needs it scans the segment.
type sealedInfo struct {
	size         SegmentPosition
	maxTimestamp int64           // -1: no record has one
	maxOffset    protocol.Offset // last offset of the first batch that has it
	mark         indexMark
	known        bool
}
