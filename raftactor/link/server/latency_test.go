package server_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/server"
)

// slowNetwork delays all bytes by half a round trip, and loses none.
type slowNetwork struct {
	world     *world
	roundTrip atomic.Int64 // in nanoseconds
}

func (s *slowNetwork) dial(ctx context.Context, network, address string) (net.Conn, error) {
	time.Sleep(time.Duration(s.roundTrip.Load())) // This is the handshake of TCP.
	far, err := s.world.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	client, near := memnet.Pipe(far.LocalAddr().String(), address)
	go s.forward(far, near)
	go s.forward(near, far)
	return client, nil
}

func (s *slowNetwork) forward(to, from net.Conn) {
	type packet struct {
		due  time.Time
		data []byte
	}
	packets := make(chan packet, 1024)
	defer close(packets)
	go func() {
		defer to.Close()
		for p := range packets {
			time.Sleep(time.Until(p.due))
			_, _ = to.Write(p.data) // The other direction notices a closed connection.
		}
	}()
	for buffer := make([]byte, 4096); ; {
		n, err := from.Read(buffer)
		packets <- packet{time.Now().Add(time.Duration(s.roundTrip.Load() / 2)), bytes.Clone(buffer[:n])}
		if err != nil {
			return
		}
	}
}

// slowPair returns two nodes with the default silence limit that begin to dial each other at the same moment.
func slowPair(t *testing.T, roundTrip time.Duration) (network *slowNetwork, a, b *node) {
	network = &slowNetwork{world: inMemory(t)}
	network.roundTrip.Store(int64(roundTrip))
	slow := func(_ *server.Config, o *link.Options) { o.Dial, o.Silence = network.dial, link.DefaultSilence }
	a, b = network.world.newNode(1, slow), network.world.newNode(2, slow)
	for _, n := range []*node{a, b} {
		n.config.Peers = n.peers // Pongs travel with the pings of the other direction.
		hosted(n)
	}
	a.dial(2, b.address)
	b.dial(1, a.address)
	return network, a, b
}

// expectFirstConnection fails the test unless the link of each node is up and has never been lost.
func expectFirstConnection(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if s := n.peers.States()[0]; s.Connects != 1 || !n.peers.Alive(s.Node) {
			t.Fatalf("node %d: got %+v, want a link that came up once and stayed up", n.id, s)
		}
	}
}

// Each node gets the hello of the other while the answer to its own is still on the way.
func TestNodesWhoseHellosCrossConnect(t *testing.T) {
	for _, milliseconds := range []time.Duration{10, 50, 150, 300} {
		roundTrip := milliseconds * time.Millisecond
		t.Run(fmt.Sprint(roundTrip), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, a, b := slowPair(t, roundTrip)
				time.Sleep(8 * roundTrip) // Two attempts take three round trips each, and bulk connections two.
				expectFirstConnection(t, a, b)
				time.Sleep(patience)
				expectFirstConnection(t, a, b)
			})
		})
	}
}

// The round trip grows beyond the silence limit in small steps, so pongs never stop arriving.
func TestAPeerWhosePongsAreLateIsNotSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, a, b := slowPair(t, 10*time.Millisecond)
		for range 20 {
			time.Sleep(time.Second)
			expectFirstConnection(t, a, b)
			network.roundTrip.Add(int64(link.DefaultSilence / 10))
		}
		network.roundTrip.Store(int64(5 * time.Second))
		time.Sleep(2*link.DefaultSilence + link.BeatEvery) // The last pongs arrive, and then the limit passes.
		if a.peers.Alive(2) || b.peers.Alive(1) {
			t.Fatal("got a link that is up although nothing arrives")
		}
	})
}

func TestALinkThatCanBeKeptCanBeMade(t *testing.T) {
	known, err := secret.Parse(strings.Repeat("s", 32))
	if err != nil {
		t.Fatal(err)
	}
	for _, silence := range []time.Duration{link.DefaultSilence, 2 * time.Second, 10 * time.Second} {
		for name, shared := range map[string]secret.Secret{"plain": {}, "secret": known} {
			t.Run(fmt.Sprint(silence, "/", name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					roundTrip := silence - link.BeatEvery - 25*time.Millisecond
					network := &slowNetwork{world: inMemory(t)}
					t.Cleanup(func() { time.Sleep(4 * silence) }) // The network delivers its last packets.
					network.roundTrip.Store(int64(roundTrip))
					var nodes []*node
					for id := range int32(2) {
						n := network.world.newNode(id+1, func(_ *server.Config, o *link.Options) {
							o.Dial, o.Silence, o.Secret = network.dial, silence, shared
						})
						n.config.Peers = n.peers
						hosted(n)
						nodes = append(nodes, n)
					}
					nodes[0].dial(2, nodes[1].address)
					nodes[1].dial(1, nodes[0].address)
					time.Sleep(30 * silence)
					expectFirstConnection(t, nodes...)
				})
			})
		}
	}
}
