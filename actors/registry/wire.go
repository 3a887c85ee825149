package registry

import (
	"encoding/binary"
	"fmt"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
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

// frame is a request or a response.
type frame[H requestHeader | responseHeader] struct {
	header  H
	payload []byte
}

// logMethod is the call to the log server of a node.
var logMethod = link.Method[frame[requestHeader], frame[responseHeader]]{
	Service: link.ServiceRegistry, Timeout: callTimeout,
	Request:  link.NewCodec(encode[requestHeader], decode[requestHeader]),
	Response: link.NewCodec(encode[responseHeader], decode[responseHeader]),
}

func encode[H requestHeader | responseHeader](f frame[H]) []byte {
	body := append(newBuffer(1 + binary.Size(f.header) + len(f.payload))[:0], wireVersion)
	body, _ = binary.Append(body, binary.BigEndian, f.header) // A fixed size cannot fail.
	return append(body, f.payload...)
}

func decode[H requestHeader | responseHeader](body []byte) (f frame[H], err error) {
	if len(body) == 0 || body[0] != wireVersion {
		return f, fmt.Errorf("a message of the schema registry does not have version %d", wireVersion)
	}
	size, err := binary.Decode(body[1:], binary.BigEndian, &f.header)
	return frame[H]{f.header, body[1+size:]}, err
}

func responseOf(m link.Returned) response {
	f, err := logMethod.Result(m)
	if f.header.Refused {
		f.payload, err = nil, fmt.Errorf("%s", f.payload)
	}
	return response{responseHeader: f.header, batches: f.payload, err: err}
}
