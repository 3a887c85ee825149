package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

const (
	// minObserved is how long the traffic has to be measured before it counts at all. A shorter sample mostly
	// shows which clients have just paused for a move, and leaders that follow it stay uneven for long.
	minObserved = SettleTime
	// observeTraffic is how long the traffic has to be measured before it alone moves leaders.
	observeTraffic = 5 * time.Minute
)

// balance plans the moves that even out the nodes, and returns the next state of the balancing.
//
//	state          condition                         what happens
//	not balancing  the replicas are very uneven      balancing starts
//	not balancing  the leaders are very uneven       the leaders are evened out, in this round
//	balancing      a move would help, or is running  replicas move
//	on request     a node moves between its shards   nothing
//	balancing      otherwise                         the leaders are evened out, and balancing ends
func (m *model) balance() image.Balancing {
	state := m.Image.Balancing()
	if !m.improves() {
		return image.NotBalancing
	}
	if len(m.moves) > 0 || !m.steady(state == image.BalancingOnRequest) {
		return state
	}
	// With three nodes, the only place for a replica of a partition with two is the node of its witness.
	nearest := sameRack
	if state == image.BalancingOnRequest || len(m.nodes) == 3 && m.Image.Broker(m.nodes[0].id).Rack == "" {
		nearest = sameNode
	}
	if state == image.NotBalancing && m.replicaBalancer(nearest).due() {
		state = image.BalancingAutomatically
	}
	for near := otherRack; near <= nearest && state != image.NotBalancing && len(m.moves) == 0; near++ {
		m.replicaBalancer(near).run()
	}
	if len(m.moves) > 0 || m.moving() || state == image.BalancingOnRequest && m.rearranging() {
		return state
	}
	leaders := m.leaderBalancer()
	if state != image.NotBalancing || m.Observed >= observeTraffic && leaders.due() {
		leaders.run()
	}
	if m.full() {
		return state
	}
	m.evenOutRacks()
	if slices.ContainsFunc(m.moves, func(move Move) bool { return move.Kind == Replicas }) {
		return state
	}
	return image.NotBalancing
}

// steady reports whether the sizes are known and the set of nodes is not changing. A rebalance on request
// does not wait for the latter, and leaves out the nodes that are not usable.
func (m *model) steady(requested bool) bool {
	return !slices.ContainsFunc(m.nodes, func(n *node) bool {
		settled := n.usable() && n.For >= SettleTime || n.Failed || n.excluded || n.State == image.Draining
		return n.usable() && !n.Measured || !settled && !requested
	})
}

// moving reports whether a move that an earlier plan started is still running. A move that has lost its
// leader together with a node does not count, because it may never end.
func (m *model) moving() bool {
	down := func(replica image.ReplicaID) bool { return m.byID[replica.Broker()].down() }
	for p := range m.each {
		if p.Reason != image.ByHand && (m.led(p) || !slices.ContainsFunc(p.Replicas, down)) {
			return true
		}
	}
	return false
}

// rearranging reports whether a node is still evening out its shards.
func (m *model) rearranging() bool {
	return slices.ContainsFunc(m.nodes, func(n *node) bool { return n.usable() && n.Rearranging })
}

// replicaBalancer evens out the bytes and the number of replicas.
//
// A move from a node that has received a replica in this plan, or to one that has given one away, may help
// only after that earlier move. If it started while the earlier one waits, the next plan could take it back,
// again and again. So such a move is deferred, and each of the others helps whichever of them start.
func (m *model) replicaBalancer(near towardsWitness) *balancer {
	gave, received := make(map[*node]bool), make(map[*node]bool)
	depends := func(from, to *node) bool { return received[from] || gave[to] }
	return m.newBalancer(dimension{
		unit: 1 << 20, worthwhile: 64 << 20,
		share:   func(n *node) *share { return &n.replicas },
		weight:  func(p *partition) int64 { return p.Bytes },
		holders: func(p *partition) []*node { return p.replicas },
		allowed: func(p *partition, from, to *node) bool {
			if p.move != 0 && depends(from, to) { // it would defer the move that the partition has already
				return false
			}
			return p.keepsSpread(from, to, near) && !to.impaired() && p.keepsRacks(from, to) &&
				!p.pinnedOn(from) && p.hasSpaceToBalance(from, to)
		},
		move: func(p *partition, from, to *node) {
			p.deferred = p.deferred || depends(from, to)
			gave[from], received[to] = true, true
			m.replace(p, from, to, image.ForBalance)
		},
	})
}

// hasSpaceToBalance reports whether a node has the space to take a replica for the sake of balance. If all
// disks are nearly full, one that is no fuller than the source still takes its share.
func (p *partition) hasSpaceToBalance(from, to *node) bool {
	v := to.volumeFor(p.Bytes)
	return v.hasRoom(p.Bytes) ||
		v.keepsLimit(p.Bytes) && v.percent(p.Bytes) <= cmp.Or(p.volumeOn(from), from.volumeFor(0)).percent(0)+1
}

// leaderBalancer evens out the traffic and the number of preferred leaders.
func (m *model) leaderBalancer() *balancer {
	return m.newBalancer(dimension{
		unit: 1 << 10, worthwhile: 256 << 10, free: true,
		share:   func(n *node) *share { return &n.leaders },
		weight:  func(p *partition) int64 { return p.Traffic },
		holders: func(p *partition) []*node { return p.replicas[:1] },
		allowed: func(p *partition, from, to *node) bool {
			return to.Fitness == Fit && slices.Contains(p.replicas, to) && p.keepsRacks(from, to)
		},
		move: func(p *partition, _, to *node) { m.prefer(p, to, image.ForBalance) },
	})
}

// prefer makes the replica on a node the preferred leader of its partition.
func (m *model) prefer(p *partition, leader *node, reason image.Reason) {
	next := slices.Clone(p.replicas)
	next[slices.Index(next, leader)] = next[0]
	next[0] = leader
	m.assign(p, next, Leader, reason)
}
