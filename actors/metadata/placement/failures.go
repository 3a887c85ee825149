package placement

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// findFailures marks the nodes that have been unreachable for RepairAfter as failed, and decides whether
// their replicas may be replaced now.
//
// If more than a third of the nodes are unreachable, the likely cause is the network or the power. The nodes
// will then return with their data, and a repair would only overload the others. A failed node whose repair
// is complete is left out of that count, so that nodes which die one after the other are all repaired.
func (m *model) findFailures() {
	for _, n := range m.nodes {
		n.Failed = n.Failed && !n.Available
	}
	unrepaired := m.unrepaired()
	var due []*node
	counted, unreachable := 0, 0
	for _, n := range m.nodes {
		if n.Failed && !unrepaired[n] {
			continue
		}
		counted++
		unreachable += oneIf(!n.Available)
		delay, repairable := m.RepairDelay(n.Lifecycle)
		if !n.Available && repairable && (n.Failed || n.For >= delay) {
			due = append(due, n)
		}
	}
	m.repairs = m.Automatic && 3*unreachable <= counted
	for _, n := range due {
		switch {
		case m.repairs:
			n.Failed = true
		case n.State == image.Draining: // its replicas move in any case
		case !m.Automatic:
			m.addObstacle(n.id, "node %d is not repaired, because automatic moves are off", n.id)
		default:
			m.addObstacle(n.id, "node %d is not repaired, because %d of %d nodes are unreachable, which is more "+
				"than a third; start them, or remove those that will not come back", n.id, unreachable, counted)
		}
	}
}

// RepairDelay returns how long a node has to be unreachable before it counts as failed, and false if it never
// does. The maintenance for a restart expires after RepairAfter, because the node may never start again.
func (s Settings) RepairDelay(node image.Lifecycle) (time.Duration, bool) {
	if node.ForRestart {
		return max(2*s.RepairAfter, s.RepairAfter), true // The product may overflow.
	}
	return s.RepairAfter, node.State != image.Maintenance
}

// unrepaired returns the failed nodes that still have a replica which another node could take.
func (m *model) unrepaired() map[*node]bool {
	others := 0
	for _, n := range m.nodes {
		others += oneIf(!n.Failed)
	}
	if others == len(m.nodes) {
		return nil
	}
	found := make(map[*node]bool)
	for p := range m.each {
		if len(p.replicas) == 1 || len(p.replicas) > others {
			continue
		}
		for _, replica := range p.Replicas {
			if n := m.byID[replica.Broker()]; n.Failed {
				found[n] = true
			}
		}
	}
	return found
}

// replaced reports whether the replicas and witnesses of a node have to move now, and why.
func (m *model) replaced(n *node) (image.Reason, bool) {
	if n.State == image.Draining {
		return image.ForDrain, true
	}
	return image.ForRepair, m.repairs && n.Failed && n.State == image.Active
}

// findings returns what has to be stored in the image, or nil if that has not changed.
func (m *model) findings(balancing image.Balancing) *Findings {
	changed := func(n *node) bool { return n.Failed != m.Image.Broker(n.id).Failed }
	if balancing == m.Image.Balancing() && !slices.ContainsFunc(m.nodes, changed) {
		return nil
	}
	found := &Findings{Balancing: balancing}
	for _, n := range m.nodes {
		if n.Failed {
			found.Failed = append(found.Failed, n.id)
		}
	}
	return found
}
