package link

import (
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
const directPong = 50

// DeferPong arranges for a node's ping to be answered along with the next ping to that node. It returns false
// if the link is down or a round-trip measurement is due; the caller then sends the pong at once.
func (p *Peers) DeferPong(node int32, number uint64) bool {
	one := p.peer(node)
	if one == nil || one.session.Load() == nil || one.pings.Add(1)%directPong == 0 {
		return false
	}
	one.deferredPong.Store(number)
	return true
}

// beat returns the items of one heartbeat: this node's WAL position if it has changed, a deferred pong, and a
// ping.
func (p *peer) beat(s *session) []wire.Item {
	items := s.positionUpdate()
	if number := p.deferredPong.Swap(0); number != 0 {
		items = append(items, wire.Item{Kind: wire.Pong, Number: number})
	}
	return append(items, s.ping())
}
