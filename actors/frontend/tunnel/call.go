package tunnel

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Kinds of calls, see the package comment.
const (
	kafkaCall    = 1
	endNotice    = 2
	SearchCall   = 3
	tunnelHeader = 4
	HistoryCall  = 5
)

// A call has the newer version only if the person has groups.
const (
	versionWithoutGroups = 1
	callVersion          = 2
)

// Call is a message that one node sends to another on behalf of a client in its process.
type Call struct {
	Kind   byte
	number uint64 // of the connection
	Who    Client
	Body   []byte
}

func (c *Call) encode() []byte {
	b := make([]byte, 0, 32+len(c.Who.Principal)+len(c.Who.Address)+len(c.Body))
	b = binary.BigEndian.AppendUint64(append(b, versionWithoutGroups, c.Kind), c.number)
	b = appendText(appendText(b, c.Who.Principal), c.Who.Address)
	if c.Who.Groups != (acl.Groups{}) {
		b[0] = callVersion
		for name := range c.Who.Groups.All() {
			b = appendText(b, name)
		}
		b = appendText(b, "")
	}
	return append(b, c.Body...)
}

func appendText(b []byte, text string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

var errShortCall = errors.New("the call of a console is incomplete")

// ParseCall reads what encode has written. The body stays a part of the bytes.
func ParseCall(b []byte) (Call, error) {
	const head = 10
	switch {
	case len(b) < head:
		return Call{}, errShortCall
	case b[0] != callVersion && b[0] != versionWithoutGroups:
		return Call{}, fmt.Errorf("the call of a console has version %d, and this node knows %d", b[0], callVersion)
	case b[1] < kafkaCall || b[1] > HistoryCall:
		return Call{}, fmt.Errorf("the call of a console has the unknown kind %d", b[1])
	}
	c := Call{Kind: b[1], number: binary.BigEndian.Uint64(b[2:])}
	r := bytereader.New(b[head:])
	c.Who.Principal, c.Who.Address = string(r.Bytes()), string(r.Bytes())
	if b[0] == callVersion {
		c.Who.Groups = readGroups(&r)
	}
	if r.Failed() {
		return Call{}, errShortCall
	}
	if c.Who.Principal == "" && c.Kind != endNotice {
		return Call{}, errors.New("the call of a console does not say who asks") // "" would be a broker
	}
	c.Body = r.Rest()
	return c, nil
}

// readGroups reads names up to the empty text that ends them.
func readGroups(r *bytereader.Reader) acl.Groups {
	var names []string
	for name := r.Bytes(); len(name) > 0; name = r.Bytes() {
		names = append(names, string(name))
	}
	return acl.NewGroups(names...)
}

// NewMethod returns a method of link.ServiceConsole, whose request is the Body of a Call. Callers pass it to
// CallPeer, and the service accepts it once ParseCall has removed the header.
func NewMethod[Q, R any](request link.Codec[Q], response link.Codec[R]) link.Method[Q, R] {
	return link.Method[Q, R]{
		Service: link.ServiceConsole, Timeout: responseTimeout, Request: request, Response: response,
	}
}

// CallPeer sends a request as the Body of call, and waits for the response.
func CallPeer[Q, R any](
	ctx context.Context, links link.Links, node int32, call Call, method link.Method[Q, R], request Q,
) (R, error) {
	encode := method.Request.Encode
	method.Request.Encode = func(request Q) (_ []byte, err error) {
		call.Body, err = encode(request)
		return call.encode(), err
	}
	return method.Call(ctx, links, node, request)
}
