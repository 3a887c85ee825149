package placement

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// schedule marks the moves that start now. A node sends or receives at most Settings.MovesPerNode replicas at
// a time, and balancing and the growth of users' topics use only half of that, so that a repair need not
// wait for them.
func (m *model) schedule() {
	busy := m.runningMoves()
	// Repairs go first, because their partitions have fewer copies than they should.
	for _, repairs := range []bool{true, false} {
		for at := range m.moves {
			if move := &m.moves[at]; repairs == (move.Reason == image.ForRepair) {
				move.Start = m.starts(move, m.moved[at], busy)
			}
		}
	}
}

// startsRenewal limits the replicas that a node gets anew at a time. They are the learners that no move adds.
func (m *model) startsRenewal(to *node) bool {
	if m.learning == nil {
		m.learning = make(map[int32]int)
		for index := range m.partitions {
			p := &m.partitions[index]
			for _, id := range p.Learners {
				m.learning[id] += oneIf(!slices.Contains(image.BrokersOf(p.Adding), id))
			}
		}
	}
	m.learning[to.id]++
	return m.learning[to.id] <= m.MovesPerNode
}

// runningMoves counts the replicas that each node sends or receives. Moves by hand and moves that make no
// progress are left out, because they may never end.
func (m *model) runningMoves() map[*node]int {
	busy := make(map[*node]int)
	for index := range m.partitions {
		p := &m.partitions[index]
		if len(p.Adding) == 0 || p.Reason == image.ByHand || !m.led(p) {
			continue
		}
		for _, replica := range p.Adding {
			if to := m.byID[replica.Broker()]; !to.down() {
				busy[to]++
				busy[m.byID[p.Leader]] += oneIf(p.Leader != to.id)
			}
		}
	}
	return busy
}

// mayBeFull reports whether a node has not answered the question whether it has room for a partition.
func (m *model) mayBeFull(n *node, p *partition) bool {
	return p.Bytes > 0 && !n.Measured && n.Disk.Total == 0
}

// starts reports whether a move can start, and if so counts it in busy.
func (m *model) starts(move *Move, p *partition, busy map[*node]int) bool {
	if move.Kind == Witness {
		return p.witness == nil || p.witness.usable()
	}
	if move.Kind == Renewal {
		return !m.mayBeFull(m.byID[move.To[0]], p) && m.startsRenewal(m.byID[move.To[0]])
	}
	receivers := p.receivers()
	switch {
	case p.deferred:
		return false
	case len(receivers) == 0:
		return true
	case slices.ContainsFunc(receivers, func(n *node) bool { return !n.usable() || m.mayBeFull(n, p) }):
		return false
	case !m.led(p):
		return slices.ContainsFunc(p.Brokers(), func(id int32) bool { return m.byID[id].forced() })
	}
	limit, leader := m.MovesPerNode, m.byID[p.Leader]
	grows := move.Reason == image.ForGrowth && len(p.Adding) == 0
	unmeasured := func(n *node) bool { return !n.Measured } // A node that has just joined may have no room.
	if grows && (busy[leader]+len(receivers) > limit || slices.ContainsFunc(receivers, unmeasured)) {
		return false
	}
	optional := move.Reason == image.ForBalance || move.Reason == image.ForLeaderRacks
	if optional || grows && !kafkaconfig.GrowsWithCluster(p.topic.Name) {
		limit = (limit + 1) / 2
	}
	// The correction of a running move does not wait, because that move may be what the nodes are busy with.
	atLimit := func(n *node) bool { return busy[n] >= limit }
	if len(p.Adding) == 0 && (atLimit(leader) || slices.ContainsFunc(receivers, atLimit)) {
		return false
	}
	for _, n := range receivers {
		busy[n]++
		busy[leader]++
	}
	return true
}
