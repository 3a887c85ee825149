package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/liveness"
)

// blocked counts the replicas that cannot leave a node for one cause.
type blocked struct {
	count   int
	example *partition
}

// The causes for which a replica cannot leave its node.
const (
	noLeader = iota
	noDestination
	noRoom
	noReplicaIDs
	destinationDown
	causeCount
)

// evacuate replaces the replicas on failed and draining nodes, and corrects the running moves that have
// become pointless or cannot finish.
func (m *model) evacuate() {
	stuck := make(map[*node]*[causeCount]blocked)
	block := func(n *node, cause int, p *partition) {
		if stuck[n] == nil {
			stuck[n] = new([causeCount]blocked)
		}
		stuck[n][cause] = blocked{stuck[n][cause].count + 1, p}
	}
	for p := range m.each {
		if p.Reassigning() {
			m.correct(p)
		}
		for _, replica := range p.Removing {
			n := m.byID[replica.Broker()]
			switch _, leaves := m.replaced(n); {
			case !leaves:
			case !m.led(p) && !n.forced():
				block(n, noLeader, p)
			case slices.ContainsFunc(p.Adding, func(r image.ReplicaID) bool { return !m.byID[r.Broker()].Available }):
				block(n, destinationDown, p)
			}
		}
		for _, n := range p.replicas {
			switch reason, leaves := m.replaced(n); {
			case !leaves:
			case !m.led(p) && !n.forced():
				block(n, noLeader, p)
			case !p.CanMove():
				block(n, noReplicaIDs, p)
			case m.moveOff(p, n, reason, n.FewerReplicas):
			case m.waitsForRoom(p):
				block(n, noRoom, p)
			default:
				block(n, noDestination, p)
			}
		}
	}
	for _, n := range m.nodes {
		if stuck[n] != nil {
			m.reportBlocked(n, stuck[n])
		}
	}
}

// findRoom is the advice for replicas that no disk has room for.
const findRoom = "so add or replace a disk, add a node, or shorten the retention"

// waitsForRoom reports whether a node would take a replica of a partition if it had the space.
func (m *model) waitsForRoom(p *partition) bool {
	return slices.ContainsFunc(m.nodes, func(n *node) bool {
		return n.eligible() && !slices.Contains(p.replicas, n) && !p.shuns(n) && !n.fits(p)
	})
}

func (m *model) reportBlocked(n *node, causes *[causeCount]blocked) {
	texts := [...]string{
		noLeader:        "their partitions have no leader",
		noDestination:   "no other node is active, has room and lacks them",
		noRoom:          "no other node is active, has room and lacks them; they wait for room, " + findRoom,
		noReplicaIDs:    "their partitions have used up their replica ids; copy the records to a new topic",
		destinationDown: "the node that is to take them is unreachable",
	}
	if !n.Available {
		texts[noLeader] += fmt.Sprintf("; start the missing nodes, or give up what only node %d has with "+
			"chronik-server cluster remove-node %d --force", n.id, n.id)
	}
	for cause, one := range causes {
		noun := "replicas"
		if one.count == 1 {
			noun = "replica"
		}
		if one.count > 0 {
			m.addObstacle(n.id, "%d %s on node %d, such as %s-%d, cannot move: %s",
				one.count, noun, n.id, one.example.topic.Name, one.example.Index, texts[cause])
		}
	}
}

// forced reports whether a drain may end in an unclean recovery, which needs the new assignment of the
// partitions without a leader.
func (n *node) forced() bool { return n.ForceAfter > 0 }

// moveOff moves the replica on a node to another one, and reports whether it could. With fewer it drops the
// replica if every node that stays in the cluster and runs has one already.
func (m *model) moveOff(p *partition, from *node, reason image.Reason, fewer bool) bool {
	liveness.Advance()
	to := m.destination(p, from, (*node).eligible)
	if to == nil {
		spare := slices.ContainsFunc(m.nodes, func(n *node) bool {
			runs := n.eligible() || n.State == image.Maintenance || n.excluded && n.Available ||
				n.Fitness == Stalled && n.State == image.Active
			return runs && !slices.Contains(p.replicas, n)
		})
		if !fewer || spare || len(p.replicas) == 1 {
			return false
		}
	}
	if p.Reassigning() && p.Reason == image.ByHand && !p.Cancelled() {
		reason = image.ByHand // a cancelled drain must not take back the whole move
	}
	if planted.RepairByDropping && reason == image.ForRepair && len(p.replicas) > 1 {
		to = nil
	}
	led := p.replicas[0] == from
	if m.replace(p, from, to, reason); led { // the node that takes the replicas must not lead all of them
		leaders := func(n *node) int { return n.leaders.count - oneIf(n == p.replicas[0]) }
		m.prefer(p, slices.MinFunc(p.replicas, func(a, b *node) int {
			return cmp.Or(oneIf(!a.usable())-oneIf(!b.usable()), cmp.Compare(a.Fitness, b.Fitness),
				oneIf(p.prefers(b))-oneIf(p.prefers(a)), leaders(a)-leaders(b))
		}), reason)
	}
	return true
}

// correct cancels or redirects a running move if necessary.
func (m *model) correct(p *partition) {
	var leaving *node // a draining or failed node that waits for this move
	for _, replica := range p.Removing {
		if n := m.byID[replica.Broker()]; n.State == image.Draining || n.Failed && leaving == nil {
			leaving = n
		}
	}
	// A group removes no replica while another one is a learner, which it also is after a disk replacement.
	stalled := slices.DeleteFunc(slices.Clone(p.replicas), func(n *node) bool {
		learner := slices.Contains(image.BrokersOf(p.Adding), n.id) ||
			leaving != nil && leaving.State == image.Draining && slices.Contains(p.Learners, n.id)
		repair := leaving != nil && leaving.Failed // A repair does not wait for the end of a maintenance.
		return !learner || !n.down() || n.State == image.Maintenance && !repair
	})
	switch {
	case leaving == nil:
		if p.Reason == image.ForDrain || p.Reason != image.ByHand && len(stalled) > 0 {
			m.cancel(p)
		}
	case leaving.State == image.Draining || m.repairs:
		for _, n := range stalled {
			if m.led(p) || leaving.forced() {
				m.moveOff(p, n, p.Reason, leaving.FewerReplicas)
			}
		}
	}
}

// cancel returns a partition to the replicas that it had before its running move.
func (m *model) cancel(p *partition) {
	if p.Cancelled() || len(p.Lost) > 0 {
		return
	}
	var original []*node
	for _, replica := range p.Original() {
		original = append(original, m.byID[replica.Broker()])
	}
	m.assign(p, original, Replicas, p.Reason)
}

// drained returns the draining brokers that no partition needs any more. A forced removal does not wait for
// witnesses, since their groups may have no leader that could remove them.
func (m *model) drained() (brokers []int32) {
	for _, n := range m.nodes {
		gone := n.ForceAfter > 0 && !n.Available && n.Fitness != Stalled && n.For >= n.ForceAfter
		if n.State == image.Draining && !n.hostsReplicas && (!n.hostsWitnesses || gone) {
			brokers = append(brokers, n.id)
		}
	}
	return brokers
}
