package server_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// tunnels are two linked nodes. The second accepts tunnels with an empty header.
type tunnels struct {
	world    *world
	from, to *node
	link     kit.Address
	accepted chan net.Conn
}

func newTunnels(t *testing.T) *tunnels {
	known, err := secret.Parse("0123456789abcdef0123456789abcdef")
	if err != nil {
		t.Fatal(err)
	}
	return newTunnelsWith(t, func(_ *server.Config, o *link.Options) { o.Secret = known })
}

func newTunnelsWith(t *testing.T, secure func(*server.Config, *link.Options)) *tunnels {
	w := inMemory(t)
	p := &tunnels{world: w, accepted: make(chan net.Conn, 1)}
	configure := func(c *server.Config, o *link.Options) {
		secure(c, o)
		c.Peers = link.NewPeers(c.Self, *o)
		c.Tunnel = func(_ context.Context, header []byte) (link.Socket, error) {
			if len(header) > 0 {
				return nil, errors.New(string(header))
			}
			ours, theirs := memnet.Pipe("a:1", "b:1")
			p.accepted <- theirs
			return ours.(link.Socket), nil
		}
	}
	p.from, p.to = w.newNode(1, configure), w.newNode(2, configure)
	p.link = p.from.dial(2, p.to.address)
	kittest.Expect[link.Up](t, p.from.events, patience)
	return p
}

func (p *tunnels) open(t *testing.T) (near, far net.Conn) {
	t.Helper()
	near, socket := memnet.Pipe("a:1", "b:1")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := p.from.peers.Tunnel(ctx, 2, nil, socket); err != nil {
		t.Fatal(err)
	}
	far = receive(t, p.accepted)
	_ = near.SetDeadline(time.Now().Add(patience))
	_ = far.SetDeadline(time.Now().Add(patience))
	return near, far
}

func TestStalledTunnelsHoldBackOnlyTheirOwnWriters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTunnels(t)
		sent := make([]byte, wire.Window+2<<20)
		_, _ = rand.Read(sent)
		near, far := p.open(t)
		for _, stalled := range []net.Conn{near, far} {
			if n, err := stalled.Write(sent); !errors.Is(err, os.ErrDeadlineExceeded) || n == 0 {
				t.Fatalf("got %d bytes, %v, want a writer that waits", n, err)
			}
			_ = far.SetDeadline(time.Now().Add(time.Second))
		}
		for range 40 {
			near, far = p.open(t)
		}
		for _, ends := range [][2]net.Conn{{near, far}, {far, near}} {
			go func() {
				_, _ = ends[0].Write(sent)
				_ = ends[0].(link.Socket).CloseWrite()
			}()
			if got, err := io.ReadAll(ends[1]); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("got %d bytes, %v, want the %d that were sent", len(got), err, len(sent))
			}
		}
		if s := p.from.peers.States()[0]; s.Connects != 1 || s.BytesSent > 1<<20 {
			t.Errorf("got %+v, want a link that has stayed up and carried none of it", s)
		}
	})
}

func TestTunnelsEndWithTheirLink(t *testing.T) {
	for _, stop := range []func(*tunnels){
		func(p *tunnels) { p.from.stop(p.link) }, func(p *tunnels) { p.to.stop(p.to.server) },
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newTunnels(t)
			if err := p.from.peers.Tunnel(t.Context(), 2, []byte("no"), nil); err != (link.RemoteError{Text: "no"}) {
				t.Errorf("got %v, want the refusal", err)
			}
			near, far := p.open(t)
			begun := time.Now()
			stop(p)
			for _, end := range []net.Conn{near, far} {
				if _, err := end.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
					t.Errorf("got %v, want the end", err)
				}
			}
			synctest.Wait()
			if err := p.from.peers.Tunnel(t.Context(), 2, nil, nil); !errors.Is(err, link.ErrDown) || time.Since(begun) > 0 {
				t.Errorf("got %v after %v, want ErrDown at once", err, time.Since(begun))
			}
		})
	}
}
