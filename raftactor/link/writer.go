package link

import (
	"errors"
	"io"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// write sends the items of an outbox until the session ends, and ends the session if sending fails. A gRPC
// send reports only io.EOF; on a stream without a reader, receive fetches the cause.
func (d *dialer) write(
	s *session, outbox *wire.Outbox, beat wire.Beat, stream wire.Sender, receive func(any) error,
) {
	defer s.recover("writer")
	err := outbox.Send(s.ctx, stream, beat, func(bytes int) { d.peer.bytesSent.Add(uint64(bytes)) })
	switch {
	case !errors.Is(err, io.EOF):
		s.cancel(plain(err))
	case receive != nil:
		s.cancel(plain(receive(new(wire.Frame))))
	}
}
