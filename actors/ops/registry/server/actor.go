package server

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// Options configures the listener. admin.ListenerOptions explains the fields that both types have.
type Options struct {
	Address        string
	BindHost       string
	TLS            *tls.Config
	Handler        http.Handler
	MaxConnections int
	Listen         func(ctx context.Context, network, address string) (net.Listener, error)
	Owner          kit.Address // It receives Bound.
	Log            zerolog.Logger
}

// Bound tells the owner that the listener accepts connections at Addr, or that it has given up with Err.
type Bound struct {
	Addr net.Addr
	Err  error
}

type actor struct{ http *admin.Listener }

// Spec returns how to spawn the actor.
func Spec(o Options) kit.Spec {
	return kit.Spec{
		Log: &o.Log,
		New: func() kit.Actor {
			return &actor{admin.NewListener(admin.ListenerOptions{
				Name: "schema registry", Setting: "registry.bind", Address: o.Address, BindHost: o.BindHost,
				TLS: o.TLS, Handler: o.Handler, MaxConnections: o.MaxConnections, Listen: o.Listen,
				Report: func(addr net.Addr, err error) { o.Owner.Tell(Bound{Addr: addr, Err: err}) },
			})}
		},
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case listener.Drain:
		a.http.Drain(m.Within, func() { m.ReplyTo.Tell(listener.Drained{Name: m.Name}) })
	default:
		a.http.Receive(c)
	}
}
