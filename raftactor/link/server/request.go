package server

import (
	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// receiveRequest returns the Request that begins a snapshot transfer or a tunnel, if the peer is
// authenticated and may connect. Otherwise it returns nil, and the result for the stream's handler.
func (h *handler) receiveRequest(stream grpc.ServerStream) (*wire.Item, error) {
	request, err := h.awaitRequest(stream)
	if err != nil {
		return nil, err
	}
	items, err := wire.Unseal(keyOf(stream.Context()), wire.Dialler, request.Items)
	if err != nil {
		return nil, err
	}
	if len(items) != 1 || items[0].Kind != wire.Request {
		return nil, errNoHello
	}
	item := &items[0]
	if err = h.authenticate(stream.Context(), item.Hello); err == nil {
		err = h.check(item.Hello)
	}
	if err != nil {
		h.refuse(item.Hello.Node, err)
		return nil, decline(stream, err)
	}
	return item, nil
}

// decline ends a snapshot transfer or refuses a tunnel or a bulk connection, by sending err to the peer.
func decline(stream wire.Sender, err error) error {
	return stream.SendMsg(&wire.Frame{Items: []wire.Item{{Kind: wire.Refuse, Text: err.Error()}}})
}
