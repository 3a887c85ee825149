package report

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// Needed names a Raft group that would have no quorum while this node restarts, or returns "". A group whose
// only replica is offline or on a stalled node does not count, because it needs the restart itself.
func (r *Reporter) Needed(stalled bool) string {
	i, view := r.Current.Image(), r.Health.View()
	isFull := func(cause health.Cause) bool { return cause.Kind == health.DiskFull }
	survives := func(group wal.GroupID, voters []image.ReplicaID, isCurrent func(node int32) bool) bool {
		working, votes := 0, false
		for _, replica := range voters {
			id, offline := replica.Broker(), r.IsOffline(group, uint64(replica))
			switch node := view.Node(id); {
			case id == r.Node:
				votes = !offline && (!stalled || len(voters) > 1)
			case offline, node.Reach != health.Linked, node.Grade == health.Stalled:
			case isCurrent(id) && !r.Peers.Leaving(id) && !slices.ContainsFunc(node.Causes, isFull):
				working++
			}
		}
		return !votes || 2*working > len(voters)
	}
	var voters []image.ReplicaID
	replicas, _ := placement.Voters(i, nil)
	for _, replica := range replicas {
		voters = append(voters, image.ReplicaID(replica))
	}
	isVoter := func(node int32) bool { return !slices.Contains(r.Current.PendingVoters(), node) }
	if !survives(image.MetadataGroup, voters, isVoter) {
		return "the metadata would have no quorum during a restart"
	}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			known, witnesses := r.Leaders.Of(p.Group), p.Witnesses()
			isCurrent := func(node int32) bool { // The ISR that a stalled node knows may be outdated.
				return stalled || known.HasInSync(node) || slices.Contains(image.BrokersOf(witnesses), node)
			}
			if !survives(p.Group, slices.Concat(p.Original(), witnesses), isCurrent) ||
				!survives(p.Group, slices.Concat(p.Target(), witnesses), isCurrent) {
				return fmt.Sprintf("partition %s-%d would have no quorum during a restart", topic.Name, p.Index)
			}
		}
	}
	return ""
}
