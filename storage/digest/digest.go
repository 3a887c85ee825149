package digest

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// MaxRanges bounds the length of a Digest.
const MaxRanges = 32

// Digest has adjacent ranges, ascending. Its fields have fixed sizes, and are sent as they are.
type Digest []Range

// Range sums up the batches from Base up to Next.
type Range struct {
	Base, Next protocol.Offset
	Offsets    int64  // those that are in batches with records
	Shape      uint64 // of the offsets, the size and the newest timestamp of each batch
	Content    uint64 // of their checksums
	// IsUnknown says that some batch is damaged or compacted, and LacksContent that a checksum was not read.
	IsUnknown, LacksContent bool
	Level                   uint8 // the highest bit, from 1, in which the ends of its last batch differ
}

func (r *Range) extend(next *Range) {
	r.Next, r.Level, r.Offsets = next.Next, next.Level, r.Offsets+next.Offsets
	r.Shape, r.Content = r.Shape+next.Shape, r.Content+next.Content
	r.IsUnknown, r.LacksContent = r.IsUnknown || next.IsUnknown, r.LacksContent || next.LacksContent
}

// Builder makes a Digest from batches in the order of their offsets. Those that are left out are unknown.
type Builder struct {
	ranges Digest
	level  uint8 // A range without a higher one takes the next batch too.
}

// Add takes the offsets, the size and the newest timestamp of a header, and its CRC if hasCRC is set.
func (b *Builder) Add(h *batch.Header, hasCRC bool) {
	r := Range{Base: h.BaseOffset, Next: h.NextOffset()}
	if h.Size > batch.HeaderSize {
		r.Offsets, r.Level = int64(r.Next-r.Base), uint8(bits.Len64(uint64(r.Base^r.Next)))
		r.Shape = hash(int64(r.Base), int64(r.Next), int64(h.Size), h.MaxTimestamp)
		r.Content, r.LacksContent = hash(int64(r.Base), int64(h.CRC), 0, 0), !hasCRC
	}
	if n := len(b.ranges); n > 0 {
		if r.Base < b.ranges[n-1].Next { // The scrub reads a segment again that has been rewritten.
			return
		}
		r.Base, r.IsUnknown = b.ranges[n-1].Next, r.Base > b.ranges[n-1].Next
	}
	for b.append(r); len(b.ranges) > MaxRanges; {
		finer := b.ranges
		b.ranges, b.level = finer[:0], b.level+1
		for _, r := range finer {
			b.append(r)
		}
	}
}

func (b *Builder) append(r Range) {
	if n := len(b.ranges); n > 0 && b.ranges[n-1].Level <= b.level {
		b.ranges[n-1].extend(&r)
	} else {
		b.ranges = append(b.ranges, r)
	}
}

// Digest returns the summary of the batches so far.
func (b *Builder) Digest() Digest { return slices.Clone(b.ranges) }

func hash(first, second, third, fourth int64) uint64 {
	var data [32]byte
	for i, field := range [...]int64{first, second, third, fourth} {
		binary.LittleEndian.PutUint64(data[8*i:], uint64(field))
	}
	return xxhash.Sum64(data[:])
}
