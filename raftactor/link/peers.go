package link

import (
	"cmp"
	"context"
	"crypto/tls"
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link/secret"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/wal"
)

// Options configure all links of a node.
type Options struct {
	Queue   int64                 // bytes that may wait for one peer; 0 for DefaultQueue
	Silence time.Duration         // time without traffic after which a peer is down; 0 for DefaultSilence
	TLS     *tls.Config           // nil: no TLS; its GetConfigForClient, if it has one, gives the newest
	Secret  secret.Secret         // shared secret that peers must know on connections without TLS
	Metrics prometheus.Registerer // nil: no metrics
	// AllowPlaintext lets a node with TLS also connect, in both directions, with peers that have none.
	AllowPlaintext bool
	// Connections is the number of connections for appends to each peer. 0 means one for four CPUs, at most 8.
	Connections int
	// Dial connects to a peer; nil: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Past tracks the durable WAL positions of this node and its peers. It may be nil.
	Past PositionTracker
	// Transport, if not nil, replaces gRPC.
	Transport Transport
	// Health returns the body of a notice for ServiceHealth, which is sent with each ping. It is called on the
	// goroutines that send the pings, and may be nil.
	Health func() []byte
}

// PositionTracker records the durable WAL positions of data directories. Peers exchange these to detect a
// directory that was rolled back to an older copy. *datadir.Dir implements it. It must be safe for concurrent
// use.
type PositionTracker interface {
	// Mark returns the position of this node's directory.
	Mark() datadir.Mark
	// Verify returns an error if the peer by has seen a position that this node's directory does not include,
	// which means that this node has lost data.
	Verify(seen datadir.Mark, by int32) error
	// Seen returns the last recorded position of a peer's directory, and Note records a new one.
	Seen(node int32, directory string) datadir.Mark
	Note(node int32, directory string, positionUpdate datadir.Mark)
}

// Defaults of Options.
const (
	DefaultQueue   = 64 << 20
	DefaultSilence = 500 * time.Millisecond
)

// Peers knows all links of this node. Any goroutine may use it; the links keep it up to date.
type Peers struct {
	self               *Self
	options            Options
	table              atomic.Pointer[map[int32]*peer] // replaced, never changed
	heartbeatScheduler heartbeatScheduler
	dials              atomic.Uint64 // numbers the attempts of all links, so that peers can order them
	traffic            traffic
}

// NewPeers returns a table without links.
func NewPeers(self *Self, options Options) *Peers {
	if options.Queue <= 0 {
		options.Queue = DefaultQueue
	}
	if options.Silence <= 0 {
		options.Silence = DefaultSilence
	}
	if options.Connections <= 0 {
		options.Connections = defaultConnections()
	}
	options.Connections = min(options.Connections, wire.MaxBulkConnections-1) // One is for small messages.
	p := &Peers{
		self: self, options: options, heartbeatScheduler: heartbeatScheduler{virtual: options.Dial != nil},
	}
	p.table.Store(&map[int32]*peer{})
	p.traffic.byNode.Store(&map[int32]*byteCounts{})
	if options.Metrics != nil {
		options.Metrics.MustRegister(collector{p})
	}
	return p
}

// Past returns Options.Past.
func (p *Peers) Past() PositionTracker { return p.options.Past }

// Secret returns the shared secret for connections without TLS, in both directions.
func (p *Peers) Secret() secret.Secret { return p.options.Secret }

// AllowsPlaintext returns Options.AllowPlaintext. p may be nil.
func (p *Peers) AllowsPlaintext() bool { return p != nil && p.options.AllowPlaintext }

// Self returns the holder of this node's hello.
func (p *Peers) Self() *Self { return p.self }

// Send sends messages of a group to the node, after those that the same goroutine has sent before: the
// appends of one group keep their order, and so do all other messages. It never waits. It returns false if at
// least one message was dropped because the link is down or its queue is full. Sent messages may still be
// lost. The messages and their entries are read until they are sent, and must not change any more.
func (p *Peers) Send(node int32, group wal.GroupID, messages []*raftpb.Message) bool {
	one := p.peer(node)
	return one != nil && one.send(group, messages)
}

// Alive reports whether the link to the node is up. The node itself is alive.
func (p *Peers) Alive(node int32) bool {
	if node == p.self.Hello().Node {
		return true
	}
	one := p.peer(node)
	return one != nil && one.session.Load() != nil
}

// Leaving reports whether the node has announced its controlled shutdown. It keeps working as long as its
// link is up.
func (p *Peers) Leaving(node int32) bool {
	one := p.peer(node)
	return one != nil && one.leaving.Load()
}

// Closed returns when the last connection to the node was closed, as happens when its process exits. It
// returns the zero time if the link is up, was never up, or went down through a heartbeat timeout.
func (p *Peers) Closed(node int32) time.Time {
	if one := p.peer(node); one != nil {
		if at := one.closed.Load(); at != 0 {
			return time.Unix(0, at)
		}
	}
	return time.Time{}
}

// MissingRefuse reports whether each node without a link refuses connections, as after its process has ended.
func (p *Peers) MissingRefuse() bool {
	return !slices.ContainsFunc(p.States(), func(s Status) bool {
		return s.Phase != Linked && !strings.Contains(s.LastError, "connection refused") // gRPC keeps only text.
	})
}

// Hello returns the hello of the node when its link came up, or false if the link is down.
func (p *Peers) Hello(node int32) (Hello, bool) {
	if one := p.peer(node); one != nil {
		if s := one.session.Load(); s != nil {
			return s.hello, true
		}
	}
	return Hello{}, false
}

// Link returns the address of the link to the node, the zero address if there is none.
func (p *Peers) Link(node int32) kit.Address {
	if one := p.peer(node); one != nil {
		return one.link
	}
	return kit.Address{}
}

// Nodes returns the nodes to which there are links, up or not, in ascending order.
func (p *Peers) Nodes() []int32 { return slices.Sorted(maps.Keys(*p.table.Load())) }

// Status is the state of one link.
type Status struct {
	Node                     int32
	Phase                    Phase
	Address                  string
	RTT                      time.Duration // of pings, smoothed; 0 before the first
	QueueBytes               int64
	Drops                    uint64 // Raft messages and notices that were not sent
	Connects                 uint64 // how often the link came up
	BytesSent, BytesReceived uint64
	Build                    string // of the peer, while the link is up
	LastError                string // why it was down last, "" if it never was
}

// Phase is the state of a link.
type Phase string

// Phases.
const (
	Waiting Phase = "waiting" // for its backoff, or for an address
	Dialing Phase = "dialing"
	Linked  Phase = "up"
)

// States returns the state of all links, in ascending order of nodes.
func (p *Peers) States() []Status {
	table := *p.table.Load()
	states := make([]Status, 0, len(table))
	for _, one := range table {
		states = append(states, one.status())
	}
	slices.SortFunc(states, func(a, b Status) int { return cmp.Compare(a.Node, b.Node) })
	return states
}

func (p *Peers) peer(node int32) *peer { return (*p.table.Load())[node] }

// add makes the peer of a new link. A rebuilt link gets a new one.
func (p *Peers) add(node int32, link kit.Address) *peer {
	one := &peer{node: node, link: link, health: p.options.Health, byteCounts: p.traffic.of(node)}
	one.phase.Store(Waiting)
	p.change(func(table map[int32]*peer) { table[node] = one })
	return one
}

// remove forgets the peer of a link that stops.
func (p *Peers) remove(one *peer) {
	p.change(func(table map[int32]*peer) {
		if table[one.node] == one {
			delete(table, one.node)
		}
	})
}

func (p *Peers) change(change func(map[int32]*peer)) {
	for {
		old := p.table.Load()
		table := maps.Clone(*old)
		change(table)
		if p.table.CompareAndSwap(old, &table) {
			return
		}
	}
}

// peer is the published state of a link.
type peer struct {
	node    int32
	link    kit.Address
	health  func() []byte           // Options.Health
	session atomic.Pointer[session] // nil while the link is down

	phase     atomic.Value // Phase
	address   atomic.Value // string
	lastError atomic.Value // string
	rtt       atomic.Int64 // nanoseconds
	closed    atomic.Int64 // what Closed returns, in nanoseconds since 1970; 0: zero

	leaving atomic.Bool // what Leaving returns

	asked  atomic.Pointer[string] // the directory whose WAL position a refusing peer asked for
	tooOld atomic.Uint64          // the Hello.Instance of a process that probeRelease has found too old

	deferredPong atomic.Uint64 // number of the newest ping of the peer that has no pong yet; 0: none
	pings        atomic.Uint64 // pings received from the peer

	drops, connects atomic.Uint64
	*byteCounts
}

// isAppend includes MsgProp, in which replicas without a leader pass entries on.
func isAppend(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgApp || m.GetType() == raftpb.MsgProp
}

func isNoAppend(m *raftpb.Message) bool { return !isAppend(m) }

func (p *peer) send(group wal.GroupID, messages []*raftpb.Message) bool {
	s := p.session.Load()
	if s == nil {
		p.drops.Add(uint64(len(messages)))
		return false
	}
	appends := 0
	for _, m := range messages {
		if isAppend(m) {
			appends++
		}
	}
	dropped := 0
	if appends > 0 {
		dropped += s.appends(group).AddRaft(group, messages, isAppend)
	}
	if appends < len(messages) {
		dropped += s.control.AddRaft(group, messages, isNoAppend)
	}
	p.drops.Add(uint64(dropped))
	return dropped == 0
}

func (p *peer) status() Status {
	s := Status{
		Node: p.node, RTT: time.Duration(p.rtt.Load()), Drops: p.drops.Load(), Connects: p.connects.Load(),
		BytesSent: p.bytesSent.Load(), BytesReceived: p.bytesReceived.Load(),
	}
	s.Phase, _ = p.phase.Load().(Phase)
	s.Address, _ = p.address.Load().(string)
	s.LastError, _ = p.lastError.Load().(string)
	if session := p.session.Load(); session != nil {
		s.QueueBytes, s.Build = session.waiting(), session.hello.Build
	}
	return s
}
