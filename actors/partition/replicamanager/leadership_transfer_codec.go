package replicamanager

import (
	"errors"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// transferRequest asks another node to transfer the leadership of a group to a replica. Its layout is drawn
// in the package comment.
type transferRequest struct {
	group wal.GroupID
	to    uint64
}

const (
	callVersion  = 1
	callTransfer = 1
)

var errCall = errors.New("cannot decode a call about leaders: sent by a newer version")

var transferMethod = link.Method[transferRequest, link.None]{
	Service: link.ServiceLeaders,
	Request: link.NewCodec(transferRequest.encode, decodeTransferRequest), Response: link.Empty,
}

func (h transferRequest) encode() []byte {
	return appendUvarints([]byte{callVersion, callTransfer}, uint64(h.group), h.to)
}

func decodeTransferRequest(data []byte) (transferRequest, error) {
	if len(data) < 2 || data[0] != callVersion || data[1] != callTransfer {
		return transferRequest{}, errCall
	}
	d := newDecoder(data[2:])
	h := transferRequest{group: wal.GroupID(d.Uvarint()), to: d.Uvarint()}
	if !d.Done() {
		return transferRequest{}, errCall
	}
	return h, nil
}
