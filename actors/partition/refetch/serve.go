package refetch

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

const (
	version = 1
	// chunkBytes bounds an answer, unless its first batch is larger.
	chunkBytes = 1 << 20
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
	if err != nil || n != len(body) || r.Version != version {
		err = errors.New("the request for batches is damaged, or of a newer version")
	}
	return r, err
}

// serve reads the batches that another node asks for.
func serve(table *partition.Table, r request) ([]byte, error) {
	replica := table.LookupID(r.Topic, r.Partition)
	if replica == nil || replica.View() == nil {
		return nil, errors.New("the partition is not open on this node")
	}
	region, err := replica.View().Read(r.Offset, int(min(r.Bytes, chunkBytes)), true)
	if err != nil || region.Length == 0 {
		return nil, err
	}
	defer region.Release()
	if region.Length > wire.MaxBody {
		return nil, errors.New("the batch is too large for the link")
	}
	data := make([]byte, region.Length)
	if _, err := region.ReadAt(data, 0); err != nil {
		return nil, err
	}
	return data, nil
}
