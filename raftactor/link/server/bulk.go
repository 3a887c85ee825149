package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime/debug"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// progressEvery is how often a bulk connection tells its sender that bytes arrive.
const progressEvery = 2 * link.BeatEvery

// bulkCredentials take bulk connections away from gRPC, after they have been authenticated like all others.
type bulkCredentials struct {
	credentials.TransportCredentials
	handler *handler
}

// ServerHandshake implements credentials.TransportCredentials. gRPC has set a deadline for it.
func (c bulkCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	socket, who, err := c.TransportCredentials.ServerHandshake(raw)
	if err != nil {
		return nil, nil, err
	}
	preface := make([]byte, len(wire.BulkPreface))
	if _, err := io.ReadFull(socket, preface); err != nil {
		return nil, nil, err
	}
	if string(preface) != wire.BulkPreface {
		return secret.Rewind(socket, preface), who, nil
	}
	conn := wire.NewConn(socket)
	ctx := peer.NewContext(context.Background(), &peer.Peer{AuthInfo: who})
	s, forCalls, err := c.handler.joinBulk(ctx, conn)
	if err != nil {
		_ = decline(conn, err) // The connection is closed in any case.
		return nil, nil, err
	}
	c.handler.others.Go(func() { s.serveBulk(raw, conn, forCalls) })
	return nil, nil, credentials.ErrConnDispatched
}

// Clone implements credentials.TransportCredentials.
func (c bulkCredentials) Clone() credentials.TransportCredentials {
	return bulkCredentials{c.TransportCredentials.Clone(), c.handler}
}

// joinBulk reads the request of a bulk connection, and returns its session. Session numbers are no secret, so
// the request has to come from the process and with the certificate of the session, and to name this process.
func (h *handler) joinBulk(ctx context.Context, conn *wire.Conn) (_ *session, forCalls bool, err error) {
	var frame wire.Frame
	if err := conn.RecvMsg(&frame); err != nil {
		return nil, false, err
	}
	items, err := wire.Unseal(keyOf(ctx), wire.Dialler, frame.Items)
	if err != nil {
		return nil, false, err
	}
	if len(items) != 1 || items[0].Kind != wire.Request {
		return nil, false, errNoHello
	}
	request, instance := &items[0], binary.BigEndian.AppendUint64(nil, h.config.Self.Hello().Instance)
	s := h.find(request.Number)
	if s == nil || s.node != request.Hello.Node || s.instance != request.Hello.Instance ||
		!s.certificate.Equal(certificateOf(ctx)) || !bytes.Equal(request.Body, instance) {
		return nil, false, errReplaced
	}
	if s.bulkConns.Add(1) > wire.MaxBulkConnections+1 {
		return nil, false, errors.New("too many bulk connections")
	}
	return s, request.Group == wire.ForCalls, nil
}

// serveBulk reads a bulk connection. The connection and the session end together.
func (s *session) serveBulk(raw net.Conn, conn *wire.Conn, forCalls bool) {
	defer s.cancel(errBulk)
	defer func() {
		if reason := recover(); reason != nil {
			s.handler.log.Error().Any("reason", reason).Bytes("stack", debug.Stack()).
				Msg("reader of a link panicked")
		}
	}()
	context.AfterFunc(s.ctx, func() { _ = raw.Close() }) // Nothing can be done about an error.
	if forCalls {
		outbox := s.openAside()
		s.handler.others.Go(func() { s.answerAside(s.ctx, outbox, conn) })
	}
	answer := func(kind wire.Kind, number uint64) {
		// The next read fails too if this does.
		_ = conn.SendMsg(&wire.Frame{Items: []wire.Item{{Kind: kind, Number: number}}})
	}
	answer(wire.Join, s.number)
	reported := time.Now()
	conn.OnRead = func() {
		if time.Since(reported) >= progressEvery {
			reported = time.Now()
			answer(wire.Pong, 0)
		}
	}
	var frame wire.Frame
	for {
		err := conn.RecvMsg(&frame)
		switch {
		case err != nil:
		case s.over.Load():
			err = errReplaced
		case len(frame.Items) == 1 && frame.Items[0].Kind == wire.Ping:
			answer(wire.Pong, frame.Items[0].Number)
		default:
			err = s.handle(frame.Items)
		}
		if err != nil {
			s.cancel(fmt.Errorf("%w: %w", errBulk, err))
			return
		}
		clear(frame.Items)
	}
}
