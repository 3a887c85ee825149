package format

import (
	"encoding/binary"
	"sort"
)

// timeEntrySize is the size of an entry of Kafka's time index.
const timeEntrySize = 12

// TimeIndex holds the entries of a .timeindex file in the file's own form, ascending:
//
//	0  timestamp        int64  the largest timestamp up to here, milliseconds since the epoch
//	8  relative offset  int32  last offset of the batch that has it, minus the segment's base offset
//
// An entry is added together with an entry of the offset index, and only if the largest timestamp has grown
// since the entry before; one more is added when the segment is closed. Like OffsetIndex it only grows.
type TimeIndex []byte

func (x TimeIndex) Entries() int { return len(x) / timeEntrySize }

func (x TimeIndex) Timestamp(i int) int64 {
	return int64(binary.BigEndian.Uint64(x[i*timeEntrySize:]))
}

func (x TimeIndex) Relative(i int) int32 {
	return int32(binary.BigEndian.Uint32(x[i*timeEntrySize+8:]))
}

func (x TimeIndex) With(timestamp int64, relative int32) TimeIndex {
	x = binary.BigEndian.AppendUint64(x, uint64(timestamp))
	return binary.BigEndian.AppendUint32(x, uint32(relative))
}

// Ceiling returns the number of the first entry whose timestamp is at least timestamp, or entries().
func (x TimeIndex) Ceiling(timestamp int64) int {
	return sort.Search(x.Entries(), func(i int) bool { return x.Timestamp(i) >= timestamp })
}

// lastTimestamp returns the timestamp of the last entry, -1 if there is none.
func (x TimeIndex) lastTimestamp() int64 {
	if len(x) == 0 {
		return -1
	}
	return x.Timestamp(x.Entries() - 1)
}
