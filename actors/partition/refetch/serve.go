package refetch

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	version = 1
	// versionCompaction also asks how far the log is compacted.
	versionCompaction = 2
	// versionRecords and versionDigest are the questions of given_up.go and compare.go.
	versionRecords, versionDigest = 3, 4
	// chunkBytes bounds an answer, unless its first batch is larger.
	chunkBytes = 1 << 20
)

var (
	errRequest  = errors.New("the request for batches is damaged, or of a newer version")
	errTooLarge = errors.New("the batch is too large for the link")
	errNotOpen  = errors.New("the partition is not open on this node")
)

// readMethod asks another replica for a copy of batches.
var readMethod = link.Method[request, []byte]{
	Service: link.ServiceRefetch, Timeout: callTimeout,
	Request: link.NewCodec(request.encode, decodeRequest), Response: link.Bytes,
}

// request is the body of a call.
type request struct {
	Version   uint8
	Topic     [16]byte
	Partition int32
	Offset    protocol.Offset
	Bytes     int32
}

func (r request) encode() []byte {
	body, _ := binary.Append(nil, binary.BigEndian, r) // all fields have a fixed size
	return body
}

func decodeRequest(body []byte) (r request, err error) {
	n, err := binary.Decode(body, binary.BigEndian, &r)
	if err != nil || n != len(body) || r.Version < version || r.Version > versionCompaction {
		err = errRequest
	}
	return r, err
}

// decodeAnswer returns no batches for an answer that is too short.
func (r request) decodeAnswer(body []byte) partitionlog.Copy {
	if r.Version < versionCompaction {
		return partitionlog.Copy{Batches: body}
	}
	var offsets [3]protocol.Offset
	n, err := binary.Decode(body, binary.BigEndian, &offsets)
	if err != nil {
		return partitionlog.Copy{}
	}
	state := partitionlog.CompactionState{Compacted: offsets[0], Mapped: offsets[1], Purged: offsets[2]}
	return partitionlog.Copy{Batches: body[n:], Compaction: &state}
}

func (r request) encodeAnswer(c partitionlog.Copy) []byte {
	if r.Version < versionCompaction {
		return c.Batches
	}
	offsets := [3]protocol.Offset{c.Compaction.Compacted, c.Compaction.Mapped, c.Compaction.Purged}
	body, _ := binary.Append(nil, binary.BigEndian, offsets) // They have a fixed size.
	return append(body, c.Batches...)
}

// serve reads the batches that another node asks for.
func (a *actor) serve(r request) ([]byte, error) {
	replica := a.options.Table.LookupID(r.Topic, r.Partition)
	if replica == nil || replica.View() == nil {
		return nil, errNotOpen
	}
	s := replica.Shard()
	if err := s.Failure(); err != nil {
		return nil, err
	}
	copied, err := s.Shared.ReadCopy(replica.Group, r.Offset, int(min(r.Bytes, chunkBytes)))
	if err != nil {
		return nil, err
	}
	body := r.encodeAnswer(copied)
	if len(body) > wire.MaxBody {
		return nil, errTooLarge
	}
	return body, nil
}
