package sim

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc/mem"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/server"
	frames "github.com/chronik-go/chronik/raftactor/link/wire"
)

var (
	errRefused = errors.New("connection refused")
	errReset   = errors.New("connection reset by peer")
	errNoHello = fmt.Errorf("peer has not answered the hello within %v", link.HelloTimeout)
)

// wire is the simulated network between nodes. Like TCP, a connection keeps each stream in order and loses no
// frame while it lasts. Frames are delayed, may be overtaken by those of another stream, and are held during
// a network partition. Raft messages are also dropped and duplicated, which Raft must tolerate.
type wire struct {
	world      *world
	endpoints  map[string]*endpoint
	conns      []*conn
	dirty      []*conn
	blocked    map[[2]int32]bool // from, to
	undialable map[[2]int32]bool // from, to; connections that were dialled the other way still work
	least      time.Duration     // on the way
	most       time.Duration
	lose       float64 // messages of raft
	double     float64
	pulls      int
	copied     int           // bytes that pulls have brought
	sent       int           // messages between nodes, without heartbeats
	chunkTime  time.Duration // see options.chunkTime
	resets     bool          // every crash resets the connections of its node, as kill -9 does
}

// endpoint is the peer listener of a process.
type endpoint struct {
	process  *process
	acceptor *server.Listener
}

func newWire(w *world) *wire {
	return &wire{
		world: w, endpoints: map[string]*endpoint{}, blocked: map[[2]int32]bool{}, least: 50 * time.Microsecond,
		most: 500 * time.Microsecond, chunkTime: w.options.chunkTime, undialable: map[[2]int32]bool{},
	}
}

// open reports whether anything gets from one node to another.
func (w *wire) open(from, to int32) bool { return !w.blocked[[2]int32{from, to}] }

func (w *wire) delay() time.Duration { return w.world.scheduler.between(w.least, w.most) }

// later calls f after the time that a packet takes.
func (w *wire) later(f func()) { w.world.scheduler.after(w.delay(), f) }

// flush sends what has been given to connections since the last time.
func (w *wire) flush() {
	for len(w.dirty) > 0 {
		dirty := w.dirty
		w.dirty = nil
		for _, c := range dirty {
			c.dirty = false
			c.flush()
		}
	}
}

// heal delivers the frames that were held back on links that are open again.
func (w *wire) heal() {
	for _, c := range w.conns {
		for i := range c.lanes {
			c.release(&c.lanes[i])
		}
	}
}

// cut ends all connections of a crashed process. Half of the time the peers see a reset, as after a kill.
// Otherwise they see only silence, as after a power loss.
func (w *wire) cut(l *process) {
	for address, d := range w.endpoints {
		if d.process == l {
			delete(w.endpoints, address)
		}
	}
	told := w.world.scheduler.chance(0.5) || w.resets
	for _, c := range slices.Clone(w.conns) {
		switch {
		case c.from == l:
			c.hungUp(told)
		case c.to == l && told:
			w.later(func() { c.fail(errReset) })
		case c.to == l:
			c.peerConn = nil
		}
	}
}

// port is the transport of one process.
type port struct{ process *process }

// Listen implements server.Transport.
func (p *port) Listen(at string, acceptor *server.Listener) (net.Addr, error) {
	p.process.node.world.wire.endpoints[at] = &endpoint{p.process, acceptor}
	return address(at), nil
}

// Shut implements server.Transport.
func (p *port) Shut(acceptor *server.Listener) {
	w := p.process.node.world.wire
	for at, d := range w.endpoints {
		if d.acceptor == acceptor {
			delete(w.endpoints, at)
		}
	}
	for _, c := range slices.Clone(w.conns) {
		if c.to == p.process {
			w.later(func() { c.fail(errReset) })
		}
	}
}

// Now implements link.Transport.
func (p *port) Now() time.Time { return p.process.node.world.scheduler.now }

// Dial implements link.Transport.
func (p *port) Dial(at string, end *link.End) {
	w := p.process.node.world.wire
	c := &conn{wire: w, from: p.process, end: end, node: end.Node()}
	for i := range c.lanes {
		c.lanes[i] = lane{from: p.process.node.id, to: c.node}
	}
	c.lanes[answers] = lane{from: c.node, to: p.process.node.id}
	w.conns = append(w.conns, c)
	greet := end.Greet()
	w.world.scheduler.after(link.HelloTimeout, func() {
		if !c.linked {
			c.fail(errNoHello)
		}
	})
	w.later(func() { c.sendHello(at, greet) })
}

// HangUp implements link.Transport.
func (p *port) HangUp(end *link.End) {
	w := p.process.node.world.wire
	for _, c := range w.conns {
		if c.end == end {
			c.hungUp(true)
			return
		}
	}
}

// The streams of a connection.
const (
	control = iota
	bulk
	answers
)

// conn is a connection, or the attempt to get one.
type conn struct {
	wire     *wire
	from, to *process // to: nil until it has come in
	node     int32
	end      *link.End
	peerConn *server.PeerConn
	lanes    [3]lane
	linked   bool // both sides have said hello
	over     bool
	dirty    bool
}

// lane is one stream of a connection in one direction.
type lane struct {
	from, to int32
	last     time.Time // when the last frame that was sent arrives
	held     []func()  // what has arrived at a way that is blocked
}

// sendHello brings the hello to the node that is dialled.
func (c *conn) sendHello(at string, greet frames.Item) {
	w := c.wire
	d := w.endpoints[at]
	if c.node == link.AnyNode && d != nil { // A discovery request names only an address.
		c.node = d.process.node.id
	}
	switch {
	case c.over, w.undialable[[2]int32{c.from.node.id, c.node}]:
		return
	case !w.open(c.from.node.id, c.node) || !w.open(c.node, c.from.node.id), d != nil && d.process.frozen:
		return // the time for the hello runs out
	case d == nil:
		w.later(func() { c.fail(errRefused) })
		return
	}
	answer, peerConn := d.acceptor.Enter(greet, c.mark, func() { w.later(func() { c.fail(errReset) }) })
	c.to, c.peerConn = d.process, peerConn
	w.later(func() { c.answerHello(answer) })
}

// answerHello delivers the response to the hello to the node that dialled.
func (c *conn) answerHello(answer []frames.Item) {
	if c.over || c.from.dead {
		return
	}
	if len(answer) == 0 {
		c.fail(errReset)
		return
	}
	if err := c.end.Welcome(answer, c.mark); err != nil {
		c.fail(err)
		return
	}
	c.linked = true
	c.beat()
}

// beat sends periodic heartbeats, and fails the connection if the peer is silent.
func (c *conn) beat() {
	if c.over || c.from.dead {
		return
	}
	if !c.from.frozen {
		if err := c.end.Beat(); err != nil {
			c.fail(err)
			return
		}
	}
	// Less often than over a real network, which is enough to find a silent peer: beats are much of a run's work.
	c.wire.world.scheduler.after(max(link.DefaultSilence, c.wire.world.options.peerSilence)*2/5, c.beat)
}

// fail ends the connection for the side that has dialled.
func (c *conn) fail(err error) {
	if c.over {
		return
	}
	c.end.Fail(err)
	c.hungUp(true)
}

// hungUp closes the connection. If told is set, the accepting side is notified.
func (c *conn) hungUp(told bool) {
	if c.over {
		return
	}
	c.over = true
	c.wire.conns = slices.DeleteFunc(c.wire.conns, func(other *conn) bool { return other == c })
	peerConn, to := c.peerConn, c.to
	if peerConn == nil || !told {
		return
	}
	c.wire.later(func() {
		if !to.dead {
			peerConn.Leave()
		}
	})
}

// mark schedules the connection for the next flush.
func (c *conn) mark() {
	if !c.dirty {
		c.dirty = true
		c.wire.dirty = append(c.wire.dirty, c)
	}
}

func (c *conn) flush() {
	if c.over {
		return
	}
	if c.linked {
		c.send(control, c.end.Control())
		c.send(bulk, c.end.Bulk())
	}
	if c.peerConn != nil && !c.to.dead {
		c.send(answers, c.peerConn.Answers())
	}
}

// send lets a frame go. It is encoded now and decoded when it arrives, as on a real network.
func (c *conn) send(stream int, items []frames.Item) {
	w, s := c.wire, c.wire.world.scheduler
	items = w.dropAndDuplicate(items)
	if len(items) == 0 {
		return
	}
	for i := range items {
		if !isHeartbeat(&items[i]) {
			w.sent++
		}
	}
	data, err := frames.Codec{}.Marshal(&frames.Frame{Items: items})
	if err != nil {
		panic(fmt.Sprintf("BUG: got %v, want a frame", err))
	}
	l := &c.lanes[stream]
	at := s.now.Add(w.delay())
	if at.Before(l.last) {
		at = l.last
	}
	l.last = at
	s.after(at.Sub(s.now), func() { c.arrive(stream, func() { c.deliver(stream, data) }) })
}

// isHeartbeat reports whether an item is a ping, its answer, or the health report that goes with it.
func isHeartbeat(item *frames.Item) bool {
	return item.Kind == frames.Ping || item.Kind == frames.Pong ||
		item.Kind == frames.Notice && item.Service == uint8(link.ServiceHealth)
}

// dropAndDuplicate drops and duplicates Raft messages at random.
func (w *wire) dropAndDuplicate(items []frames.Item) []frames.Item {
	if w.lose == 0 && w.double == 0 {
		return items
	}
	var spoilt []frames.Item
	for _, item := range items {
		if item.Kind == frames.Raft && w.world.scheduler.chance(w.lose) {
			continue
		}
		spoilt = append(spoilt, item)
		if item.Kind == frames.Raft && w.world.scheduler.chance(w.double) {
			spoilt = append(spoilt, item)
		}
	}
	return spoilt
}

// arrive delivers a frame, or holds it while the link is blocked or the receiver is frozen.
func (c *conn) arrive(stream int, deliver func()) {
	l := &c.lanes[stream]
	receiver := c.to
	if stream == answers {
		receiver = c.from
	}
	if len(l.held) > 0 || !c.wire.open(l.from, l.to) || receiver.frozen {
		l.held = append(l.held, deliver)
		return
	}
	deliver()
}

// release delivers what a stream has held, a little later.
func (c *conn) release(l *lane) {
	if len(l.held) == 0 || !c.wire.open(l.from, l.to) {
		return
	}
	c.wire.later(func() {
		held := l.held
		l.held = nil
		for _, deliver := range held {
			deliver()
		}
	})
}

func (c *conn) deliver(stream int, data mem.BufferSlice) {
	if c.over {
		return
	}
	var frame frames.Frame
	if err := (frames.Codec{}).Unmarshal(data, &frame); err != nil {
		panic(fmt.Sprintf("BUG: got %v, want the frame that was sent", err))
	}
	data.Free() // as gRPC does
	var err error
	switch {
	case stream == answers:
		if !c.linked || c.from.dead {
			return
		}
		err = c.end.Receive(frame.Items)
	case c.peerConn == nil || c.to.dead:
		return
	default:
		err = c.peerConn.Receive(frame.Items)
	}
	if err != nil {
		c.fail(err)
	}
}

// Pull implements link.Transport.
func (p *port) Pull(
	at string, request frames.Item, arrived func([]byte), ended func(error),
) applier.Stream {
	w := p.process.node.world.wire
	w.pulls++
	one := &snapshotTransfer{wire: w, process: p.process, arrived: arrived, ended: ended}
	w.later(func() { one.begin(at, request) })
	return one
}
