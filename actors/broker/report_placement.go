package broker

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// reportPlacement adds the work of the reconciler to a status whose partitions are counted. The plan may
// be older than the image, so the parts of it that the image contradicts are left out.
func (r *report) reportPlacement(s *admin.ClusterStatus, nodes map[int32]*admin.NodeStatus, i *image.Image) {
	plan := r.plan.Load()
	if plan == nil {
		plan = new(reconciler.Report)
	}
	s.RackRisks = placement.RackRisks(i)
	switch {
	case r.peers.Load() == nil || !i.Reads(image.PlacementFormat):
	case plan.Configured:
		s.AutomaticMoves = plan.Automatic
	default:
		s.AutomaticMoves = reconciler.NameOf(i.AutomaticMoves())
	}
	if s.Rebalancing = i.Balancing() == image.BalancingOnRequest; s.Rebalancing {
		s.Reassigning = max(s.Reassigning, plan.Running+plan.Waiting, 1)
	}
	voters, _ := placement.Voters(i, nil)
	for id, node := range nodes {
		node.Repaired = node.Failed && node.State == admin.NodeActive && node.Replicas+node.Witnesses == 0 &&
			!slices.Contains(voters, uint64(i.Broker(id).Replica()))
	}
	for _, planned := range plan.Nodes {
		node := nodes[planned.ID]
		if node != nil && node.State == planned.State && node.Alive == planned.Available {
			node.BytesLeft, node.SecondsLeft = planned.BytesLeft, max(planned.SecondsLeft, 0)
			node.RepairInSeconds = planned.RepairInSeconds
		}
	}
	for _, obstacle := range plan.Obstacles {
		node := nodes[obstacle.Node]
		leaves := node != nil && (!node.Alive || node.State == admin.NodeDraining)
		if leaves || obstacle.Disk || obstacle.Node < 0 {
			s.Obstacles = append(s.Obstacles, obstacle)
		}
	}
}
