package report

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/health"
)

// Needed names a Raft group that would have no quorum while this node restarts, or returns "". A stalled node
// serves no partition, so those that have no other replica do not keep it from restarting.
func (r *Reporter) Needed(stalled bool) string {
	i, view := r.Current.Image(), r.Health.View()
	hasQuorum := func(voters []int32, isCurrent func(node int32) bool) bool {
		working := slices.DeleteFunc(slices.Clone(voters), func(id int32) bool {
			node := view.Node(id)
			return id == r.Node || node.Reach != health.Linked || node.Grade == health.Stalled || !isCurrent(id)
		})
		return 2*len(working) > len(voters) || !slices.Contains(voters, r.Node) || stalled && len(voters) == 1
	}
	var voters []int32
	replicas, _ := placement.Voters(i, nil)
	for _, replica := range replicas {
		voters = append(voters, image.ReplicaID(replica).Broker())
	}
	if !hasQuorum(voters, func(node int32) bool { return !slices.Contains(r.Current.PendingVoters(), node) }) {
		return "the metadata would have no quorum during a restart"
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			known, witnesses := r.Leaders.Of(p.Group), image.BrokersOf(p.Witnesses())
			isCurrent := func(node int32) bool { // The ISR that a stalled node knows may be outdated.
				return stalled || known.HasInSync(node) || slices.Contains(witnesses, node)
			}
			before, after := image.BrokersOf(p.Original()), image.BrokersOf(p.Target())
			if !hasQuorum(slices.Concat(before, witnesses), isCurrent) ||
				!hasQuorum(slices.Concat(after, witnesses), isCurrent) {
				return fmt.Sprintf("partition %s-%d would have no quorum during a restart", topic.Name, p.Index)
			}
		}
	}
	return ""
}
