package format

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// The manifest (file chronik-segments) says of every closed segment what else a scan would have to find out,
// and holds the checksums that Kafka's index files lack. It is written by flushes after a segment was
// closed. Losing it costs scans and nothing else; an entry is valid whatever checkpoint the log goes back
// to, because a segment that was closed at a checkpoint never changes after it.
//
//	version              uint8    1 or 2
//	number of segments   varint
//	  base               varint   difference from the base before
//	  length in records  varint   end offset minus base
//	  size               varint   bytes of the .log
//	  max timestamp      zigzag varint   -1: none
//	  max offset - base  varint
//	  offset entries     varint, CRC uint32
//	  time entries       varint, CRC uint32
//	  aborted entries    varint, CRC uint32   version 2 only; in version 1 there are none
//	CRC-32C              uint32   of everything before
//
// Version 2 is written only if a segment has aborted transactions.
const (
	manifestVersion             = 1
	manifestVersionTransactions = 2
)

// MaxManifestBytes is the largest manifest that is read: over a million segments.
const MaxManifestBytes = 64 << 20

// ManifestEntry is a closed segment.
type ManifestEntry struct {
	Base, End protocol.Offset
	SealedInfo
}

var errManifest = errors.New("not a segment manifest of a known version")

// valid reports whether the parts of an entry agree with each other.
func (e *ManifestEntry) valid() bool {
	if e.Mark.AbortedEntries == 0 && e.Mark.AbortedCRC != 0 {
		return false
	}
	return e.End > e.Base && e.MaxOffset >= e.Base && e.MaxOffset < e.End && e.Size <= MaxSegmentBytes
}

func EncodeManifest(entries []ManifestEntry) []byte {
	version := byte(manifestVersion)
	for i := range entries {
		if entries[i].Mark.AbortedEntries > 0 {
			version = manifestVersionTransactions
		}
	}
	data := append(make([]byte, 0, 8+48*len(entries)), version)
	data = binary.AppendUvarint(data, uint64(len(entries)))
	before := protocol.Offset(0)
	for _, e := range entries {
		data = AppendUvarints(data, e.Base-before, e.End-e.Base, protocol.Offset(e.Size))
		data = binary.AppendVarint(data, e.MaxTimestamp)
		data = binary.AppendUvarint(data, uint64(e.MaxOffset-e.Base))
		data = appendEntries(data, e.Mark.OffsetEntries, e.Mark.OffsetCRC)
		data = appendEntries(data, e.Mark.TimeEntries, e.Mark.TimeCRC)
		if version == manifestVersionTransactions {
			data = appendEntries(data, e.Mark.AbortedEntries, e.Mark.AbortedCRC)
		}
		before = e.Base
	}
	return WithChecksum(data)
}

// minManifestEntry is the least number of bytes of an entry.
const minManifestEntry = 15

// ParseManifest reads what EncodeManifest writes.
func ParseManifest(data []byte) ([]ManifestEntry, error) {
	d := Checked(data, manifestVersionTransactions)
	if d.Failed() {
		return nil, errManifest
	}
	count := d.Uvarint()
	if count > uint64(d.Len()/minManifestEntry) {
		return nil, fmt.Errorf("%w: %d entries in %d bytes", errManifest, count, d.Len())
	}
	entries := make([]ManifestEntry, 0, count)
	end := protocol.Offset(0)
	base := protocol.Offset(0)
	for ; count > 0; count-- {
		base += d.Offset()
		e := ManifestEntry{Base: base, End: base + d.Offset()}
		e.Size = int64(d.Offset())
		e.MaxTimestamp = d.Varint()
		e.MaxOffset = base + d.Offset()
		e.Mark.OffsetEntries, e.Mark.OffsetCRC = d.Int32(), d.Uint32()
		e.Mark.TimeEntries, e.Mark.TimeCRC = d.Int32(), d.Uint32()
		if data[0] == manifestVersionTransactions {
			e.Mark.AbortedEntries, e.Mark.AbortedCRC = d.Int32(), d.Uint32()
		}
		e.Known = true
		if d.Failed() || e.Base < end || !e.valid() {
			return nil, errManifest
		}
		end = e.End
		entries = append(entries, e)
	}
	if !d.Done() {
		return nil, errManifest
	}
	return entries, nil
}
