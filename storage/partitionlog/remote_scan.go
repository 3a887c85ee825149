package partitionlog

import (
	"hash/crc32"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// RemoteScan reads a remote segment from its objects alone, without a log that refers to it.
type RemoteScan struct {
	ID     RemoteID
	Index  []byte                                  // the content of the .index object
	ReadAt func(into []byte, position int64) error // reads the .log object
}

// Parts calls fn for the parts of the segment that have offsets from a given one on, each checked against its
// checksum. A part is a run of whole batches; it comes with the aborted transactions that may have records in
// it, and belongs to the callback.
//
// Errors: ErrChanged, and those of ReadAt and fn.
func (s RemoteScan) Parts(from protocol.Offset, fn func([]byte, []AbortedTransaction) error) error {
	index, err := decodeRemoteIndex(s.Index, s.ID)
	if err != nil {
		return err
	}
	for _, part := range index.parts[index.reaching(from):] {
		data := make([]byte, part.bytes)
		if err := s.ReadAt(data, part.position); err != nil {
			return err
		}
		if crc32.Checksum(data, format.Castagnoli) != part.crc {
			return ErrChanged
		}
		if err := fn(data, abortedBetween(index.aborted, part.base, part.end)); err != nil {
			return err
		}
	}
	return nil
}

// abortedBetween returns the aborted transactions that may have records from one offset up to another.
func abortedBetween(x format.AbortedIndex, from, to protocol.Offset) (found []AbortedTransaction) {
	for n := x.Reaching(from); n < x.Entries(); n++ {
		e := x.Entry(n)
		if e.First < to {
			found = append(found, AbortedTransaction{e.Producer, e.First})
		}
		if e.Stable >= to {
			break
		}
	}
	return found
}
