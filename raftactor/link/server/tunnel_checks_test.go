package server_test

import (
	"crypto/x509"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestATunnelWithTLSPassesTheChecksOfALink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var removed atomic.Bool
		ca, own := authority.New(t, "Company"), hosts("127.0.0.1")
		p := newTunnelsWith(t, func(c *server.Config, o *link.Options) {
			c.TLS, o.TLS = mutual(t, ca, own), mutual(t, ca, own)
			c.Known = func(int32) bool { return !removed.Load() }
		})
		near, far := p.open(t)
		for _, ends := range [][2]net.Conn{{near, far}, {far, near}} {
			_, _ = io.WriteString(ends[0], "bytes")
			_ = ends[0].(link.Socket).CloseWrite()
			if got, err := io.ReadAll(ends[1]); err != nil || string(got) != "bytes" {
				t.Errorf("got %q, %v, want the bytes that were sent", got, err)
			}
		}
		wantRefusal := func(wish authority.Wish, h link.Hello, want string) {
			t.Helper()
			request := wire.Item{Kind: wire.Request, Hello: &h}
			got, err := p.world.exchange(p.to, mutual(t, ca, wish), wire.TunnelMethod, request)
			if err != nil || got.Kind != wire.Refuse || !strings.Contains(got.Text, want) || len(p.accepted) > 0 {
				t.Fatalf("got %+v, %v and %d sockets, want only the refusal %q", got, err, len(p.accepted), want)
			}
		}
		client, restarted := own, hello(1)
		client.Usages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
		restarted.Instance++
		wantRefusal(hosts("app"), hello(1), "does not name")
		wantRefusal(client, hello(1), "for clients only")
		wantRefusal(own, hello(3), link.ErrDown.Error())
		wantRefusal(own, restarted, link.ErrDown.Error())
		removed.Store(true)
		wantRefusal(own, hello(1), "is not a peer")
	})
}

func TestATunnelNeedsTheSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, linked := newTunnels(t), hello(1)
		_, err := p.world.exchange(p.to, nil, wire.TunnelMethod, wire.Item{Kind: wire.Request, Hello: &linked})
		if err == nil || !strings.Contains(err.Error(), "secret") || len(p.accepted) > 0 {
			t.Errorf("got %v and %d sockets, want only a refusal that names the secret", err, len(p.accepted))
		}
	})
}
