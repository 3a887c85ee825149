package broker

import (
	"context"
	"net"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/kit"
)

// insideDialer returns the seed address and the dial function of a Kafka client in this process, which
// reaches every node as principal. Any goroutine may call dial.
func (a *Actor) insideDialer(c *kit.Context, principal string,
) (seed string, dial func(ctx context.Context, network, address string) (net.Conn, error)) {
	host := &console.Host{NodeID: a.options.Config.NodeID, Actor: c.Self().Child(nameConsole)}
	if a.cluster != nil {
		host.Links = a.cluster.peers
	}
	who := console.Person{Principal: principal, Address: console.Address(host.NodeID)}
	return who.Address, func(ctx context.Context, _, address string) (net.Conn, error) {
		return host.Dial(ctx, who, address)
	}
}
