package link

import (
	"errors"
	"io"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// write sends the items of an outbox until the session ends, and ends the session if sending fails. A gRPC
// send reports only io.EOF, so the reader of the stream ends the session then, with the cause.
func (d *dialer) write(s *session, outbox *wire.Outbox, beat wire.Beat, stream wire.Sender) {
	defer s.recover("writer")
	err := outbox.Send(s.ctx, stream, beat, func(bytes int) { d.peer.bytesSent.Add(uint64(bytes)) })
	if !errors.Is(err, io.EOF) {
		s.cancel(plain(err))
	}
}
