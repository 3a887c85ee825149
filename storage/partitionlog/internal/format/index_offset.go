package format

import (
	"encoding/binary"
	"sort"
)

// Position is a byte position within a segment's log file.
type Position = int64

// OffsetEntrySize is the size of an entry of Kafka's offset index.
const OffsetEntrySize = 8

// OffsetIndex holds the entries of a .index file in the file's own form, ascending:
//
//	0  relative offset  int32  last offset of a batch minus the segment's base offset
//	4  position         int32  where that batch starts in the .log file
//
// It only ever grows at its end, so a shorter slice of it may be read while the owner appends.
type OffsetIndex []byte

func (x OffsetIndex) Entries() int { return len(x) / OffsetEntrySize }

// Relative returns the offset of entry i, counted from the base of the segment.
func (x OffsetIndex) Relative(i int) int32 {
	return int32(binary.BigEndian.Uint32(x[i*OffsetEntrySize:]))
}

func (x OffsetIndex) Position(i int) Position {
	return Position(int32(binary.BigEndian.Uint32(x[i*OffsetEntrySize+4:])))
}

func (x OffsetIndex) with(relative int32, position Position) OffsetIndex {
	x = binary.BigEndian.AppendUint32(x, uint32(relative))
	return binary.BigEndian.AppendUint32(x, uint32(int32(position)))
}

// Reach returns where the batch starts that the last of so many entries names, 0 without one.
func (x OffsetIndex) Reach(entries int32) Position {
	if entries == 0 {
		return 0
	}
	return x.Position(int(entries) - 1)
}

// Floor returns the number of the last entry whose offset is at most relative, -1 if there is none.
func (x OffsetIndex) Floor(relative int32) int {
	return sort.Search(x.Entries(), func(i int) bool { return x.Relative(i) > relative }) - 1
}

// Below returns the number of the last entry whose offset is under relative, -1 if there is none.
func (x OffsetIndex) Below(relative int32) int {
	return sort.Search(x.Entries(), func(i int) bool { return x.Relative(i) >= relative }) - 1
}

// FloorPosition returns the number of the last entry whose batch starts at or before position, -1 if none.
func (x OffsetIndex) FloorPosition(position Position) int {
	return sort.Search(x.Entries(), func(i int) bool { return x.Position(i) > position }) - 1
}
