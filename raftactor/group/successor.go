package group

import (
	"cmp"
	"slices"
	"sync/atomic"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"
)

// This file chooses the target of a leadership transfer, so that the leaderships of one node spread evenly
// over the other nodes.

// RoundRobin makes nodes take turns as the targets of leadership transfers. All groups of a node share one,
// because no function of the group id is even for every set of groups. It remembers the order of the last
// choices and not their number, or a node that was down for a while would be owed all later transfers.
//
// The zero value is ready for use, by several goroutines.
type RoundRobin struct {
	chosen atomic.Pointer[[]int32] // nodes, the least recently chosen first; replaced, never changed
}

// choose returns the replica whose node was chosen least recently. A nil RoundRobin returns the first.
func (r *RoundRobin) choose(replicas []uint64, nodeOf func(uint64) int32) uint64 {
	if r == nil {
		return replicas[0]
	}
	for {
		var nodes []int32
		before := r.chosen.Load()
		if before != nil {
			nodes = slices.Clone(*before)
		}
		next := slices.MinFunc(replicas, func(a, b uint64) int {
			return cmp.Compare(slices.Index(nodes, nodeOf(a)), slices.Index(nodes, nodeOf(b)))
		})
		node := nodeOf(next)
		nodes = append(slices.DeleteFunc(nodes, func(other int32) bool { return other == node }), node)
		if r.chosen.CompareAndSwap(before, &nodes) {
			return next
		}
	}
}

// maxSuccessorLag is by how many entries the target of a transfer may lag behind the best candidate.
// Proposals wait while the target catches up. But if only the longest log counted, the node with the fastest
// disk would get every leadership that is under load.
const maxSuccessorLag = 16

// successor returns the replica among voters that takes over from a leader that has to go, or 0 if there is
// none. A node in maintenance is the last resort.
func (t *transfer) successor(voters []uint64) uint64 {
	if to := t.target(voters, t.members.active); to != 0 {
		return to
	}
	return t.target(voters, t.members.eligible)
}

// target returns a member of the ISR among voters that is allowed and has nearly the longest log, or
// 0 if there is none. It is the preferred replica if possible, which saves a second transfer.
func (t *transfer) target(voters []uint64, allowed func(replica uint64) bool) uint64 {
	var candidates []uint64
	match, longest := make(map[uint64]uint64), uint64(0)
	t.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		isOtherVoter := id != t.raft.replica && slices.Contains(voters, id) && t.members.votes(id)
		if isOtherVoter && t.isr.has(id) && allowed(id) {
			candidates, match[id], longest = append(candidates, id), pr.Match, max(longest, pr.Match)
		}
	})
	candidates = t.members.healthiest(slices.DeleteFunc(candidates, func(id uint64) bool {
		return match[id]+maxSuccessorLag < longest || match[id] < min(longest, t.isr.recent)
	}))
	switch {
	case len(candidates) == 0:
		return 0
	case slices.Contains(candidates, t.members.want.Preferred):
		return t.members.want.Preferred
	}
	return t.successors.choose(candidates, t.members.nodeOf)
}
