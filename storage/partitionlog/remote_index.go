package partitionlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// A remote segment is read in parts, each a run of whole batches. Its index says where they are:
//
//	version             uint8    1
//	the segment         as a table has its segments, with a count of 1
//	number of parts     varint
//	  offsets, bytes    varint each
//	  max timestamp     zigzag varint
//	  CRC-32C           uint32   of all its bytes: that of a batch covers neither its offset nor its length
//	aborted             entries as in a .txnindex, of the transactions that have records in the segment
//	CRC-32C             uint32   of everything before
//
// Kafka's own index files would not do. They have an entry for every 4 KiB where one for each request to the
// bucket is enough, and no checksums; and a transaction is listed where its marker is, which may be any later
// segment.
const (
	remoteIndexVersion = 1
	// partBytes is the size of a part, unless one batch is larger. It is large enough that the time to the
	// first byte does not dominate a request.
	partBytes = 4 << 20
	// MaxRemoteIndexBytes bounds an index that is read. An upload has at most one entry for each 70 bytes.
	MaxRemoteIndexBytes = maxUploadBytes
)

// remoteIndex is the index of a remote segment. It is immutable.
type remoteIndex struct {
	segment RemoteSegment
	parts   []partEntry
	aborted format.AbortedIndex
}

// partEntry describes a part.
type partEntry struct {
	base, end       protocol.Offset
	position, bytes int64
	maxTimestamp    int64
	crc             uint32
}

// reaching returns the number of the first part that ends above an offset.
func (x *remoteIndex) reaching(offset protocol.Offset) int {
	return sort.Search(len(x.parts), func(i int) bool { return x.parts[i].end > offset })
}

func (x *remoteIndex) encode() []byte {
	data := encodeSegments([]byte{remoteIndexVersion}, []RemoteSegment{x.segment})
	data = binary.AppendUvarint(data, uint64(len(x.parts)))
	for _, p := range x.parts {
		data = binary.AppendUvarint(data, uint64(p.end-p.base))
		data = binary.AppendUvarint(data, uint64(p.bytes))
		data = binary.AppendVarint(data, p.maxTimestamp)
		data = binary.BigEndian.AppendUint32(data, p.crc)
	}
	return format.WithChecksum(append(data, x.aborted...))
}

// ErrChanged says that bytes from a bucket are not those that were uploaded. They are not used.
var ErrChanged = errors.New("it is not what was uploaded: its checksum is wrong")

// decodeRemoteIndex reads the index of a segment. Error: ErrChanged.
func decodeRemoteIndex(data []byte, of RemoteID) (*remoteIndex, error) {
	d := format.Checked(data, remoteIndexVersion)
	segments := decodeSegments(&d)
	if d.Failed() || len(segments) != 1 || segments[0].RemoteID != of {
		return nil, ErrChanged
	}
	x := &remoteIndex{segment: segments[0]}
	last := partEntry{end: of.Base}
	for n := d.Uvarint(); n > 0 && !d.Failed(); n-- {
		p := partEntry{base: last.end, end: last.end + protocol.Offset(d.Int32())}
		p.position, p.bytes = last.position+last.bytes, int64(d.Int32())
		p.maxTimestamp, p.crc = d.Varint(), d.Uint32()
		d.FailIf(p.end <= p.base || p.bytes == 0)
		x.parts, last = append(x.parts, p), p
	}
	x.aborted = d.Rest()
	whole := last.end == of.End && last.position+last.bytes == x.segment.Bytes
	if d.Failed() || !whole || len(x.aborted)%format.AbortedEntrySize != 0 {
		return nil, ErrChanged
	}
	return x, nil
}

// DescribeRemote returns what the index of a remote segment says of it. Error: ErrChanged.
func DescribeRemote(index []byte, of RemoteID) (RemoteSegment, error) {
	x, err := decodeRemoteIndex(index, of)
	if err != nil {
		return RemoteSegment{}, err
	}
	return x.segment, nil
}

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
