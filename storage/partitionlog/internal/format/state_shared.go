package format

import (
	"encoding/binary"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// SharedState is the part of a State from version 7 on. It has everything for which a checkpoint would
// otherwise have to write a file of the partition:
//
//	topic id           16 bytes
//	no directory       uint8    1 while the partition has no durable directory
//	name               varint, then that many bytes: the name of that directory
//	producers          varint, then that many bytes (producers.EncodeInline)
//	closed segments    varint, then that many bytes: a manifest of those that have shared ranges
//	number of ranges   varint
//	  group            varint   the Raft group that wrote the batches
//	  base, offsets    varint, varint
//	  position, bytes  varint, varint   in the segment
type SharedState struct {
	TopicID     [16]byte
	NoDirectory bool
	Erased      bool // stored as the version of the State
	Name        string
	Producers   []byte
	Closed      []ManifestEntry
	Ranges      SharedRanges // of all segments, ascending by offset, without addresses
}

// Used reports whether a State needs version 7 or later for these fields.
func (s *SharedState) Used() bool {
	return s.NoDirectory || s.Erased || len(s.Producers) > 0 || len(s.Ranges) > 0
}

func (s *SharedState) encode(data []byte) []byte {
	data = append(append(data, s.TopicID[:]...), Flag(s.NoDirectory))
	for _, field := range [][]byte{[]byte(s.Name), s.Producers, EncodeManifest(s.Closed)} {
		data = append(binary.AppendUvarint(data, uint64(len(field))), field...)
	}
	data = binary.AppendUvarint(data, uint64(len(s.Ranges)))
	for _, r := range s.Ranges {
		data = AppendUvarints(data, int64(r.Group), int64(r.Base), int64(r.Next-r.Base), r.From, r.To-r.From)
	}
	return data
}

// Between returns the ranges of the segment that has the offsets from base up to end.
func (s *SharedState) Between(base, end protocol.Offset) (ranges SharedRanges) {
	for _, r := range s.Ranges {
		if r.Base >= base && r.Base < end {
			ranges = append(ranges, r)
		}
	}
	return ranges
}

func (d *Decoder) sharedState() (s SharedState) {
	copy(s.TopicID[:], d.Take(len(s.TopicID)))
	s.NoDirectory = d.Uvarint() != 0
	s.Name = string(d.Bytes())
	if producers := d.Bytes(); len(producers) > 0 {
		s.Producers = producers
	}
	closed, err := ParseManifest(d.Bytes())
	d.FailIf(err != nil)
	s.Closed = closed
	end := protocol.Offset(0)
	for n := d.Uvarint(); n > 0 && !d.Failed(); n-- {
		r := SharedRange{Group: wal.GroupID(d.Uvarint()), Base: d.Offset()}
		r.Next = r.Base + d.Offset()
		r.From = int64(d.Int32())
		r.To = r.From + int64(d.Int32())
		d.FailIf(r.Base < end || r.Next <= r.Base || r.To <= r.From)
		s.Ranges, end = append(s.Ranges, r), r.Next
	}
	return s
}
