package server

import (
	"errors"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Tunnel implements wire.Server. It authenticates the peer, and copies bytes between the stream and the
// socket of Config.Tunnel. The peer ends the stream when it has received everything, so a socket that waits
// for the other side to close knows that its last bytes have arrived.
func (h *handler) Tunnel(stream grpc.ServerStream) error {
	request, err := h.receiveRequest(stream)
	if request == nil {
		return err
	}
	h.mu.Lock()
	s := h.sessions[request.Hello.Node]
	h.mu.Unlock()
	switch {
	case s == nil || s.instance != request.Hello.Instance:
		return decline(stream, link.ErrDown)
	case h.config.Tunnel == nil:
		return decline(stream, errors.New("this node accepts no tunnels"))
	}
	socket, err := h.config.Tunnel(stream.Context(), request.Body)
	if err != nil {
		return decline(stream, err)
	}
	defer func() { _ = socket.Close() }() // Nothing can be done about an error.
	if err := wire.SendChunk(stream, nil); err != nil {
		return err
	}
	h.others.Go(func() { _ = wire.SendBytes(stream, socket) }) // gRPC ends a stream whose send has failed.
	h.others.Go(func() {
		_ = wire.ReceiveBytes(socket, stream) // Whatever the reason, no further byte follows.
		_ = socket.CloseWrite()               // It fails only on a socket that is closed.
	})
	select {
	case <-stream.Context().Done():
		return nil
	case <-s.ctx.Done():
		return link.ErrDown
	}
}
