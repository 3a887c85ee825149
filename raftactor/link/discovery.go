package link

import (
	"context"
	"errors"
	"io"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// AnyNode is the End.Node of a discovery request, whose sender knows only an address.
const AnyNode int32 = -1

// Discover sends a discovery request to whichever node listens at address, and waits for the response. The
// connection is authenticated like a link and closed afterwards. It never replaces a link, so a sender with
// the id of another node does that node no harm. The body must not be empty.
func (p *Peers) Discover(ctx context.Context, address string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, p.HandshakeTimeout())
	defer cancel()
	conn, err := p.connect(address, wire.Window)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // It fails only if the connection is closed already.
	stream, err := conn.NewStream(ctx, &wire.ControlStream, wire.ControlMethod)
	if err != nil {
		return nil, conn.explain(err)
	}
	err = stream.SendMsg(&wire.Frame{Items: conn.seal(wire.Unfold(p.discoveryGreet(body))...)})
	if err != nil && !errors.Is(err, io.EOF) { // After EOF, RecvMsg returns the cause.
		return nil, plain(err)
	}
	var response wire.Frame
	if err := stream.RecvMsg(&response); err != nil {
		return nil, conn.explain(err)
	}
	items, err := conn.unseal(response.Items)
	if err != nil {
		return nil, err
	}
	return discovered(items)
}

// DiscoverOver is the non-blocking form of Discover, over a Transport. It calls done once.
func (p *Peers) DiscoverOver(address string, body []byte, done func([]byte, error)) {
	request := &discovery{greet: p.discoveryGreet(body)}
	to := kit.AddressFor("discovery", func(message any) {
		if err := message.(ended).err; request.response == nil {
			done(nil, err)
		} else {
			done(discovered(request.response))
		}
	})
	end := &End{dialer: &dialer{node: AnyNode, to: to}, transport: p.options.Transport, discovery: request}
	end.transport.Dial(address, end)
}

// discovery is a discovery request over a Transport.
type discovery struct {
	greet    wire.Item
	response []wire.Item
}

func (p *Peers) discoveryGreet(body []byte) wire.Item {
	return wire.Item{Kind: wire.Greet, Hello: new(p.self.Hello()), Body: body}
}

func discovered(response []wire.Item) ([]byte, error) {
	switch {
	case len(response) == 1 && response[0].Kind == wire.Chunk:
		return response[0].Body, nil
	case len(response) == 1 && response[0].Kind == wire.Refuse:
		return nil, RemoteError{Text: response[0].Text}
	}
	return nil, errors.New("unexpected response to a discovery request")
}
