package console

import (
	"context"
	"net"

	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Address returns the pseudo-address under which Host.Dial reaches a node, such as node-3:1.
func Address(node int32) string { return tunnel.Address(node) }

// Dial opens an in-memory Kafka connection to a node, authenticated as who. The address must come from
// Address or from a Metadata response on such a connection. Dial is meant for kgo.Dialer. Connections to
// other nodes are tunnelled over the peer links.
func (h *Host) Dial(ctx context.Context, who Person, address string) (net.Conn, error) {
	dialer := tunnel.Dialer{NodeID: h.NodeID, Listener: image.Inside, Actor: h.Actor, Links: h.Links}
	return dialer.Dial(ctx, tunnel.Client(who), address)
}
