package broker

import (
	"cmp"
	"context"
	"net"

	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
)

// insideDialer returns the seed address and the dial function of a Kafka client in this process, which
// reaches every node as principal. Any goroutine may call dial.
func (a *Actor) insideDialer(c *kit.Context, principal string,
) (seed string, dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	return tunnel.Address(a.options.Config.NodeID), a.tunnelDialer(c).For(cmp.Or(principal, request.Anonymous))
}

func (a *Actor) tunnelDialer(c *kit.Context) tunnel.Dialer {
	dialer := tunnel.Dialer{
		NodeID: a.options.Config.NodeID, Listener: image.Embedded, Actor: c.Self().Child(nameTunnel),
	}
	if a.cluster != nil {
		dialer.Links = a.cluster.peers
	}
	return dialer
}

func (a *Actor) tunnelSpec() kit.Spec {
	settings := &a.options.Config
	return tunnel.Spec(tunnel.Options{
		NodeID: settings.NodeID, Paused: a.phase != serving, MaxConnections: int(settings.Limits.Connections),
		Shared: a.shared, Log: a.options.Log,
	})
}
