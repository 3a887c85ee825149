package server

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// The burst of the snapshot rate limiter is a tenth of a second's worth, and at least one chunk.
const (
	burstsPerSecond = 10
	minBurst        = 1 << 20
)

// CatchUp implements wire.Server. It is the sending side of a snapshot transfer: it authenticates the peer,
// takes one of the limited transfer slots, and streams the chunks within the rate limit.
func (h *handler) CatchUp(stream grpc.ServerStream) error {
	item, err := h.receiveRequest(stream)
	if item == nil {
		return err
	}
	if h.config.CatchUp == nil {
		return decline(stream, errors.New("this node has nothing to copy from"))
	}
	slots := h.catchUps
	if h.config.Throttled != nil && h.config.Throttled(item.Group) ||
		h.config.Moves != nil && h.config.Moves(item.Group, item.Hello.Node) {
		slots = h.throttled
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	default:
		return status.Error(codes.ResourceExhausted, "too many replicas are catching up already")
	}
	source, err := h.config.CatchUp(stream.Context(), item.Hello.Node, item.Group, item.Body)
	if err != nil {
		return decline(stream, err)
	}
	defer source.Close()
	return h.send(stream, source)
}

func (h *handler) send(stream grpc.ServerStream, source applier.SnapshotSource) error {
	for {
		chunk, err := source.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return decline(stream, err)
		}
		if err := h.throttle(stream.Context(), len(chunk)); err != nil {
			return err
		}
		if err := wire.SendChunk(stream, chunk); err != nil {
			return err
		}
	}
}

// throttle waits until so many bytes may be sent.
func (h *handler) throttle(ctx context.Context, bytes int) error {
	for bytes > 0 {
		n := min(bytes, h.limiter.Burst())
		if err := h.limiter.WaitN(ctx, n); err != nil {
			return err
		}
		bytes -= n
	}
	return nil
}
