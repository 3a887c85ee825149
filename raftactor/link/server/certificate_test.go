package server_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func hosts(names ...string) authority.Wish { return authority.Wish{Hosts: names} }

func mutual(t testing.TB, ca *authority.Authority, wish authority.Wish) *tls.Config {
	return &tls.Config{
		Certificates: []tls.Certificate{ca.Issue(wish).TLS(t)},
		RootCAs:      ca.Pool(), ClientCAs: ca.Pool(), ClientAuth: tls.RequireAndVerifyClientCert,
	}
}

// certifiedNode starts a node with TLS that knows some addresses.
func (w *world) certifiedNode(id int32, ca *authority.Authority, known map[int32][]string) *node {
	config := mutual(w.t, ca, hosts("127.0.0.1"))
	n := w.newNode(id, func(c *server.Config, o *link.Options) {
		c.TLS, o.TLS, c.Addresses = config, config, func(node int32) []string { return known[node] }
	})
	own := hello(id)
	own.Raft = "self.cluster:1"
	n.self.Publish(own)
	n.stop(n.server)
	n.config.Peers = n.peers
	n.serve()
	return n
}

// exchange sends items on a new connection, and returns the first item of the answer.
func (w *world) exchange(to *node, config *tls.Config, method string, items ...wire.Item) (wire.Item, error) {
	transport := insecure.NewCredentials()
	if config != nil {
		transport = credentials.NewTLS(config)
	}
	conn, err := grpc.NewClient("passthrough:///"+to.address, grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})),
		grpc.WithTransportCredentials(transport),
		grpc.WithContextDialer(func(ctx context.Context, at string) (net.Conn, error) { return w.dial(ctx, "tcp", at) }))
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), patience)
	w.t.Cleanup(func() { cancel(); _ = conn.Close() })
	stream, err := conn.NewStream(ctx, &wire.ControlStream, method)
	if err == nil {
		err = stream.SendMsg(&wire.Frame{Items: items})
	}
	if err != nil && !errors.Is(err, io.EOF) { // After io.EOF, RecvMsg has the cause.
		return wire.Item{}, err
	}
	var answer wire.Frame
	if err := stream.RecvMsg(&answer); err != nil {
		return wire.Item{}, err
	}
	return answer.Items[0], nil
}

func TestACertificateHasToNameItsNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ca := inMemory(t), authority.New(t, "Company")
		n := w.certifiedNode(1, ca, map[int32][]string{3: {"three.cluster:1", "[fd00::3]:1"}, 4: {"four.cluster:1"}})
		informed := w.certifiedNode(2, ca, map[int32][]string{1: {"127.0.0.1:1"}, 5: {"five.cluster:1"}})
		n.dial(2, informed.address)
		until[link.Up](t, n.events)
		client := authority.Wish{Hosts: []string{"three.cluster"}, Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
		for name, one := range map[string]struct {
			node       int32
			advertised string
			wish       authority.Wish
			refusal    string
		}{
			"its own":                           {3, "three.cluster", hosts("THREE.cluster"), ""},
			"its other address":                 {3, "three.cluster", hosts("fd00::3"), ""},
			"a wildcard":                        {3, "three.cluster", hosts("*.cluster"), ""},
			"a wildcard, unknown node":          {9, "nine.cluster", hosts("*.cluster"), ""},
			"shared, moved":                     {3, "new", hosts("self.cluster", "new"), ""},
			"known to a peer":                   {5, "five.cluster", hosts("five.cluster"), ""},
			"no names":                          {3, "three.cluster", hosts(), "does not name its host three.cluster"},
			"for clients only":                  {3, "three.cluster", client, "for clients only"},
			"another node's":                    {3, "four.cluster", hosts("four.cluster"), "does not name"},
			"the receiver's":                    {3, "self.cluster", hosts("self.cluster"), "does not name"},
			"an application's":                  {3, "app", hosts("app"), "does not name"},
			"an application's, known to a peer": {5, "app", hosts("app"), "knows no address"},
			"an application's, unknown node":    {9, "app", hosts("app"), "knows no address"},
		} {
			h, config := hello(one.node), mutual(t, ca, one.wish)
			h.Raft, h.Cluster = one.advertised+":1", "a cluster that would take in a new node"
			got, err := w.exchange(n, config, wire.ControlMethod, wire.Item{Kind: wire.Greet, Hello: &h})
			if err != nil || (got.Kind == wire.Welcome) != (one.refusal == "") || !strings.Contains(got.Text, one.refusal) {
				t.Errorf("%s: the hello got %q and %v, want %q", name, got.Text, err, one.refusal)
			}
			if one.refusal == "" {
				one.refusal = "nothing to copy from"
			}
			got, err = w.exchange(n, config, wire.CatchUpMethod, wire.Item{Kind: wire.Request, Hello: &h})
			if err != nil || !strings.Contains(got.Text, one.refusal) {
				t.Errorf("%s: the catch-up got %q and %v, want %q", name, got.Text, err, one.refusal)
			}
		}
	})
}
