package format

import (
	"encoding/binary"
	"sort"

	"github.com/chronik-go/chronik/protocol"
)

// AbortedEntrySize is the size of an entry of Kafka's transaction index.
const AbortedEntrySize = 34

// AbortedIndex holds the entries of a .txnindex file in the file's own form. There is one for each
// transaction whose abort marker lies in the segment, in the order of the markers:
//
//	 0  version             int16  0
//	 2  producer id         int64
//	10  first offset        int64  of the transaction, which may lie in an earlier segment
//	18  last offset         int64  of the marker
//	26  last stable offset  int64  of the log when the marker was there
//
// It only ever grows at its end, so a shorter slice of it may be read while the owner appends.
type AbortedIndex []byte

func (x AbortedIndex) Entries() int { return len(x) / AbortedEntrySize }

func (x AbortedIndex) Entry(i int) AbortedEntry {
	data := x[i*AbortedEntrySize:]
	offset := func(at int) protocol.Offset { return protocol.Offset(binary.BigEndian.Uint64(data[at:])) }
	return AbortedEntry{int64(binary.BigEndian.Uint64(data[2:])), offset(10), offset(18), offset(26)}
}

func (x AbortedIndex) With(e AbortedEntry) AbortedIndex {
	x = binary.BigEndian.AppendUint16(x, 0)
	for _, value := range [...]int64{e.Producer, int64(e.First), int64(e.Last), int64(e.Stable)} {
		x = binary.BigEndian.AppendUint64(x, uint64(value))
	}
	return x
}

// Reaching returns the number of the first entry whose marker is at or after an offset.
func (x AbortedIndex) Reaching(offset protocol.Offset) int {
	return sort.Search(x.Entries(), func(i int) bool { return x.Entry(i).Last >= offset })
}

// AbortedEntry is one entry.
type AbortedEntry struct {
	Producer    int64
	First, Last protocol.Offset
	Stable      protocol.Offset
}
