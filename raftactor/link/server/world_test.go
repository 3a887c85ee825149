package server_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestMain(m *testing.M) { kittest.VerifyMain(m) }

// patience is how long a test waits in virtual time for what must come.
const patience = 20 * time.Second

// world is the network of the nodes of one test.
type world struct {
	t      testing.TB
	memory *memnet.Network // nil: loopback TCP
}

// inMemory returns the network for a test in the virtual time of testing/synctest.
func inMemory(t testing.TB) *world {
	t.Cleanup(func() { time.Sleep(patience) }) // gRPC closes connections in the background, on timers
	return &world{t: t, memory: memnet.New()}
}

// loopback returns the network for benchmarks, and for tests of the sockets and timers of the kernel.
func loopback(t testing.TB) *world { return &world{t: t} }

func (w *world) listen(ctx context.Context, network, address string) (net.Listener, error) {
	if w.memory == nil {
		return new(net.ListenConfig).Listen(ctx, network, address)
	}
	return w.memory.Listen(ctx, network, address)
}

func (w *world) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if w.memory == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return w.memory.DialContext(ctx, network, address)
}

// newListener listens at a free port until the test ends.
func (w *world) newListener() net.Listener {
	w.t.Helper()
	l, err := w.listen(w.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = l.Close() })
	return l
}

// eventually waits until a condition holds, and reports whether it did before the deadline.
func eventually(condition func() bool) bool {
	for end := time.Now().Add(kittest.Deadline); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// receive returns the next value of a channel, or fails the test at the deadline.
func receive[T any](t testing.TB, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(kittest.Deadline):
		t.Fatalf("got no %T", value)
	}
	return value
}

// delivery is what a server was given of raft's messages.
type delivery struct {
	from     int32
	group    wal.GroupID
	messages []*raftpb.Message
}

// node is one node with a server, and with links to others once it is told of them.
type node struct {
	t       testing.TB
	id      int32
	system  *kit.System
	self    *link.Self
	peers   *link.Peers
	server  kit.Address
	address string
	config  server.Config

	events   *kittest.Probe // of server and links
	service  *kittest.Probe // link.ServiceMetadata
	returned *kittest.Probe

	mu        sync.Mutex
	delivered func(delivery)
}

func hello(id int32) link.Hello {
	return link.Hello{
		Node: id, Directory: fmt.Sprintf("directory-%d", id), State: link.Fresh, Build: "test", Feature: link.Feature,
		Instance: uint64(id) + 100,
	}
}

func (w *world) newNode(id int32, change ...func(*server.Config, *link.Options)) *node {
	t := w.t
	t.Helper()
	n := &node{t: t, id: id, system: kit.NewSystem(kit.SystemConfig{Logger: zerolog.Nop()})}
	t.Cleanup(n.system.Shutdown)
	n.self = link.NewSelf(hello(id))
	n.events = kittest.NewProbe(n.system, "events")
	n.service = kittest.NewProbe(n.system, "service")
	n.returned = kittest.NewProbe(n.system, "returned")
	n.delivered = func(delivery) {}
	n.config = server.Config{
		Address: "127.0.0.1:0", Self: n.self, Events: n.events.Address, Log: zerolog.Nop(),
		Services:  map[link.Service]kit.Address{link.ServiceMetadata: n.service.Address},
		Deliver:   n.deliver,
		Addresses: func(int32) []string { return []string{"127.0.0.1:1"} },
	}
	options := link.Options{Silence: 2 * kittest.Deadline} // silence ends no link before the test fails
	if w.memory != nil {
		n.config.Listen, options.Dial = w.listen, w.dial
	}
	for _, f := range change {
		f(&n.config, &options)
	}
	n.peers = link.NewPeers(n.self, options)
	n.serve()
	return n
}

// serve starts the server, at the address it had before if it had one.
func (n *node) serve() {
	n.t.Helper()
	n.server = n.system.Spawn(server.Name, server.Spec(n.config))
	bound := kittest.Expect[server.Bound](n.t, n.events, kittest.Deadline)
	if bound.Err != nil {
		n.t.Fatal(bound.Err)
	}
	n.address = bound.Addr.String()
	n.config.Address = n.address
}

// awaitFailure waits until an attempt of the node's only link has failed, of which no event tells.
func (n *node) awaitFailure() {
	n.t.Helper()
	if !eventually(func() bool { s := n.peers.States(); return len(s) > 0 && s[0].LastError != "" }) {
		n.t.Fatalf("got %+v, want an attempt that has failed", n.peers.States())
	}
	if s := n.peers.States()[0]; s.Connects != 0 {
		n.t.Fatalf("got %+v, want a link that was never up", s)
	}
}

func (n *node) deliver(from int32, group wal.GroupID, messages []*raftpb.Message) {
	n.mu.Lock()
	f := n.delivered
	n.mu.Unlock()
	f(delivery{from, group, messages})
}

// onDeliver replaces what is done with Raft messages.
func (n *node) onDeliver(f func(delivery)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delivered = f
}

// stop stops an actor and waits until it is gone.
func (n *node) stop(a kit.Address) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), kittest.Deadline)
	defer cancel()
	if err := n.system.StopAndWait(ctx, a); err != nil {
		n.t.Fatal(err)
	}
}

// dial starts a link to a node at an address.
func (n *node) dial(id int32, address string) kit.Address {
	return n.system.Spawn(link.Name(id), link.Spec(link.Config{
		Node: id, Address: address, Peers: n.peers, Events: n.events.Address, Log: zerolog.Nop(),
	}))
}

// until returns the next event of a type and drops the others that come before.
func until[T any](t testing.TB, p *kittest.Probe) T {
	t.Helper()
	for {
		if m, ok := kittest.Expect[any](t, p, kittest.Deadline).(T); ok {
			return m
		}
	}
}

// pair returns two nodes, the first linked to the second.
func (w *world) pair(change ...func(*server.Config, *link.Options)) (a, b *node, l kit.Address) {
	w.t.Helper()
	a, b = w.newNode(1, change...), w.newNode(2, change...)
	l = a.dial(2, b.address)
	until[link.Up](w.t, a.events)
	return a, b, l
}

// cable is a proxy that can be cut and frozen.
type cable struct {
	world    *world
	listener net.Listener
	to       string

	mu     sync.Mutex
	frozen chan struct{} // closed when it is thawed; nil: it flows
	conns  []net.Conn
}

func (w *world) newCable(to string) *cable {
	c := &cable{world: w, listener: w.newListener(), to: to}
	go c.accept()
	w.t.Cleanup(func() { _ = c.listener.Close(); c.thaw(); c.cut() })
	return c
}

func (c *cable) address() string { return c.listener.Addr().String() }

func (c *cable) accept() {
	for {
		near, err := c.listener.Accept()
		if err != nil {
			return
		}
		far, err := c.world.dial(context.Background(), "tcp", c.to)
		if err != nil {
			_ = near.Close()
			continue
		}
		c.mu.Lock()
		c.conns = append(c.conns, near, far)
		c.mu.Unlock()
		go c.copy(near, far)
		go c.copy(far, near)
	}
}

func (c *cable) copy(to, from net.Conn) {
	defer to.Close()
	b := make([]byte, 64<<10)
	for {
		n, err := from.Read(b)
		if err != nil {
			return
		}
		c.mu.Lock()
		frozen := c.frozen
		c.mu.Unlock()
		if frozen != nil {
			<-frozen
		}
		if _, err := to.Write(b[:n]); err != nil {
			return
		}
	}
}

func (c *cable) freeze() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.frozen = make(chan struct{})
}

func (c *cable) thaw() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.frozen != nil {
		close(c.frozen)
		c.frozen = nil
	}
}

func (c *cable) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close()
	}
	c.conns = nil
}

// appendTo returns an append with entries of these sizes.
func appendTo(index uint64, sizes ...int) *raftpb.Message {
	kind, to, from, term, logTerm := raftpb.MsgApp, uint64(2), uint64(1), uint64(3), uint64(3)
	before := index - 1
	m := &raftpb.Message{Type: &kind, To: &to, From: &from, Term: &term, LogTerm: &logTerm, Index: &before}
	for i, size := range sizes {
		at, entry := index+uint64(i), raftpb.EntryNormal
		m.Entries = append(m.Entries, &raftpb.Entry{
			Type: &entry, Term: &term, Index: &at, Data: make([]byte, size),
		})
	}
	return m
}

func heartbeat(commit uint64) *raftpb.Message {
	kind, to, from, term := raftpb.MsgHeartbeat, uint64(2), uint64(1), uint64(3)
	return &raftpb.Message{Type: &kind, To: &to, From: &from, Term: &term, Commit: &commit}
}

// chunks is a source of so many chunks of a size.
type chunks struct {
	left, size int
	fail       error
	closed     chan struct{}
}

func (p *chunks) Next() ([]byte, error) {
	if p.left == 0 {
		if p.fail != nil {
			return nil, p.fail
		}
		return nil, io.EOF
	}
	p.left--
	b := make([]byte, p.size)
	b[0] = byte(p.left)
	return b, nil
}

func (p *chunks) Close() { close(p.closed) }

var errBroken = errors.New("segment 12 is damaged")
