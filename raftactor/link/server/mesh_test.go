package server_test

import (
	"context"
	"crypto/tls"
	"maps"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// hosted makes a node do what its host does: a hello makes the link to its sender dial.
func hosted(n *node) {
	events := n.events.Address
	n.config.Events = kit.AddressFor("host", func(m any) {
		if greeted, ok := m.(link.Greeted); ok {
			n.peers.Link(greeted.Hello.Node).Tell(link.Dial{Instance: greeted.Hello.Instance})
		}
		events.Tell(m)
	})
	n.stop(n.server)
	n.config.Address = "127.0.0.1:0" // nobody knows the one before yet
	n.serve()
}

// TestThreeNodesFindEachOther: the last one is started when the others have long waited for it.
func TestThreeNodesFindEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		nodes := []*node{w.newNode(1), w.newNode(2), w.newNode(3)}
		for _, n := range nodes {
			hosted(n)
		}
		late := nodes[2]
		late.stop(late.server)
		for _, n := range nodes[:2] {
			for _, other := range nodes {
				if other != n {
					n.dial(other.id, other.address)
				}
			}
			until[link.Up](t, n.events)
		}
		late.serve()
		for _, other := range nodes[:2] {
			late.dial(other.id, other.address)
		}
		for range 2 {
			until[link.Up](t, late.events)
		}
		for _, n := range nodes[:2] {
			if up := until[link.Up](t, n.events); up.Node != 3 {
				t.Fatalf("got %+v", up)
			}
		}
	})
}

// TestAPanicInAStreamEndsOnlyThat: the peer connects again.
func TestAPanicInAStreamEndsOnlyThat(t *testing.T) {
	for name, m := range map[string]*raftpb.Message{"bulk": appendTo(1, 5), "control": heartbeat(1)} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := inMemory(t)
				a, b, _ := w.pair()
				b.onDeliver(func(delivery) { panic("for the test") })
				a.peers.Send(2, 1, []*raftpb.Message{m})
				until[link.Down](t, a.events)
				until[link.Up](t, a.events)
				got := make(chan delivery, 1)
				b.onDeliver(func(d delivery) { got <- d })
				a.peers.Send(2, 1, []*raftpb.Message{m})
				receive(t, got)
			})
		})
	}
}

// greet opens a control stream as a process would in its attempt of that number.
func (w *world) greet(address string, number uint64) (answer wire.Frame, stream grpc.ClientStream, err error) {
	t := w.t
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.Codec{})),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, at string) (net.Conn, error) { return w.dial(ctx, "tcp", at) }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	stream, err = conn.NewStream(t.Context(), &wire.ControlStream, wire.ControlMethod)
	if err != nil {
		t.Fatal(err)
	}
	h := hello(1)
	if err := stream.SendMsg(&wire.Frame{Items: []wire.Item{{Kind: wire.Greet, Hello: &h, Number: wire.GreetNumber(number, 2)}}}); err != nil {
		t.Fatal(err)
	}
	err = stream.RecvMsg(&answer)
	return answer, stream, err
}

// TestALaterConnectionStays: a server that was frozen hears the hellos of all attempts at once.
func TestALaterConnectionStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		b := w.newNode(2)
		_, stream, err := w.greet(b.address, 7)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := w.greet(b.address, 6); err == nil || !strings.Contains(err.Error(), "later connection") {
			t.Fatalf("got %v", err)
		}
		if _, _, err := w.greet(b.address, 8); err != nil {
			t.Fatal(err)
		}
		if err := stream.RecvMsg(new(wire.Frame)); err == nil || !strings.Contains(err.Error(), "replaced by") {
			t.Fatalf("got %v", err)
		}
	})
}

func TestLinksHaveMetrics(t *testing.T) {
	w := loopback(t)
	registry := prometheus.NewRegistry()
	a, b := w.newNode(1, func(_ *server.Config, o *link.Options) { o.Metrics = registry }), w.newNode(2)
	a.dial(2, b.address)
	until[link.Up](t, a.events)
	if !eventually(func() bool { return a.peers.States()[0].RTT > 0 }) { // in virtual time it would stay 0
		t.Fatal("got no round-trip time")
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	positive := map[string]bool{}
	for _, f := range families {
		m := f.Metric[0]
		if label := m.Label[0]; label.GetName() != "peer" || label.GetValue() != "2" {
			t.Errorf("got label %v of %s", label, f.GetName())
		}
		positive[f.GetName()] = m.GetGauge().GetValue() > 0 || m.GetCounter().GetValue() > 0
	}
	want := map[string]bool{
		"chronik_link_up": true, "chronik_link_queue_bytes": positive["chronik_link_queue_bytes"],
		"chronik_link_rtt_seconds": true, "chronik_link_drops_total": false, "chronik_link_connects_total": true,
		"chronik_link_sent_bytes_total": true, "chronik_link_received_bytes_total": true,
	}
	if !maps.Equal(positive, want) {
		t.Errorf("got %v, want %v", positive, want)
	}
}

// load returns what both sides of a link need, of an authority of its own.
func load(t *testing.T) *tls.Config {
	t.Helper()
	ca := authority.New(t, "authority")
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).TLS(t)},
		RootCAs:      ca.Pool(), ClientCAs: ca.Pool(), ClientAuth: tls.RequireAndVerifyClientCert,
	}
}

func TestLinksAuthenticateEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		config := load(t)
		secure := func(c *server.Config, o *link.Options) { c.TLS, o.TLS = config, config }
		a, b, _ := w.pair(secure)
		got := make(chan delivery, 1)
		b.onDeliver(func(d delivery) { got <- d })
		a.peers.Send(2, 1, []*raftpb.Message{appendTo(1, 100_000)})
		if d := receive(t, got); len(d.messages[0].Entries[0].Data) != 100_000 {
			t.Fatalf("got %+v", d)
		}
		untrusted := load(t) // of another authority
		for name, change := range map[string]func(*server.Config, *link.Options){
			"untrusted": func(c *server.Config, o *link.Options) { c.TLS, o.TLS = untrusted, untrusted },
			"no TLS":    func(*server.Config, *link.Options) {},
			"no PEM certificate": func(_ *server.Config, o *link.Options) {
				o.TLS = &tls.Config{RootCAs: config.RootCAs, MinVersion: tls.VersionTLS13}
			},
		} {
			t.Log(name)
			c := w.newNode(1, change)
			c.dial(2, b.address)
			c.awaitFailure()
		}
	})
}
