package registry

import (
	"encoding/binary"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// wireVersion is the first byte of every request and response. The package comment draws the format.
const wireVersion = 1

// operation says what a request asks of a replica. The numbers go over the wire.
type operation uint8

const (
	opRead    operation = 1 // Return committed batches from the position on. Any replica answers.
	opConfirm operation = 2 // Return the end of the log, once a quorum has confirmed the leader.
	opAppend  operation = 3 // Append the batch if the log ends at the position.
	opYield   operation = 4 // End the priority of the calling node.
)

type requestHeader struct {
	Operation operation
	Position
}

type responseHeader struct {
	Start, End protocol.Offset // the log start offset and the last stable offset
	Next       protocol.Offset // where the next read begins
	Compacted  bool            // Compaction has removed records from the range that was read.
	Emptied    bool            // The leader's log is empty, although the cluster has had schemas.
	Refused    bool            // A retry would not help. The payload is the reason.
}

// response is the outcome of a call. If err is set and Refused is not, a retry may succeed.
type response struct {
	responseHeader
	batches []byte
	err     error
}

func encode[H requestHeader | responseHeader](header H, payload []byte) []byte {
	body := append(newBuffer(1 + binary.Size(header) + len(payload))[:0], wireVersion)
	body, _ = binary.Append(body, binary.BigEndian, header) // A fixed size cannot fail.
	return append(body, payload...)
}

func decode[H requestHeader | responseHeader](body []byte) (header H, payload []byte, err error) {
	if len(body) == 0 || body[0] != wireVersion {
		return header, nil, fmt.Errorf("a message of the schema registry does not have version %d", wireVersion)
	}
	size, err := binary.Decode(body[1:], binary.BigEndian, &header)
	return header, body[1+size:], err
}

func decodeResponse(body []byte, err error) (r response) {
	if err != nil {
		return response{err: err}
	}
	if r.responseHeader, r.batches, r.err = decode[responseHeader](body); r.Refused {
		r.batches, r.err = nil, fmt.Errorf("%s", r.batches)
	}
	return r
}
