package partitionlog

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// Origin identifies the partition that a remote segment belongs to.
type Origin struct {
	Topic     string
	TopicID   [16]byte
	Partition int32
}

// RemoteID identifies a remote segment within its partition.
type RemoteID struct {
	Base, End protocol.Offset // of its first batch, and after its last
	Owner     uint32          // of the bucket, when it was written: see storage/archive
	Group     uint32          // the Raft group that wrote it; an unclean recovery raises the id
	Unique    uint32          // drawn for each upload
}

// RemoteSegment is a run of whole batches in a bucket.
type RemoteSegment struct {
	RemoteID
	Bytes        int64
	MaxTimestamp int64 // -1: no record has one
	Uploaded     int64 // milliseconds since the epoch; retention goes by it where there is no timestamp
}

// RemoteTable says which records of a log are in a bucket. It is immutable; nil is the table of a log that
// has never had any there.
//
//	whole log   start                                            the end of the log
//	remote      |~~~~~~~~|~~~~~~~~|~~~~~~~~|~~~~~~~~| end        |
//	local                         |~~~~~~~~~~~~~~~~~~~~~~~~~~~~~~|
//	                              Log.start
//
// Log.start, and everything else in this package, is about the local part. It is either the start of the
// whole log or the end of a remote segment.
type RemoteTable struct {
	Number     uint64 // of the last change
	version    uint64 // of the cluster's metadata that the last upload went by
	Start, End protocol.Offset
	firstGroup uint32 // that has added a segment
	// restored says that the log began with segments of another cluster, which end at adoptedEnd. The leader
	// epochs in them mean nothing here, and readers get 0 in their place.
	restored   bool
	adoptedEnd protocol.Offset
	segments   []RemoteSegment // their ends ascend and lie above start
	epochs     format.Epochs   // of the whole log at the last change
	bytes      int64
}

// count returns the number of the last change.
func (t *RemoteTable) count() uint64 {
	if t == nil {
		return 0
	}
	return t.Number
}

// reaching returns the number of the first segment that ends above an offset.
func (t *RemoteTable) reaching(offset protocol.Offset) int {
	return sort.Search(len(t.segments), func(i int) bool { return t.segments[i].End > offset })
}

// Between returns the segments that have offsets from one up to another.
func (t *RemoteTable) Between(from, to protocol.Offset) []RemoteSegment {
	if t == nil || from >= to {
		return nil
	}
	return t.segments[t.reaching(from):min(t.reaching(to-1)+1, len(t.segments))]
}

// From returns the table of a log whose records below start are deleted.
func (t *RemoteTable) From(start protocol.Offset) *RemoteTable {
	if t == nil || start <= t.Start {
		return t
	}
	next, gone := *t, t.reaching(start)
	next.Start, next.End, next.epochs = start, max(t.End, start), t.epochs.From(start)
	next.segments, next.bytes = t.segments[gone:], t.bytes-bytesOf(t.segments[:gone])
	return &next
}

// upTo returns the table as it was before segments were added that end above an offset.
func (t *RemoteTable) upTo(end protocol.Offset) *RemoteTable {
	if t == nil || t.End <= end {
		return t
	}
	next, kept := *t, t.reaching(end)
	next.Number -= min(t.Number, uint64(len(t.segments)-kept))
	if next.Number == 0 {
		return nil
	}
	next.segments, next.bytes, next.End = t.segments[:kept], bytesOf(t.segments[:kept]), t.Start
	if kept > 0 {
		next.End = t.segments[kept-1].End
	}
	return &next
}

// newer returns what a replica knows that has seen two tables of its log.
func (t *RemoteTable) newer(other *RemoteTable) *RemoteTable {
	switch {
	case other == nil:
		return t
	case t == nil:
		return other
	case other.Number > t.Number:
		return other.From(t.Start)
	}
	return t.From(other.Start)
}

func bytesOf(segments []RemoteSegment) (bytes int64) {
	for i := range segments {
		bytes += segments[i].Bytes
	}
	return bytes
}

// encode appends the table as the file <number>.remote and the header of a snapshot transfer have it:
//
//	number, version, start, end   varint each
//	restored                      uint8
//	adopted end, first group      varint each
//	epochs                        as in a State
//	number of segments            varint
//	  base                        zigzag varint   less the end of the one before
//	  end - base, owner, group    varint each
//	  unique                      uint32
//	  bytes                       varint
//	  max timestamp, uploaded     zigzag varint   each less that of the one before
func (t *RemoteTable) encode(data []byte) []byte {
	data = format.AppendUvarints(data, t.Number, t.version, uint64(t.Start), uint64(t.End))
	data = binary.AppendUvarint(append(data, format.Flag(t.restored)), uint64(t.adoptedEnd))
	data = binary.AppendUvarint(data, uint64(t.firstGroup))
	return encodeSegments(t.epochs.Encode(data), t.segments)
}

// decodeTable reads what RemoteTable.encode writes.
func decodeTable(d *format.Decoder) *RemoteTable {
	t := &RemoteTable{Number: d.Uvarint(), version: d.Uvarint(), Start: d.Offset(), End: d.Offset()}
	t.restored, t.adoptedEnd, t.firstGroup = d.UvarintUpTo(1) == 1, d.Offset(), uint32(d.Uvarint())
	t.epochs, t.segments = d.Epochs(), decodeSegments(d)
	t.bytes = bytesOf(t.segments)
	inside := !slices.ContainsFunc(t.segments, func(s RemoteSegment) bool {
		return s.End <= t.Start || s.End > t.End
	})
	d.FailIf(t.Number == 0 || t.Start > t.End || !inside || !t.epochs.Valid())
	return t
}

func encodeSegments(data []byte, segments []RemoteSegment) []byte {
	data = binary.AppendUvarint(data, uint64(len(segments)))
	before := RemoteSegment{}
	for _, s := range segments {
		data = binary.AppendVarint(data, int64(s.Base-before.End))
		data = format.AppendUvarints(data, int64(s.End-s.Base), int64(s.Owner), int64(s.Group))
		data = binary.BigEndian.AppendUint32(data, s.Unique)
		data = binary.AppendUvarint(data, uint64(s.Bytes))
		data = binary.AppendVarint(data, s.MaxTimestamp-before.MaxTimestamp)
		data = binary.AppendVarint(data, s.Uploaded-before.Uploaded)
		before = s
	}
	return data
}

// minEncodedSegment is what an encoded segment takes at least. It limits how many a short input can claim.
const minEncodedSegment = 11

// decodeSegments reads what encodeSegments writes.
func decodeSegments(d *format.Decoder) []RemoteSegment {
	n := d.Count(minEncodedSegment)
	segments := make([]RemoteSegment, 0, n)
	for before := (RemoteSegment{}); n > 0 && !d.Failed(); n-- {
		var s RemoteSegment
		s.Base = before.End + protocol.Offset(d.Varint())
		s.End = s.Base + d.Offset()
		s.Owner, s.Group = uint32(d.Uvarint()), uint32(d.Uvarint())
		s.Unique, s.Bytes = d.Uint32(), int64(d.Int32())
		s.MaxTimestamp, s.Uploaded = before.MaxTimestamp+d.Varint(), before.Uploaded+d.Varint()
		d.FailIf(s.Base < 0 || s.End <= s.Base || s.End <= before.End)
		segments, before = append(segments, s), s
	}
	return segments
}
