package placement

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// placeWitnesses assigns the missing witnesses, and replaces those that are on the wrong node or rack.
func (m *model) placeWitnesses() {
	for p := range m.each {
		if p.move == 0 && len(p.replicas) == image.ReplicasWithWitness {
			m.placeWitness(p)
		}
	}
}

func (m *model) placeWitness(p *partition) {
	if p.witness == nil {
		if to := m.witnessDestination(p); to != nil || p.Witness != 0 {
			m.moveWitness(p, to, image.ForRepair)
		}
		return
	}
	crowding := p.crowding(p.witness.rack, p.witness)
	switch reason, leaves := m.replaced(p.witness); {
	case leaves && reason == image.ForDrain:
		m.moveWitness(p, m.witnessDestination(p), reason)
	case leaves && m.led(p):
		// A witness that failed as a learner would block a reassignment, so it goes without a replacement then.
		if to := m.witnessDestination(p); to != nil || p.Reassigning() {
			m.moveWitness(p, to, reason)
		}
	case crowding > 0 && (m.improves() || p.Epoch != 0) && p.witness.usable() && len(p.Dismissed) == 0:
		// The witness follows a move into its rack even if automatic moves are off by now.
		if to := m.witnessDestination(p); to != nil && to.usable() && p.crowding(to.rack, p.witness) < crowding {
			m.moveWitness(p, to, image.ForRacks)
		}
	}
}

// witnessDestination returns the best node for a new witness, or nil. A partition gets no witness during a
// reassignment.
func (m *model) witnessDestination(p *partition) (best *node) {
	if p.Reassigning() || !p.CanMove() {
		return nil
	}
	var bestRank [4]int
	for _, n := range m.nodes {
		if !n.eligible() || slices.Contains(p.replicas, n) || p.hostsWitness(n) {
			continue
		}
		rank := [...]int{p.crowding(n.rack, p.witness), oneIf(!n.usable()), oneIf(n.impaired()), n.witnesses}
		if best == nil || slices.Compare(rank[:], bestRank[:]) < 0 {
			best, bestRank = n, rank
		}
	}
	return best
}

// moveWitness puts the witness of a partition on a node, or only dismisses it if to is nil.
func (m *model) moveWitness(p *partition, to *node, reason image.Reason) {
	move := Move{Kind: Witness, Reason: reason}
	if p.Witness != 0 {
		move.From = []int32{p.Witness.Broker()}
	}
	if p.witness != nil {
		p.witness.witnesses--
	}
	if p.witness = to; to != nil {
		to.witnesses++
		move.To = []int32{to.id}
	}
	m.addMove(p, move)
}
