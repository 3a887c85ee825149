package memnet

import (
	"context"
	"net"
	"sync"
)

// Host is a simulated machine on a Network. Cut partitions it from the other hosts. Connections that were
// dialed with Network.DialContext come from no host, and are never affected.
type Host struct {
	network *Network
	name    string
}

// Host returns the simulated machine whose addresses have name as their HOST part.
func (n *Network) Host(name string) *Host { return &Host{n, name} }

// Listen opens a listener at the address HOST:PORT, exactly like Network.Listen.
func (h *Host) Listen(ctx context.Context, network, at string) (net.Listener, error) {
	return h.network.Listen(ctx, network, at)
}

// DialContext connects from this host to the listener at an address, like Network.DialContext. While either
// host is cut off, it blocks until Heal or until ctx ends.
func (h *Host) DialContext(ctx context.Context, _, at string) (net.Conn, error) {
	return h.network.dial(ctx, h.name, at)
}

// Cut partitions this host from all other hosts, as if its cable were pulled. Connections stay open. Both
// ends can write until the buffer is full, but receive nothing, not even that the other end has closed.
func (h *Host) Cut() { h.network.rewire(func(t *topology) { t.cut[h.name] = true }) }

// Heal ends the network partition that Cut began. Data that was written meanwhile is delivered, as after a
// TCP retransmission.
func (h *Host) Heal() { h.network.rewire(func(t *topology) { t.cut[h.name] = false }) }

// CutLink partitions two hosts from each other as Cut does, and leaves their other links alone. The link
// works again when heal has been called for each CutLink of it. Calling heal twice has no further effect.
func (h *Host) CutLink(other *Host) (heal func()) {
	ends := linkBetween(h.name, other.name)
	h.network.rewire(func(t *topology) { t.cutLinks[ends]++ })
	return sync.OnceFunc(func() { h.network.rewire(func(t *topology) { t.cutLinks[ends]-- }) })
}

// link has the names of two hosts in ascending order.
type link [2]string

func linkBetween(a, b string) link { return link{min(a, b), max(a, b)} }

// topology tracks the connections between hosts, and which hosts and links are cut. Network.mu guards it.
type topology struct {
	cut      map[string]bool
	cutLinks map[link]int
	conns    map[*hostConn]struct{}
	changed  chan struct{} // closed and replaced at each change
}

// hostConn is a connection between two hosts, until both sides have closed it.
type hostConn struct {
	hosts   [2]string
	streams [2]*stream
	open    int
}

func newTopology() topology {
	return topology{
		cut: make(map[string]bool), cutLinks: make(map[link]int), conns: make(map[*hostConn]struct{}),
		changed: make(chan struct{}),
	}
}

// interrupted reports whether a network partition separates two hosts.
func (b *topology) interrupted(from, to string) bool {
	return from != "" && from != to && (b.cut[from] || b.cut[to] || b.cutLinks[linkBetween(from, to)] > 0)
}

// rewire changes the topology, and applies the result to the open connections and the waiting dials.
func (n *Network) rewire(change func(*topology)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change(&n.topology)
	for one := range n.topology.conns {
		one.hold(n.topology.interrupted(one.hosts[0], one.hosts[1]))
	}
	close(n.topology.changed)
	n.topology.changed = make(chan struct{})
}

func (l *hostConn) hold(yes bool) {
	for _, s := range l.streams {
		s.hold(yes)
	}
}

// enter registers a connection between two hosts.
func (n *Network) enter(from, to string, client, server *conn) {
	if from == "" {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	one := &hostConn{hosts: [2]string{from, to}, streams: [2]*stream{client.in, client.out}, open: 2}
	n.topology.conns[one] = struct{}{}
	one.hold(n.topology.interrupted(from, to))
	for _, side := range []*conn{client, server} {
		side.leave = sync.OnceFunc(func() { n.leave(one) })
	}
}

func (n *Network) leave(one *hostConn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if one.open--; one.open == 0 {
		delete(n.topology.conns, one)
	}
}

// reach waits until no network partition separates two hosts, as TCP does by retransmitting its SYN.
func (n *Network) reach(ctx context.Context, from, to string) error {
	for {
		n.mu.Lock()
		interrupted, changed := n.topology.interrupted(from, to), n.topology.changed
		n.mu.Unlock()
		if !interrupted {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
