package link

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/debug"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// write sends the items of an outbox until the session ends, and ends the session if sending fails. A gRPC
// send reports only io.EOF; on a stream without a reader, receive fetches the cause.
func (d *dialer) write(
	ctx context.Context, s *session, outbox *wire.Outbox, beat wire.Beat, stream grpc.ClientStream,
	receive func(any) error,
) {
	defer func() {
		if reason := recover(); reason != nil {
			s.cancel(fmt.Errorf("writer failed: %v\n%s", reason, debug.Stack()))
		}
	}()
	err := outbox.Send(ctx, stream, beat, func(bytes int) { d.peer.bytesSent.Add(uint64(bytes)) })
	switch {
	case !errors.Is(err, io.EOF):
		s.cancel(plain(err))
	case receive != nil:
		s.cancel(plain(receive(new(wire.Frame))))
	}
}
