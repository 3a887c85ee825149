package server

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Limits of a session.
const (
	answerQueue = 64 << 20 // bytes of answers that may wait
	maxOpen     = 2048     // calls without an answer; a link has fewer, but may give up on some early
	maxAnswer   = 64 << 20 // bytes of one answer
)

// session is the receiving side of one connection of a peer.
type session struct {
	handler  *handler
	number   uint64
	node     int32
	instance uint64 // of the peer's process

	certificate *x509.Certificate          // of the control stream; nil without TLS
	unconfirmed atomic.Pointer[link.Hello] // see reportHello

	greet     wire.Item // that has opened the session
	directory string    // of the peer
	attempt   uint64    // number of the connection attempt within that process
	cancel    context.CancelCauseFunc
	ctx       context.Context // ended by cancel; nil over a Transport
	bulkConns atomic.Int32    // that have asked to join
	over      atomic.Bool
	hello     chan wire.Item              // delivers the peer's hello, once
	admitted  chan struct{}               // closed when the hello was accepted
	outbox    *wire.Outbox                // answers
	aside     atomic.Pointer[wire.Outbox] // for large responses; nil: they use outbox too
	stream    shared
	replyTo   kit.Address

	mu   sync.Mutex
	open map[uint64]struct{} // calls without an answer
}

// shared is a stream to which two goroutines send.
type shared struct {
	mu     sync.Mutex
	stream grpc.ServerStream
}

// SendMsg implements wire.Sender.
func (s *shared) SendMsg(m any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.stream.SendMsg(m)
}

// trySend sends m unless another goroutine is sending.
func (s *shared) trySend(m any) (sent bool, err error) {
	if s.stream == nil || !s.mu.TryLock() {
		return false, nil
	}
	defer s.mu.Unlock()
	return true, s.stream.SendMsg(m)
}

func newSession(h *handler, stream grpc.ServerStream, cancel context.CancelCauseFunc) *session {
	return &session{
		handler: h, cancel: cancel, hello: make(chan wire.Item, 1), admitted: make(chan struct{}),
		outbox: wire.NewOutbox(answerQueue), stream: shared{stream: stream}, open: make(map[uint64]struct{}),
	}
}

func (s *session) end(err error) {
	s.over.Store(true)
	s.cancel(err)
}

// await returns the hello of the peer, or fails if it does not come in time.
func (s *session) await(ctx context.Context) (wire.Item, error) {
	late := time.NewTimer(s.handler.config.Peers.StepTimeout())
	defer late.Stop()
	select {
	case hello := <-s.hello:
		return hello, nil
	case <-late.C:
		return wire.Item{}, errNoHello
	case <-ctx.Done():
		return wire.Item{}, context.Cause(ctx)
	}
}

// read reads the control stream until it ends, and ends the session then.
func (s *session) read(ctx context.Context, stream grpc.ServerStream) {
	defer func() {
		if reason := recover(); reason != nil {
			s.handler.log.Error().Any("reason", reason).Bytes("stack", debug.Stack()).
				Msg("reader of a link panicked")
			s.cancel(errors.New("reader failed"))
		}
	}()
	s.cancel(s.receive(ctx, stream))
}

func (s *session) receive(ctx context.Context, stream grpc.ServerStream) error {
	var frame wire.Frame
	if err := stream.RecvMsg(&frame); err != nil {
		return err
	}
	items, err := wire.Unseal(keyOf(ctx), wire.Dialler, frame.Items)
	if err != nil {
		return err
	}
	greet, is := wire.Fold(items)
	if !is {
		return errNoHello
	}
	s.hello <- greet
	select {
	case <-s.admitted:
	case <-ctx.Done():
		return ctx.Err()
	}
	for {
		if err := stream.RecvMsg(&frame); err != nil {
			return err
		}
		if s.over.Load() {
			return errReplaced
		}
		if err := s.handle(frame.Items); err != nil {
			return err
		}
		clear(frame.Items)
	}
}

// handle passes on the content of a frame. Consecutive messages of one group stay together.
func (s *session) handle(items []wire.Item) error {
	s.confirmHello()
	for i := 0; i < len(items); {
		if items[i].Kind == wire.Raft {
			i += s.deliver(items[i:])
			continue
		}
		if err := s.handleOne(&items[i]); err != nil {
			return err
		}
		i++
	}
	return nil
}

// deliver passes on the leading Raft messages that belong to one group, and returns their number.
func (s *session) deliver(items []wire.Item) int {
	n := 1
	for n < len(items) && items[n].Kind == wire.Raft && items[n].Group == items[0].Group {
		n++
	}
	messages := make([]*raftpb.Message, n)
	for i := range messages {
		messages[i] = items[i].Message
	}
	s.handler.config.Deliver(s.node, items[0].Group, messages)
	return n
}

func (s *session) handleOne(item *wire.Item) error {
	switch item.Kind {
	case wire.Ping:
		if err := s.handler.checkRelease(&s.greet); err != nil { // The dialler may have probed the peer meanwhile.
			return err
		}
		if peers := s.handler.config.Peers; peers != nil && peers.DeferPong(s.node, item.Number) {
			return nil
		}
		return s.pong(item.Number)
	case wire.Pong:
		if peers := s.handler.config.Peers; peers != nil {
			peers.RecordPong(s.node, item.Number)
		}
	case wire.Mark:
		if positions := s.handler.positions(); positions != nil {
			positions.Note(s.node, s.directory, item.Mark)
		}
	case wire.Call:
		s.call(item)
	case wire.Notice:
		service := link.Service(item.Service)
		s.handler.config.Services[service].Tell(link.Noticed{From: s.node, Service: service, Body: item.Body})
	default:
		return fmt.Errorf("unexpected item of kind %d", item.Kind)
	}
	return nil
}

// pong answers a ping. The reader sends the pong itself if the stream is free, because waking the writer for
// each ping would be much of the cost of an idle link.
func (s *session) pong(number uint64) error {
	item := wire.Item{Kind: wire.Pong, Number: number}
	sent, err := s.stream.trySend(&wire.Frame{Items: []wire.Item{item}})
	if !sent {
		s.outbox.Add(item)
	}
	return err
}

// call forwards an RPC to its service and records that a response is due.
func (s *session) call(item *wire.Item) {
	service := link.Service(item.Service)
	to, known := s.handler.config.Services[service]
	s.mu.Lock()
	_, twice := s.open[item.Number]
	tooMany := len(s.open) >= maxOpen
	if known && !tooMany {
		s.open[item.Number] = struct{}{}
	}
	s.mu.Unlock()
	switch {
	case !known:
		s.fail(item.Number, fmt.Sprintf("%s %d", link.UnknownService, item.Service))
	case tooMany:
		s.fail(item.Number, link.ErrBusy.Error())
	case !twice:
		to.Call(s.replyTo, 0, func(replyTo kit.Address) kit.Request {
			return link.Incoming{
				From: s.node, Service: service, Timeout: item.Timeout, Body: item.Body, ReplyTo: replyTo,
				Token: item.Number,
			}
		})
	}
}

// answer takes the Answer to a call, on the goroutine that answers. A second one is ignored.
func (s *session) answer(message any) {
	m, ok := message.(link.Answer)
	if !ok {
		return
	}
	s.mu.Lock()
	_, due := s.open[m.Token]
	delete(s.open, m.Token)
	s.mu.Unlock()
	switch {
	case !due:
	case m.Err != nil:
		s.fail(m.Token, m.Err.Error())
	case len(m.Body) > maxAnswer:
		s.fail(m.Token, fmt.Sprintf("answer of %d bytes is larger than %d", len(m.Body), maxAnswer))
	default:
		s.queue(len(m.Body)).Add(wire.Item{Kind: wire.Return, Number: m.Token, Body: m.Body})
	}
}

// queue returns the outbox for a response with the given body size.
func (s *session) queue(body int) *wire.Outbox {
	if aside := s.aside.Load(); aside != nil && body > wire.Large {
		return aside
	}
	return s.outbox
}

// openAside returns the outbox that large answers use from now on.
func (s *session) openAside() *wire.Outbox {
	outbox := wire.NewOutbox(answerQueue)
	s.aside.Store(outbox)
	return outbox
}

// answerAside sends large answers on a connection of their own, until ctx ends.
func (s *session) answerAside(ctx context.Context, outbox *wire.Outbox, stream wire.Sender) {
	defer func() {
		if reason := recover(); reason != nil {
			s.handler.log.Error().Any("reason", reason).Bytes("stack", debug.Stack()).
				Msg("writer of a link panicked")
			s.cancel(errors.New("writer failed"))
		}
	}()
	defer outbox.Close()
	s.cancel(outbox.Send(ctx, stream, wire.Beat{}, func(int) {}))
}

func (s *session) fail(number uint64, text string) {
	s.outbox.Add(wire.Item{Kind: wire.Return, Number: number, Failed: true, Text: text})
}

// requestTimeout is how long the stream of a snapshot transfer or a tunnel may stay open without a request.
const requestTimeout = 30 * time.Second

// awaitRequest returns the first frame of a stream. After a timeout, the end of the stream's handler ends the
// read.
func (h *handler) awaitRequest(stream grpc.ServerStream) (*wire.Frame, error) {
	frame, received := new(wire.Frame), make(chan error, 1)
	h.others.Go(func() { received <- stream.RecvMsg(frame) })
	late := time.NewTimer(requestTimeout)
	defer late.Stop()
	select {
	case err := <-received:
		return frame, err
	case <-late.C:
		return nil, errNoHello
	}
}
