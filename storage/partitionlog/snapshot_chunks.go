package partitionlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// The wire format of a snapshot transfer. Chunks go from a SnapshotSource to Restore on another node, which
// may run another version. A chunk is:
//
//	version   uint8    1
//	kind      uint8
//	body
//	CRC-32C   uint32   of everything before: that of a batch covers neither its offset nor its epoch
//
//	kind 1, header, the first chunk
//	  topic id               16 bytes
//	  log start              varint
//	  from                   varint   base offset of the first batch that follows; the end if none does
//	  end                    varint
//	  end of the producers   varint   as in a State
//	  number of epochs       varint   the leader-epoch history from the log start on, as in a State
//	    epoch, start         varint, varint
//	kind 4, header of a log that has been purged (compaction_purge.go), in place of kind 1
//	  purged                 varint
//	  full                   uint8    1: full re-replication, see snapshot_future_log.go
//	  the rest               as in kind 1
//	kind 5, header of a log that has had segments in a bucket, in place of kind 1; its start is the local one
//	  table                  RemoteTable.encode
//	  the rest               as in kind 4, where purged may be 0
//	kind 6, header of a log whose local records wait for their eviction (remote_evict.go), in place of kind 5
//	  eviction offset        varint
//	  the rest               as in kind 5
//	kind 7, before the header, only in answer to a request of version 2
//	  compacted              varint   the sender's CompactionState.Compacted
//	kind 2, batches          whole record batches as they are in the segments, contiguous from chunk to chunk
//	kind 3, producers, after all batches
//	  last                   uint8    1 in the last chunk, else 0
//	  part of the content of a producer snapshot file (internal/producers)
//
// What Have returns:
//
//	version   uint8    1, or 2 for a Recopy
//	topic id  16 bytes
//	end       varint
//	epoch+1   varint   of the last record; 0 if there is none or it is deleted
//	compacted varint   version 2 only: the receiver needs no tombstone or marker below this offset
//	CRC-32C   uint32   of everything before
const (
	chunkVersion      = 1
	haveVersion       = 1
	haveVersionRecopy = 2

	chunkHeader    = 1
	chunkBatches   = 2
	chunkProducers = 3
	chunkPurged    = 4
	chunkRemote    = 5
	chunkEviction  = 6
	chunkCompacted = 7

	// chunkOverhead is the size of the version, the kind and the checksum.
	chunkOverhead = 2 + 4
	// maxChunkBytes bounds a chunk, unless a single batch, or a table of remote segments, is larger.
	maxChunkBytes = 1 << 20
)

// ErrBadSnapshot means that a chunk of a snapshot transfer is damaged, is out of order, or cannot be applied
// to this log. Nothing of the chunk was used. A new transfer, from the same or another replica, may succeed.
var ErrBadSnapshot = errors.New("unusable snapshot of a partition log")

func snapshotError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrBadSnapshot, fmt.Sprintf(format, args...))
}

// newChunk begins a chunk with space for a body of that many bytes.
func newChunk(kind byte, body int) []byte {
	return append(make([]byte, 0, body+chunkOverhead), chunkVersion, kind)
}

// openChunk verifies the checksum and the version of a chunk, and returns its kind and body.
func openChunk(chunk []byte) (kind byte, body []byte, err error) {
	body = format.WithoutChecksum(chunk)
	if len(body) < 2 {
		return 0, nil, snapshotError("a chunk of %d bytes fails its checksum", len(chunk))
	}
	if chunk[0] != chunkVersion {
		return 0, nil, snapshotError("a chunk of version %d, written by a newer one", chunk[0])
	}
	return body[1], body[2:], nil
}

// header is the first chunk of a snapshot transfer. It describes the sender's log.
type header struct {
	topicID      [16]byte
	start        protocol.Offset
	from         protocol.Offset
	end          protocol.Offset
	producersEnd protocol.Offset
	epochs       format.Epochs
	purged       protocol.Offset
	full         bool
	remote       *RemoteTable
	evictTo      protocol.Offset // counts only if it is above start
}

func (h *header) encode() []byte {
	kind := byte(chunkHeader)
	switch {
	case h.evictTo > h.start:
		kind = chunkEviction
	case h.remote != nil:
		kind = chunkRemote
	case h.purged > 0:
		kind = chunkPurged
	}
	data := newChunk(kind, 80+8*len(h.epochs))
	if kind == chunkEviction {
		data = binary.AppendUvarint(data, uint64(h.evictTo))
	}
	if h.remote != nil {
		data = h.remote.encode(data)
	}
	if kind != chunkHeader {
		data = append(binary.AppendUvarint(data, uint64(h.purged)), format.Flag(h.full))
	}
	data = append(data, h.topicID[:]...)
	data = format.AppendUvarints(data, h.start, h.from, h.end, h.producersEnd)
	return format.WithChecksum(h.epochs.Encode(data))
}

// isHeader reports whether chunks of a kind come first.
func isHeader(kind byte) bool {
	return kind == chunkHeader || kind == chunkPurged || kind == chunkRemote || kind == chunkEviction
}

func decodeHeader(kind byte, body []byte) (header, error) {
	var h header
	d := format.NewDecoder(body)
	if kind == chunkEviction {
		h.evictTo = d.Offset()
	}
	if kind == chunkRemote || kind == chunkEviction {
		h.remote = decodeTable(&d)
	}
	if kind != chunkHeader {
		h.purged = d.Offset()
		h.full = d.UvarintUpTo(1) == 1
		d.FailIf(h.purged == 0 && (kind == chunkPurged || h.full))
	}
	if d.Failed() || d.Len() < len(h.topicID) {
		return h, snapshotError("a header of %d bytes", len(body))
	}
	copy(h.topicID[:], d.Take(len(h.topicID)))
	h.start, h.from, h.end, h.producersEnd = d.Offset(), d.Offset(), d.Offset(), d.Offset()
	h.epochs = d.Epochs()
	if !d.Done() || !h.valid() {
		return h, snapshotError("the parts of the header do not fit together")
	}
	return h, nil
}

func (h *header) valid() bool {
	if h.start > h.end || h.from > h.end || h.producersEnd > h.end || !h.epochs.Valid() {
		return false
	}
	if h.remote != nil && (h.remote.End > h.end || h.remote.Start > h.start || h.evictTo > h.end) {
		return false
	}
	return h.start == h.end || h.epochs.At(h.start) != protocol.NoLeaderEpoch
}

// epochAt returns the epoch that the history has for a batch; the log start may cut the first one.
func (h *header) epochAt(base protocol.Offset) protocol.LeaderEpoch {
	return h.epochs.At(max(base, h.start))
}

// have describes the log of the replica that requests a snapshot transfer.
type have struct {
	topicID [16]byte
	end     protocol.Offset
	epoch   protocol.LeaderEpoch // of the last record, NoLeaderEpoch if that is not known

	recopy    bool // the request has version 2
	compacted protocol.Offset
}

func (h *have) encode() []byte {
	data := append([]byte{haveVersion}, h.topicID[:]...)
	data = binary.AppendUvarint(data, uint64(h.end))
	data = binary.AppendUvarint(data, uint64(h.epoch+1))
	if h.recopy {
		data[0] = haveVersionRecopy
		data = binary.AppendUvarint(data, uint64(h.compacted))
	}
	return format.WithChecksum(data)
}

func decodeHave(data []byte) (have, error) {
	h := have{epoch: protocol.NoLeaderEpoch}
	d := format.Checked(data, haveVersionRecopy)
	if d.Failed() || d.Len() < len(h.topicID) {
		return h, errors.New("unknown format of the description of the replica's log")
	}
	copy(h.topicID[:], d.Take(len(h.topicID)))
	h.end = d.Offset()
	epoch := d.Offset() - 1
	if h.recopy = data[0] == haveVersionRecopy; h.recopy {
		h.compacted = d.Offset()
	}
	if !d.Done() || epoch > 1<<31-1 {
		return h, errors.New("inconsistent description of the replica's log")
	}
	h.epoch = protocol.LeaderEpoch(epoch)
	return h, nil
}
