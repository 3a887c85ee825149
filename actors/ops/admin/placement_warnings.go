package admin

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// minRacks is the smallest number of racks of which a quorum can lose any one.
const minRacks = 3

// PlacementWarnings returns a sentence for each risk in the node states and the placement of replicas.
func (s *ClusterStatus) PlacementWarnings() []string {
	found := s.RackWarnings()
	add := func(format string, values ...any) { found = append(found, fmt.Sprintf(format, values...)) }
	if s.AutomaticMoves == reconciler.MovesUndecided && len(s.Nodes) > 1 {
		add("automatic moves are off, because this cluster was created by an older version, so failed nodes " +
			"are not repaired; chronik-server cluster plan shows what would move, and chronik-server cluster " +
			"automatic-moves on agrees (off ends this warning)")
	}
	staysUneven := s.AutomaticMoves != reconciler.MovesOn && s.Reassigning == 0 &&
		slices.ContainsFunc(s.Nodes, func(n NodeStatus) bool { return n.Replicas > 1 })
	for _, node := range s.Nodes {
		switch {
		case node.Repaired:
			add("node %d has failed, and other nodes have replaced it; start it, or remove it with "+
				"chronik-server cluster remove-node %[1]d", node.ID)
		case !node.Alive:
		case node.Restarting:
			add("node %d is in maintenance until it has restarted and caught up", node.ID)
		case node.State == NodeMaintenance:
			add("node %d is in maintenance until chronik-server cluster maintenance off %[1]d", node.ID)
		case node.State == NodeActive && node.Replicas == 0 && staysUneven:
			add("node %d has no replicas, and automatic moves are off; chronik-server cluster rebalance gives "+
				"it its share", node.ID)
		}
	}
	for _, obstacle := range s.Obstacles {
		if obstacle.Disk {
			found = append(found, obstacle.Text)
		}
	}
	return found
}

// RackWarnings names the racks that are single points of failure, and the nodes whose rack is missing.
func (s *ClusterStatus) RackWarnings() (found []string) {
	racks := make(map[string]bool)
	var without []string
	for _, node := range s.Nodes {
		switch {
		case !node.Registered || node.Failed || node.State == NodeDraining:
		case node.Rack == "":
			without = append(without, strconv.Itoa(int(node.ID)))
		default:
			racks[node.Rack] = true
		}
	}
	if len(racks) > 0 && len(without) > 0 {
		found = append(found, "only some nodes have a rack, so existing replicas are not spread over the racks; "+
			"set rack on node "+strings.Join(without, ", "))
	}
	for _, rack := range s.UnknownLeaderRacks {
		found = append(found, fmt.Sprintf("leader.racks names the rack %q, in which no node is; correct that "+
			"config, or the setting topics.leader_racks", rack))
	}
	for _, risk := range s.RackRisks {
		var needing []string
		if risk.Metadata {
			needing = append(needing, "the metadata")
		}
		if risk.Partitions > 0 {
			needing = append(needing, counted(risk.Partitions, "partition", "partitions"))
		}
		found = append(found, fmt.Sprintf("rack %s is a single point of failure for %s; %s",
			risk.Rack, strings.Join(needing, " and "), s.rackAdvice(risk, len(racks), len(without) == 0)))
	}
	return found
}

// rackAdvice says what ends a risk, given the number of racks and whether all nodes have one.
func (s *ClusterStatus) rackAdvice(risk placement.RackRisk, racks int, complete bool) string {
	const limit = "that takes enough active nodes in other racks, and four racks for four replicas"
	switch {
	case !complete:
		return "give every node a rack first"
	case racks < minRacks:
		return fmt.Sprintf("surviving its loss takes nodes in %d racks, and they are in %d", minRacks, racks)
	case s.AutomaticMoves == "" && risk.Partitions == 0:
		return "the votes are spread when all nodes run this version"
	case risk.Pinned == 1:
		return "1 partition was placed by hand, and stays until chronik-server cluster rebalance releases it"
	case risk.Pinned > 1:
		return fmt.Sprintf("%d of them were placed by hand, and stay until chronik-server cluster rebalance "+
			"releases them", risk.Pinned)
	case s.AutomaticMoves == reconciler.MovesOn:
		return "automatic moves spread them; " + limit
	}
	return "chronik-server cluster rebalance spreads them; " + limit
}
