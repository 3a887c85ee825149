package raftactor

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// A node whose server fails before it is bound would never be reached by a peer, and nobody would say so.
func TestAServerThatFailsBeforeItIsBoundIsBuiltAgain(t *testing.T) {
	w := plainWorld(t)
	taken, tries := errors.New("the address is taken"), 0
	listen := func(context.Context, string, string) (net.Listener, error) {
		if tries++; tries < 3 {
			panic("the server fails")
		}
		return nil, taken
	}
	var bound []server.Bound
	self := link.NewSelf(link.Hello{Node: 1})
	host := w.parent.Spawn(t, "networked", HostSpec(Config{
		WAL: w.wal, Janitor: w.tidy, Log: zerolog.Nop(),
		Network: &Network{
			Peers:  link.NewPeers(self, link.Options{}),
			Server: server.Config{Listen: listen, Self: self, Log: zerolog.Nop()},
		},
	}))
	subscribe := func() {
		host.Tell(Subscribe{Who: kit.AddressFor("subscriber", func(m any) {
			if one, is := m.(server.Bound); is {
				bound = append(bound, one)
			}
		})})
		w.Advance(time.Minute)
	}
	subscribe()
	if tries != 3 || len(bound) != 1 || !errors.Is(bound[0].Err, taken) {
		t.Errorf("got %+v after %d tries, want the third one told and no more", bound, tries)
	}
	subscribe() // whoever comes later hears it, too
	if tries != 3 || len(bound) != 2 || !errors.Is(bound[1].Err, taken) {
		t.Errorf("got %+v after %d tries, want the same told again", bound, tries)
	}
}

// fakeTransport connects nobody by itself: the test answers those who dial.
type fakeTransport struct {
	dialed map[int32]*link.End
	at     string // dialed last
}

func (a *fakeTransport) Dial(address string, end *link.End) {
	a.dialed[end.Node()], a.at = end, address
}
func (a *fakeTransport) HangUp(end *link.End) { delete(a.dialed, end.Node()) }
func (a *fakeTransport) Now() time.Time       { return time.Time{} }

func (a *fakeTransport) Pull(string, wire.Item, func([]byte), func(error)) applier.Stream { return nil }

func (a *fakeTransport) Listen(string, *server.Listener) (net.Addr, error) {
	return &net.TCPAddr{}, nil
}
func (a *fakeTransport) Shut(*server.Listener) {}

// A node that was removed from the cluster is listed in the files of the others until somebody edits them.
// Nobody dials it for that, but it may come back with an empty directory.
func TestANodeThatWasRemovedIsDialedNoMore(t *testing.T) {
	w, network := plainWorld(t), &fakeTransport{dialed: map[int32]*link.End{}}
	self := link.NewSelf(link.Hello{Node: 1})
	peers := link.NewPeers(self, link.Options{Transport: network})
	host := w.parent.Spawn(t, "networked", HostSpec(Config{
		WAL: w.wal, Janitor: w.tidy, Log: zerolog.Nop(),
		Network: &Network{
			Peers: peers, Nodes: []Peer{{2, "two"}, {3, "three"}},
			Server: server.Config{Transport: network, Self: self, Log: zerolog.Nop()},
		},
	}))
	tell := func(message any, want ...int32) {
		t.Helper()
		host.Tell(message)
		w.Advance(time.Minute)
		if got := peers.Nodes(); !slices.Equal(got, want) {
			t.Fatalf("got links to %v, want %v", got, want)
		}
	}
	removed := SetPeers{Peers: []Peer{{2, "two"}}, NonMembers: []int32{3}}
	tell(SetPeers{Peers: []Peer{{2, "two"}, {3, "three"}}}, 2, 3)
	tell(removed, 2)
	hello := link.Hello{Node: 3, Raft: "three", Instance: 5}
	tell(link.Greeted{Hello: hello}, 2, 3)
	tell(SetPeers{Peers: removed.Peers, NonMembers: []int32{3, 4}}, 2, 3) // it will not say hello again
	end := network.dialed[3]
	if err := end.Welcome([]wire.Item{{Kind: wire.Welcome, Hello: &hello}}, func() {}); err != nil {
		t.Fatal(err)
	}
	w.Run()
	tell(removed, 2, 3) // it is there, and joins perhaps
	end.Fail(nil)
	tell(removed, 2)
}

// When all nodes of a cluster have moved, what it has noted of them is void: each is to be found where the
// configuration has it, or where it says itself.
func TestAMovedNodeIsLookedForWhereverItMayBe(t *testing.T) {
	w, network := plainWorld(t), &fakeTransport{dialed: map[int32]*link.End{}}
	self := link.NewSelf(link.Hello{Node: 1})
	host := w.parent.Spawn(t, "networked", HostSpec(Config{
		WAL: w.wal, Janitor: w.tidy, Log: zerolog.Nop(),
		Network: &Network{
			Peers: link.NewPeers(self, link.Options{Transport: network}), Nodes: []Peer{{2, "configured"}},
			Server: server.Config{Transport: network, Self: self, Log: zerolog.Nop()},
		},
	}))
	w.Run()
	for _, one := range []struct {
		tell any
		want string
	}{
		{SetPeers{Peers: []Peer{{2, "noted"}}}, "noted"},
		{nil, "configured"},
		{nil, "noted"},
		{link.Greeted{Hello: link.Hello{Node: 2, Raft: "announced", Instance: 5}}, "announced"},
		{nil, "configured"},
	} {
		if one.tell != nil {
			host.Tell(one.tell)
			w.Run()
		} else {
			network.dialed[2].Fail(errors.New("nobody is there"))
			w.Advance(time.Second)
		}
		if network.at != one.want {
			t.Fatalf("got %s dialed after %+v, want %s", network.at, one.tell, one.want)
		}
	}
}
