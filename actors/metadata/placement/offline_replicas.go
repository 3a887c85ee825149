package placement

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/wal"
)

// Replica identifies a replica or a witness in the cluster.
type Replica struct {
	Group wal.GroupID
	ID    image.ReplicaID
}

// replaceOffline replaces the replicas and witnesses that have been offline for RepairAfter on a node that
// runs. Each of the others is part of an obstacle.
func (m *model) replaceOffline() {
	if len(m.Offline) == 0 {
		return
	}
	type cause struct {
		node int32
		text string
	}
	var causes []cause
	stuck := make(map[cause]blocked)
	for p := range m.each {
		for _, id := range slices.Concat(p.Replicas, p.Witnesses()) {
			if key := (cause{id.Broker(), m.maybeReplace(p, id)}); key.text != "" {
				if stuck[key].count == 0 {
					causes = append(causes, key)
				}
				stuck[key] = blocked{stuck[key].count + 1, p}
			}
		}
	}
	for _, key := range causes {
		found, noun := stuck[key], "replicas"
		if found.count == 1 {
			noun = "replica"
		}
		m.addObstacle(key.node, "%d offline %s on node %d, such as %s-%d, cannot be replaced: %s",
			found.count, noun, key.node, found.example.topic.Name, found.example.Index, key.text)
		m.obstacles[len(m.obstacles)-1].Offline = true
	}
}

// maybeReplace plans the replacement of a member if it is offline. It returns what prevents that, or "".
func (m *model) maybeReplace(p *partition, id image.ReplicaID) (obstacle string) {
	const noNode = "no other node is active, has room and lacks the partition"
	offlineFor, offline := m.Offline[Replica{p.Group, id}]
	switch n := m.byID[id.Broker()]; {
	case !offline || n == nil || !n.Available || n.State == image.Draining || p.move != 0:
	case !m.led(p) || p.Leader == n.id:
		return "the partition has no leader to copy from"
	case slices.Contains(p.Removing, id) || slices.Contains(p.Dismissed, id):
	case !m.Automatic:
		return "automatic moves are off"
	case n.State == image.Maintenance:
		return "the node is in maintenance"
	case !m.repairs:
		return "more than a third of the nodes are unreachable"
	case offlineFor < m.RepairAfter:
		return "reconciler.repair_after has not passed yet"
	case !p.CanMove():
		return "the partition has used up its replica ids; copy the records to a new topic"
	case id == p.Witness:
		to := m.witnessDestination(p)
		if to == nil {
			return noNode
		}
		m.moveWitness(p, to, image.ForRepair)
	case m.renews(p, n, id):
		m.addMove(p, Move{Kind: Renewal, From: []int32{n.id}, To: []int32{n.id}, Reason: image.ForRepair,
			Bytes: p.Bytes})
		p.reserve(n)
	case m.moveOff(p, n, image.ForRepair, false):
	case m.waitsForRoom(p) || m.diskFailed(p, id) && !n.fits(p):
		return "they wait for room, " + findRoom
	default:
		return noNode
	}
	return ""
}

func (m *model) diskFailed(p *partition, id image.ReplicaID) bool {
	return m.DiskFailed != nil && m.DiskFailed(p.Group, uint64(id))
}

// renews reports whether an offline replica starts anew on another disk of its node. A move to another node
// is preferred unless it is worse for the racks, since it keeps the old replica until the copy is complete.
//
// A renewal gives the old replica up at once. That loses nothing, because the leader is elsewhere and has
// every acknowledged record. A quorum without the old replica is needed to add the new one.
func (m *model) renews(p *partition, n *node, id image.ReplicaID) bool {
	if !m.diskFailed(p, id) || !n.fits(p) {
		return false
	}
	voters, working := slices.Concat(p.Replicas, p.Witnesses()), 0
	for _, voter := range voters {
		_, offline := m.Offline[Replica{p.Group, voter}]
		host := m.byID[voter.Broker()]
		working += oneIf(!offline && host != nil && host.Available && !slices.Contains(p.Learners, host.id))
	}
	to := m.destination(p, n, (*node).eligible)
	return 2*working > len(voters)-len(p.Adding) && (to == nil || p.crowding(to.rack, n) > p.crowding(n.rack, n))
}

// shuns reports whether an offline replica of the partition rules out a destination. A move back to its node
// would keep that replica, and without it the quorum needs the witness.
func (p *partition) shuns(n *node) bool {
	return len(p.offline) > 0 && (slices.Contains(p.offline, n) || p.hostsWitness(n))
}
