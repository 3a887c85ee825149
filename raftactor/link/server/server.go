package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"runtime/debug"
	"sync"

	"github.com/rs/zerolog"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/rawio"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

var (
	errNoHello  = errors.New("no hello came")
	errReplaced = errors.New("replaced by another connection of the same node")
	errBulk     = errors.New("the bulk connection has ended")
	errStale    = errors.New("a later connection of the same node is already open")
	errJoining  = errors.New("the node is still asking to join a cluster")
)

// rawIOListener wraps each accepted connection with rawio.Wrap.
type rawIOListener struct{ net.Listener }

// Accept implements net.Listener.
func (l rawIOListener) Accept() (net.Conn, error) {
	socket, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return rawio.Wrap(socket), nil
}

// serve accepts connections until the server is stopped. gRPC's own goroutines serve them.
func serve(server *grpc.Server, listener net.Listener, to kit.Address) {
	if err := server.Serve(rawIOListener{listener}); err != nil {
		to.Tell(stopped{err})
	}
}

// handler serves the streams, each on a goroutine of its own.
type handler struct {
	config        Config
	log           zerolog.Logger
	limiter       *rate.Limiter
	authenticator *secret.Authenticator // of connections without TLS; nil: they need no secret

	// Semaphores for the unthrottled and the throttled snapshot transfers.
	catchUps, throttled chan struct{}

	others sync.WaitGroup // goroutines other than those that gRPC has for the streams

	mu       sync.Mutex
	number   uint64 // of the last session
	sessions map[int32]*session
	refused  map[int32]string // the last reason sent to a node
}

func newHandler(config Config, log zerolog.Logger) *handler {
	if config.Rate <= 0 {
		config.Rate = DefaultRate
	}
	if config.CatchUps <= 0 {
		config.CatchUps = DefaultCatchUps
	}
	h := &handler{
		config: config, log: log,
		limiter:  rate.NewLimiter(rate.Limit(config.Rate), max(minBurst, config.Rate/burstsPerSecond)),
		catchUps: make(chan struct{}, config.CatchUps), throttled: make(chan struct{}, config.CatchUps),
		sessions: make(map[int32]*session), refused: make(map[int32]string),
	}
	h.config.Services = map[link.Service]kit.Address{
		link.ServiceAddresses: kit.AddressFor("addresses", h.answerLookup),
	}
	maps.Copy(h.config.Services, config.Services)
	if step := config.Peers.StepTimeout(); config.TLS != nil && !config.Peers.AllowsPlaintext() {
		h.authenticator = secret.NewAuthenticator(secret.TLSOnly(), step, h.logAuthFailure)
	} else if config.Peers != nil && config.Peers.Secret().IsSet() {
		h.authenticator = secret.NewAuthenticator(config.Peers.Secret(), step, h.logAuthFailure)
	}
	return h
}

// join waits for the goroutines of the streams. All connections are closed by then.
func (h *handler) join() { h.others.Wait() }

// guard recovers from a panic in a stream handler, which would otherwise end the process.
func (h *handler) guard(
	server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, serve grpc.StreamHandler,
) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			h.log.Error().Any("reason", reason).Bytes("stack", debug.Stack()).Msg("stream of a link panicked")
			err = status.Error(codes.Internal, "stream failed")
		}
	}()
	return serve(server, stream)
}

// Control implements wire.Server. The handler's goroutine becomes the writer; the reader has its own, because
// reading can only be ended by returning from here.
func (h *handler) Control(stream grpc.ServerStream) error {
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	s := newSession(h, stream, cancel)
	s.certificate, s.ctx = certificateOf(ctx), ctx
	h.others.Go(func() { s.read(ctx, stream) })
	greet, err := s.await(ctx)
	if err != nil {
		return err
	}
	if len(greet.Body) > 0 {
		return h.serveDiscovery(stream, &greet)
	}
	if err := h.authenticate(ctx, greet.Hello); err != nil {
		if h.postpones(greet.Hello) {
			return errJoining
		}
		return h.refuseCertificate(stream, &greet, err)
	}
	answer, admitted := h.welcome(s, &greet)
	if !admitted && answer.Kind == 0 {
		if h.postpones(greet.Hello) {
			return errJoining
		}
		return errStale
	}
	if admitted {
		defer h.leave(s)
	}
	answers := wire.Seal(keyOf(ctx), wire.Listener, h.completeAnswer(&greet, answer))
	if err := stream.SendMsg(&wire.Frame{Items: answers}); err != nil || !admitted {
		return err
	}
	s.reportHello(greet.Hello)
	close(s.admitted)
	err = s.outbox.Send(ctx, &s.stream, wire.Beat{}, func(int) {})
	s.outbox.Close()
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	return err
}

// refuseCertificate answers a hello that its certificate does not prove. Nothing in that hello counts. A peer
// that may be a node which is not added yet still learns of the cluster, so that it bootstraps no other.
func (h *handler) refuseCertificate(stream grpc.ServerStream, greet *wire.Item, err error) error {
	h.refuse(greet.Hello.Node, err)
	answer := []wire.Item{{Kind: wire.Refuse, Text: err.Error()}}
	if names(certificateOf(stream.Context()), greet.Hello.Raft) {
		h.noteRefusal(greet)
		answer = h.completeAnswer(greet, answer[0])
	}
	return stream.SendMsg(&wire.Frame{Items: answer})
}

// welcome returns the response to a hello, and reports whether s is now the peer's session. The response is
// zero for an attempt that the peer has abandoned, or that Config.Postpone drops.
func (h *handler) welcome(s *session, greet *wire.Item) (answer wire.Item, admitted bool) {
	err := cmp.Or(h.check(greet.Hello), h.checkRelease(greet))
	if h.postpones(greet.Hello) {
		return wire.Item{}, false
	}
	if err != nil {
		if h.shouldAskPosition(greet.Hello) && greet.Text == h.config.Self.Hello().Directory {
			err = cmp.Or(h.positions().Verify(greet.Mark, greet.Hello.Node), err)
		}
		h.refuse(greet.Hello.Node, err)
		h.noteRefusal(greet)
		return wire.Item{Kind: wire.Refuse, Text: err.Error()}, false
	}
	self := h.config.Self.Hello()
	if wire.Misdirected(greet.Number, self.Node) { // The peer sees its mistake in the response, and hangs up.
		s.reportHello(greet.Hello)
		return wire.Item{Kind: wire.Welcome, Hello: &self}, false
	}
	if !h.admit(s, greet) {
		return wire.Item{}, false
	}
	return wire.Item{Kind: wire.Welcome, Hello: &self, Number: s.number}, true
}

// positions returns the tracker of WAL positions, or nil.
func (h *handler) positions() link.PositionTracker {
	if h.config.Peers == nil {
		return nil
	}
	return h.config.Peers.Past()
}

// shouldAskPosition reports whether to ask a refused node for the WAL position that it last saw of this node.
// This node's directory may be a copy from before that node joined, in which case this node dials no peer
// that could reveal the rollback.
func (h *handler) shouldAskPosition(remote *link.Hello) bool {
	local := h.config.Self.Hello()
	return h.positions() != nil && local.Cluster != "" && remote.Cluster == local.Cluster &&
		link.Check(local, *remote) == nil && h.config.TrustsPosition != nil && h.config.TrustsPosition(remote.Node)
}

// completeAnswer adds to a Welcome the peer's last seen WAL position, and to a Refuse this node's hello. The
// duplicate of a running node gets the position too, so that it stops and does not vote through other nodes.
func (h *handler) completeAnswer(greet *wire.Item, answer wire.Item) []wire.Item {
	duplicate := h.checkDuplicate(greet.Hello)
	verifies := answer.Kind == wire.Welcome || duplicate != nil && answer.Text == duplicate.Error()
	if !verifies {
		self := h.config.Self.Hello()
		by := wire.Item{Kind: wire.Greet, Hello: &self}
		if h.shouldAskPosition(greet.Hello) {
			by.Number = wire.FlagPositions
		}
		return []wire.Item{answer, by}
	}
	positions := h.positions()
	if !verifies || greet.Number&wire.FlagPositions == 0 || positions == nil {
		return []wire.Item{answer}
	}
	seen := positions.Seen(greet.Hello.Node, greet.Hello.Directory)
	return []wire.Item{answer, {Kind: wire.Mark, Mark: seen}}
}

// check returns an error if the node with this hello may not connect.
func (h *handler) check(hello *link.Hello) error {
	local := h.config.Self.Hello()
	if err := link.Check(local, *hello); err != nil {
		return err
	}
	if h.config.Screen != nil {
		if err := h.config.Screen(*hello); err != nil {
			return err
		}
	}
	if h.config.Known != nil && !h.config.Known(hello.Node) && !mayJoinClusterOf(*hello, local) {
		return fmt.Errorf("node %d (%s) is not a peer of node %d: if it is new, start it with --join, or "+
			"announce it with cluster add-node", hello.Node, hello.Raft, local.Node)
	}
	return h.checkDuplicate(hello)
}

// checkRelease returns an error if the release of the node that has sent a Greet rules out a link.
func (h *handler) checkRelease(greet *wire.Item) error {
	if h.config.Peers == nil {
		return nil
	}
	return h.config.Peers.CheckRelease(greet.Hello, greet.Number)
}

// mayJoinClusterOf reports whether the local node, which has no cluster and is not bootstrapping one, may
// join the remote node's cluster. The local configuration may be older than that cluster. If this node
// refused the connection, it could bootstrap a second cluster with other nodes that have lost their disks.
func mayJoinClusterOf(remote, local link.Hello) bool {
	return remote.Cluster != "" && local.Cluster == "" && local.State != link.Founded
}

// refuse reports a refusal, once for each cause.
func (h *handler) refuse(node int32, err error) {
	h.mu.Lock()
	again := h.refused[node] == err.Error()
	if len(h.refused) < maxRefused || h.refused[node] != "" {
		h.refused[node] = err.Error()
	}
	h.mu.Unlock()
	if !again {
		h.log.Error().Err(err).Int32("peer", node).Msg("refused a connection from another node")
		h.config.Events.Tell(link.Refused{Node: node, Err: err})
	}
}

// noteRefusal calls Config.OnRefusal, unless the peer has only dialled a wrong address.
func (h *handler) noteRefusal(greet *wire.Item) {
	if h.config.OnRefusal != nil && !wire.Misdirected(greet.Number, h.config.Self.Hello().Node) {
		h.config.OnRefusal(*greet.Hello)
	}
}

// maxRefused bounds the memory for nodes that do not belong here.
const maxRefused = 1024

// admit makes s the peer's session and ends the previous one. It rejects an attempt that is older than the
// current session: a process that was frozen finds all attempts of its peers at once, in any order.
func (h *handler) admit(s *session, greet *wire.Item) bool {
	hello := greet.Hello
	h.mu.Lock()
	defer h.mu.Unlock()
	if old := h.sessions[hello.Node]; old != nil {
		if old.instance == hello.Instance && old.attempt > greet.Number {
			return false
		}
		old.end(errReplaced)
	}
	delete(h.refused, hello.Node)
	h.number++
	s.number = wire.WelcomeNumber(h.number)
	s.node, s.instance, s.attempt = hello.Node, hello.Instance, greet.Number
	s.directory, s.greet = hello.Directory, *greet
	s.replyTo = kit.AddressFor(fmt.Sprintf("peer-%d", hello.Node), s.answer)
	h.sessions[hello.Node] = s
	return true
}

func (h *handler) leave(s *session) {
	s.end(nil)
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.sessions[s.node] == s {
		delete(h.sessions, s.node)
	}
}

func (h *handler) find(number uint64) *session {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, s := range h.sessions {
		if s.number == number {
			return s
		}
	}
	return nil
}
