package link

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Each of two nodes pings the other on the connection that it has made. Most pongs need no message of their
// own: a ping that has come in is answered in the frame of the next ping that goes out anyway.
//
//	node 1                       node 2
//	Ping 7 ────────────────────►            on the connection of node 1
//	       ◄──────────────────── Pong 7, Ping 3        on that of node 2
//	Pong 3, Ping 8 ────────────►
//
// So a pair of idle nodes exchanges two frames per beat and not four. A pong proves the same: the ping went
// one way, and the pong came the other way. One ping in every directPong is answered at once on its own
// connection, which measures the round trip; and all are while there is no connection the other way.

// directPong is the interval, in pings, at which a ping is answered at once: every five seconds.
const directPong = 40

// DeferPong arranges for a node's ping to be answered along with the next ping to that node. It returns false
// if the link is down or a round-trip measurement is due; the caller then sends the pong at once.
func (p *Peers) DeferPong(node int32, number uint64) bool {
	one := p.peer(node)
	if one == nil || one.pings.Add(1)%directPong == 0 || one.session.Load() == nil {
		return false
	}
	one.deferredPong.Store(number)
	return true
}

// beat sends a new WAL position, and returns the items of one heartbeat: a deferred pong, this node's health
// and a ping. They are valid until the next heartbeat.
func (p *peer) beat(s *session) []wire.Item {
	s.maybeSendPosition()
	items := s.beatItems[:0]
	if number := p.deferredPong.Swap(0); number != 0 {
		items = append(items, wire.Item{Kind: wire.Pong, Number: number})
	}
	if p.health != nil {
		items = append(items, wire.Item{Kind: wire.Notice, Service: uint8(ServiceHealth), Body: p.health()})
	}
	return append(items, s.ping())
}

// Contact describes both directions of the traffic with a peer.
type Contact struct {
	Node     int32
	Up       bool   // The link from this node is up.
	Instance uint64 // identifies the peer's process while the link is up
	Answers  int64  // changes whenever the peer answers on that link
	Pings    uint64 // changes whenever a ping arrives on the peer's own link
}

// Contacts describes all peers, in ascending order.
func (p *Peers) Contacts() []Contact {
	table := *p.table.Load()
	contacts := make([]Contact, 0, len(table))
	for node, peer := range table {
		contact := Contact{Node: node, Pings: peer.pings.Load()}
		if s := peer.session.Load(); s != nil {
			contact.Up, contact.Instance, contact.Answers = true, s.hello.Instance, s.failureDetector.last.Load()
		}
		contacts = append(contacts, contact)
	}
	slices.SortFunc(contacts, func(a, b Contact) int { return cmp.Compare(a.Node, b.Node) })
	return contacts
}
