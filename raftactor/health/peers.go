package health

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/chronik-go/chronik/raftactor/link"
)

const (
	// minOneWay is how long a peer must answer without pinging until it counts as unable to dial. Its link
	// follows ours within a round trip.
	minOneWay = 700 * time.Millisecond
	// minIndirect is how long a third node must have been reporting a peer that this node misses. When the peer
	// has died, the third node notices within that time.
	minIndirect = 700 * time.Millisecond
)

// peer is the state of the observation of another node. Times are those of model.now.
type peer struct {
	contact   link.Contact
	instance  uint64  // of the process that was last Linked
	report    *report // nil while no pings arrive
	body      []byte  // the encoded report
	reported  time.Duration
	mute      time.Duration // for how long it has answered without pinging
	relayed   time.Duration // for how long only third nodes have been linked to it
	reach     Reach
	via       int32
	vanished  bool // It was lost while this node kept its other links.
	probation probation
}

func (m *model) peer(node int32) *peer {
	if at := slices.IndexFunc(m.peers, func(p *peer) bool { return p.contact.Node == node }); at >= 0 {
		return m.peers[at]
	}
	return nil
}

// receive stores the report of a peer, and reports whether it has another grade than the one before.
func (m *model) receive(from int32, body []byte) bool {
	p := m.peer(from)
	if p == nil {
		return false
	}
	if p.reported = m.now; p.report != nil && bytes.Equal(body, p.body) {
		return false
	}
	m.hasNews = true
	before, decoded := p.report, new(report)
	if err := json.Unmarshal(body, decoded); err != nil {
		p.report = nil
		return false
	}
	decoded.Grade = min(max(decoded.Grade, Healthy), Stalled)
	p.report, p.body = decoded, bytes.Clone(body)
	return before != nil && before.Grade != decoded.Grade
}

func (m *model) oneWayAfter() time.Duration { return max(minOneWay, m.limits.Silence) }

// observeLinks works out the Reach of all peers.
func (m *model) observeLinks(contacts []link.Contact, elapsed time.Duration) {
	peers := make([]*peer, len(contacts))
	for i, contact := range contacts {
		p := m.peer(contact.Node)
		if p == nil {
			p = new(peer)
		}
		if contact.Pings != p.contact.Pings {
			p.mute = 0
		} else if contact.Up && contact.Answers != p.contact.Answers {
			p.mute += elapsed
		}
		if m.now-p.reported > m.oneWayAfter() {
			p.report = nil
		}
		switch peers[i], p.contact = p, contact; {
		case contact.Up && p.mute < m.oneWayAfter():
			p.reach = Linked
		case contact.Up || p.report != nil:
			p.reach = OneWay
		default:
			p.reach = Down
		}
	}
	m.peers = peers
	for _, p := range peers {
		if via := m.thirdNode(p); via == nil {
			p.relayed, p.via = 0, 0
		} else if p.relayed += elapsed; p.relayed >= minIndirect {
			p.reach, p.via = Indirect, via.contact.Node
		}
	}
}

// thirdNode returns a peer that is linked to this node and to p, unless p itself is linked.
func (m *model) thirdNode(p *peer) *peer {
	if p.reach == Linked {
		return nil
	}
	for _, via := range m.peers {
		if via.reach == Linked && via.report != nil {
			if _, linked := via.report.Links[p.contact.Node]; linked {
				return via
			}
		}
	}
	return nil
}

// links returns report.Links of this node.
func (m *model) links() map[int32]int {
	links := make(map[int32]int, len(m.peers))
	for _, p := range m.peers {
		if p.reach == Linked {
			links[p.contact.Node] = 0
			if p.report != nil {
				links[p.contact.Node] = len(p.report.Links)
			}
		}
	}
	return links
}

// unwell returns report.Unwell of this node.
func (m *model) unwell() map[int32]Grade {
	grades := make(map[int32]Grade)
	for _, p := range m.peers {
		if p.reach == Linked && p.report != nil && p.report.Grade != Healthy {
			grades[p.contact.Node] = p.report.Grade
		}
	}
	return grades
}

// describe returns the health of a peer. A peer that vanishes and comes back as the same process was frozen
// or cut off, which is a lapse. If this node has lost most of its links too, the fault may be its own.
func (m *model) describe(p *peer) Node {
	node := Node{ID: p.contact.Node, Reach: p.reach, Via: p.via, CannotDial: p.mute >= m.oneWayAfter()}
	if via := m.peer(p.via); p.reach == Indirect && via.report != nil {
		node.Grade = min(max(via.report.Unwell[node.ID], Healthy), Stalled)
		node.Controls = via.report.Controller != nil && *via.report.Controller == node.ID
	}
	if p.report != nil {
		node.Grade, node.Causes = p.report.Grade, p.report.Causes
	}
	lapsing := node.Grade >= Impaired || p.probation.lapsing && p.reach < Indirect
	switch {
	case p.reach == Linked:
		lapsing = lapsing || p.vanished && p.instance == p.contact.Instance
		p.vanished, p.instance = false, p.contact.Instance
	case 2*len(m.own.Links) < len(m.peers) || m.paused.within(m.now, settleTime):
		p.vanished, p.instance = false, 0
	default:
		p.vanished = p.reach != Indirect && (p.vanished || p.relayed == 0)
	}
	if node.Probation = p.probation.observe(m.now, lapsing); node.Probation > 0 {
		node.Grade = max(node.Grade, OnProbation)
	}
	node.Lapses = p.probation.lapses
	return node
}
