package server

import (
	"context"
	"fmt"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Name is the name of the server's actor.
const Name = "server"

// ioBuffer is the most that one system call reads or writes.
const ioBuffer = 128 << 10

// Spec returns how to spawn a server.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return &Actor{config: config} }, Log: &config.Log,
		Hang: kit.HangPolicy{Then: kit.Report, Affects: kit.AllCallers},
	}
}

// Actor serves the peers of this node. See the package comment for its card.
type Actor struct {
	config Config
	// listener is kept from the first moment on, so that no failure leaks it; nil if the address could not be
	// bound.
	listener          net.Listener
	server            *grpc.Server // nil until it serves
	handler           *handler
	transportListener *Listener // instead of server, with a Transport
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case stopped:
		panic(fmt.Errorf("peer server failed: %w", m.err))
	case kit.Stopping:
		a.onStopping()
	}
}

// onStarted binds the address, which is immediate, and serves.
func (a *Actor) onStarted(c *kit.Context) {
	if a.config.Transport != nil {
		a.listenOnTransport(c)
		return
	}
	listen := a.config.Listen
	if listen == nil {
		listen = (&net.ListenConfig{}).Listen
	}
	listener, err := listen(context.Background(), "tcp", a.config.Address)
	if err != nil {
		a.config.Events.Tell(Bound{Err: err})
		c.Stop(c.Self())
		return
	}
	a.listener = listener
	a.handler = newHandler(a.config, *c.Log())
	a.server = grpc.NewServer(a.serverOptions()...)
	a.server.RegisterService(wire.Service(), a.handler)
	go serve(a.server, listener, c.Self())
	c.Log().Info().Stringer("address", listener.Addr()).Msg("listening for peers")
	a.config.Events.Tell(Bound{Addr: listener.Addr()})
}

func (a *Actor) serverOptions() []grpc.ServerOption {
	step := a.config.Peers.StepTimeout()
	options := []grpc.ServerOption{
		grpc.ForceServerCodecV2(wire.Codec{}),
		grpc.MaxRecvMsgSize(wire.MaxFrame), grpc.MaxSendMsgSize(wire.MaxFrame),
		grpc.InitialWindowSize(wire.Window), grpc.InitialConnWindowSize(wire.Window),
		grpc.ReadBufferSize(ioBuffer), grpc.WriteBufferSize(ioBuffer),
		grpc.MaxConcurrentStreams(wire.MaxStreams),
		grpc.ConnectionTimeout(a.config.Peers.HandshakeTimeout() + step),
		// A live peer pings every 125 ms, so the probes find only peers that vanished without closing.
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 2 * step, Timeout: 2 * step}),
		grpc.WaitForHandlers(true), grpc.StreamInterceptor(a.handler.guard),
	}
	security := insecure.NewCredentials()
	if a.handler.authenticator != nil {
		security = secretCredentials{a.handler.authenticator}
	}
	if a.config.TLS != nil {
		security = tlsCredentials{credentials.NewTLS(a.config.TLS), security}
	}
	return append(options, grpc.Creds(bulkCredentials{security, a.handler}))
}

// onStopping closes all connections and waits for the goroutines of the streams, which end at once except for
// a running Config.CatchUp.
func (a *Actor) onStopping() {
	switch {
	case a.server != nil:
		if a.handler.authenticator != nil {
			a.handler.authenticator.Shut() // or Stop would wait for unfinished handshakes
		}
		a.server.Stop()
		a.handler.join()
	case a.transportListener != nil:
		a.config.Transport.Shut(a.transportListener)
	}
	if a.listener != nil {
		_ = a.listener.Close() // the server has closed it, unless it had not begun to serve
	}
}
