package server_test

import (
	"context"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"golang.org/x/time/rate"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// narrow is a connection over a network that carries only so much.
type narrow struct {
	net.Conn
	rate *rate.Limiter
}

func (n narrow) Write(b []byte) (int, error) {
	written := 0
	for part := range slices.Chunk(b, 128<<10) {
		if err := n.rate.WaitN(context.Background(), len(part)); err != nil {
			return written, err
		}
		more, err := n.Conn.Write(part)
		if written += more; err != nil {
			return written, err
		}
	}
	return written, nil
}

type narrowListener struct {
	net.Listener
	bytesPerSecond int
}

func (l narrowListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return l.narrow(c), err
}

func (l narrowListener) narrow(c net.Conn) net.Conn {
	return narrow{c, rate.NewLimiter(rate.Limit(l.bytesPerSecond), 1<<20)}
}

// over has nodes speak over a network that carries so many bytes in a second, in each direction.
func (w *world) over(bytesPerSecond int) func(*server.Config, *link.Options) {
	return func(c *server.Config, o *link.Options) {
		c.Listen = func(ctx context.Context, network, address string) (net.Listener, error) {
			l, err := w.listen(ctx, network, address)
			return narrowListener{l, bytesPerSecond}, err
		}
		o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := w.dial(ctx, network, address)
			return narrowListener{nil, bytesPerSecond}.narrow(c), err
		}
	}
}

// TestALinkStaysUpDuringALargeCall: the call takes three times as long as a peer may be silent.
func TestALinkStaysUpDuringALargeCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		const silence, size, perSecond = time.Second, 60 << 20, 20 << 20
		impatient := func(_ *server.Config, o *link.Options) { o.Silence = silence }
		a, b := w.newNode(1, w.over(perSecond), impatient), w.newNode(2, w.over(perSecond), impatient)
		for _, n := range []*node{a, b} {
			n.serveRemembering() // pongs come along with pings
		}
		l := a.dial(2, b.address)
		b.dial(1, a.address)
		until[link.Up](t, a.events)
		until[link.Up](t, b.events)
		l.Tell(link.Call{
			Service: link.ServiceMetadata, Body: make([]byte, size), ReplyTo: a.returned.Address, Timeout: patience,
		})
		if in := kittest.Expect[link.Incoming](t, b.service, patience); len(in.Body) != size {
			t.Errorf("got a call of %d bytes, want %d", len(in.Body), size)
		}
		for _, n := range []*node{a, b} {
			if s := n.peers.States()[0]; s.Connects != 1 || s.Phase != link.Linked {
				t.Errorf("the link of node %d came up %d times and is %s: %s", n.id, s.Connects, s.Phase, s.LastError)
			}
		}
	})
}

// TestSmallCallsOvertakeLargeOnes: and so do small answers.
func TestSmallCallsOvertakeLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		const size = 32 << 20
		a, b, l := w.pair(w.over(2 * size))
		for _, body := range [][]byte{make([]byte, size), nil} {
			l.Tell(link.Call{
				Service: link.ServiceMetadata, Body: body, ReplyTo: a.returned.Address, Token: uint64(len(body)), Timeout: patience,
			})
		}
		small := kittest.Expect[link.Incoming](t, b.service, patience)
		large := kittest.Expect[link.Incoming](t, b.service, patience)
		if len(small.Body) != 0 || len(large.Body) != size {
			t.Errorf("got calls of %d and %d bytes, want the small one first", len(small.Body), len(large.Body))
		}
		for _, in := range []link.Incoming{large, small} {
			in.ReplyTo.Tell(link.Answer{Token: in.Token, Body: in.Body})
		}
		for _, want := range []int{0, size} {
			if got := kittest.Expect[link.Returned](t, a.returned, patience); len(got.Body) != want || got.Token != uint64(want) {
				t.Errorf("got an answer of %d bytes and %v, want %d", len(got.Body), got.Err, want)
			}
		}
	})
}

// BenchmarkBesideLargeCalls measures the way of a heartbeat and back on a network of 1 Gbit/s, alone and while
// there is always a call of 60 MiB on its way.
func BenchmarkBesideLargeCalls(b *testing.B) {
	for name, large := range map[string]bool{"alone": false, "beside": true} {
		b.Run(name, func(b *testing.B) {
			w := loopback(b)
			one, two := w.newNode(1, w.over(125e6)), w.newNode(2, w.over(125e6))
			to := one.dial(2, two.address)
			two.dial(1, one.address)
			until[link.Up](b, one.events)
			until[link.Up](b, two.events)
			next := link.Call{
				Service: link.ServiceMetadata, Body: make([]byte, 60<<20), Timeout: time.Minute,
				ReplyTo: kit.AddressFor("nobody", func(any) {}),
			}
			arrived := make(chan struct{}, 1)
			two.onDeliver(func(d delivery) { two.peers.Send(1, d.group, d.messages) })
			one.onDeliver(func(delivery) { arrived <- struct{}{} })
			beat := []*raftpb.Message{heartbeat(1)}
			for b.Loop() {
				if large && one.peers.States()[0].QueueBytes == 0 {
					to.Tell(next)
				}
				one.peers.Send(2, 1, beat)
				<-arrived
			}
		})
	}
}
