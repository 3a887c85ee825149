package records

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The sizes of blocks. A record that waits for its acknowledgement keeps its blocks in memory.
const blockBytes, blockRecords = 16 << 10, 32

// blocks has the memory of parsed records, so that many of them share one allocation.
type blocks struct {
	// isReused says that a record is needed only until the next one is parsed.
	isReused bool
	bytes    []byte // The spare capacity is free.
	records  []kgo.Record
}

// begin starts a record with about so many bytes.
func (b *blocks) begin(size int) {
	if b.isReused {
		b.bytes = b.bytes[:0]
	}
	b.reserve(size)
}

// reserve makes room for so many bytes.
func (b *blocks) reserve(size int) {
	if cap(b.bytes)-len(b.bytes) < size || b.bytes == nil {
		b.bytes = make([]byte, 0, max(blockBytes, size))
	}
}

// free returns an empty slice to append to. keep must follow.
func (b *blocks) free() []byte { return b.bytes[len(b.bytes):] }

// keep takes content that was appended to the result of free, and may have outgrown it.
func (b *blocks) keep(content []byte) []byte {
	if len(content) <= cap(b.free()) {
		b.bytes = b.bytes[:len(b.bytes)+len(content)]
	}
	return slices.Clip(content)
}

// record returns an empty record.
func (b *blocks) record() *kgo.Record {
	if len(b.records) == 0 {
		b.records = make([]kgo.Record, blockRecords)
	}
	record := &b.records[0]
	if *record = (kgo.Record{Partition: anyPartition}); !b.isReused {
		b.records = b.records[1:]
	}
	return record
}
