package chaos

import (
	"context"
	"net"
	"path/filepath"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/storage/vfs"
)

// latency is how long things take in virtual time, in which computing takes none. Without it each request would be
// over in the instant in which it began, so that no kill would find one under way. And a client or an actor that
// retries at once until a timer has repaired something would keep the clock from reaching that timer.
type latency struct {
	network time.Duration // of a dial and of each read from a connection
	fsync   time.Duration // of the write-ahead log
	turns   time.Duration // of turnsPerPause turns of actors together
}

var usualLatency = latency{network: 250 * time.Microsecond, fsync: time.Millisecond, turns: time.Millisecond}

// turnsPerPause is how many turns share one pause, because a pause in each would keep actors from running concurrently.
const turnsPerPause = 250

// chargeTurn runs in the turns of all actors of a world.
func (w *world) chargeTurn() {
	if w.turns.Add(1)%turnsPerPause == 0 {
		time.Sleep(w.latency.turns)
	}
}

// network is a network in memory with a latency.
type network struct {
	memory  broker.Network
	latency *latency
}

// Listen implements broker.Network.
func (n *network) Listen(ctx context.Context, kind, address string) (net.Listener, error) {
	listener, err := n.memory.Listen(ctx, kind, address)
	if err != nil {
		return nil, err
	}
	return delayedListener{listener, n.latency.network}, nil
}

// DialContext implements broker.Network.
func (n *network) DialContext(ctx context.Context, kind, address string) (net.Conn, error) {
	time.Sleep(n.latency.network)
	conn, err := n.memory.DialContext(ctx, kind, address)
	if err != nil {
		return nil, err
	}
	return newDelayedConn(conn, n.latency.network), nil
}

type delayedListener struct {
	net.Listener
	latency time.Duration
}

// Accept implements net.Listener.
func (l delayedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return newDelayedConn(conn, l.latency), nil
}

// delayedConn delays the reader and not the writer, which may hold a mutex. A failed write ends the delays,
// because gRPC then holds a mutex until the reader has seen the failure too.
type delayedConn struct {
	net.Conn
	latency time.Duration
	intact  context.Context
	fail    context.CancelFunc
}

func newDelayedConn(conn net.Conn, latency time.Duration) delayedConn {
	intact, fail := context.WithCancel(context.Background())
	return delayedConn{conn, latency, intact, fail}
}

// Write implements net.Conn.
func (c delayedConn) Write(from []byte) (int, error) {
	n, err := c.Conn.Write(from)
	if err != nil {
		c.fail()
	}
	return n, err
}

// Read implements net.Conn.
func (c delayedConn) Read(into []byte) (int, error) {
	n, err := c.Conn.Read(into)
	pause(c.intact, c.latency)
	return n, err
}

// CloseWrite ends this side's direction, as a TCP connection can.
func (c delayedConn) CloseWrite() error {
	return c.Conn.(interface{ CloseWrite() error }).CloseWrite()
}

func isWALSync(op vfs.Op) bool {
	return op.Kind == vfs.OpSync && filepath.Base(filepath.Dir(op.Name)) == "wal" &&
		filepath.Ext(op.Name) != ".tmp"
}

// delaySync delays each fsync of the write-ahead log. Other files are synced under mutexes, where a delay
// would stop the virtual clock.
func (w *world) delaySync(op vfs.Op) error {
	if isWALSync(op) {
		time.Sleep(w.latency.fsync)
	}
	return nil
}
