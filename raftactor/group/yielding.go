package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// A witness votes, so removing it makes every other vote necessary: of two remaining replicas, both. While
// one of them is away, that would stop the group until it is back. So a witness stays until the available
// replicas can do without it, as every voter does: see voter_change.go.
//
// A node has at most one replica of a group. So a witness is wanted only where there is no replica, or each
// would wait for the other one to leave or to arrive. A replica with data that comes to the node of a witness
// replaces it, and cannot begin to copy before the witness has gone. If another replica leaves as well, and
// has fallen behind, it is removed in the same step, or a dead replica on the third of three nodes could
// never be replaced:
//
//	voters       wanted    step                            because
//	1, 2, w3     1, 3      w3 goes, 3 learns: 1, 2         2 is needed until 3 has caught up
//	1, (2), w3   1, 3      w3 and 2 go, 3 learns: 1        2 is away, and 1 could not decide with it
//	1, (2), w3   1, 2, 3   none until 2 is back            2 is wanted, and 1 and w3 go on meanwhile

// makeWay completes a step that puts a witness out for a replica with data on its node.
func (c *Core) makeWay(
	changes []*raftpb.ConfChangeSingle, wants func(uint64) bool,
) []*raftpb.ConfChangeSingle {
	if !putsOutWitness(changes) {
		return changes
	}
	for _, id := range c.members.electors() {
		goes := slices.ContainsFunc(changes, func(one *raftpb.ConfChangeSingle) bool {
			return one.GetNodeId() == id
		})
		if !goes && !wants(id) && id != c.replica && !c.insync.has(id) && !IsWitness(id) {
			changes = append(changes, &raftpb.ConfChangeSingle{
				Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &id,
			})
		}
	}
	return changes
}

func putsOutWitness(changes []*raftpb.ConfChangeSingle) bool {
	return slices.ContainsFunc(changes, func(one *raftpb.ConfChangeSingle) bool {
		return one.GetType() == raftpb.ConfChangeRemoveNode && IsWitness(one.GetNodeId())
	})
}

// canVote tells whether a learner has caught up, and is not on its way out. A witness hears of entries late,
// so it need not have the last.
func (c *Core) canVote(learner uint64) bool {
	if c.isPutOut(learner) {
		return false
	}
	if !IsWitness(learner) {
		return c.insync.has(learner)
	}
	can := false
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id == learner {
			can = c.reachable(id) && pr.Match > 0 && pr.Match >= c.insync.old && pr.State == tracker.StateReplicate
		}
	})
	return can
}
