package answers

import (
	"context"
	"net"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// chronik are nodes of this process, without disks and ports. They live in virtual time.
type chronik struct{ *testcluster.Cluster }

func startChronik(t *testing.T, c cluster) *chronik {
	return &chronik{testcluster.Start(t, c.Nodes, func(n *testcluster.Node) {
		n.Config.Access = config.Access{ACLs: c.ACLs, SuperUsers: c.SuperUsers, OpenUnruled: c.Open}
		n.Timeout = patience
	}).StopAtEnd(t)}
}

func (ns *chronik) start(node int32) error { return ns.Nodes[node-1].Start() }

func (ns *chronik) stop(node int32) error { return ns.Nodes[node-1].Stop() }

func (ns *chronik) dial(node int32) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return ns.Dial(ctx, "tcp", ns.Nodes[node-1].Addr())
}
