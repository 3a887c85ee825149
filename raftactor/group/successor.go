package group

import (
	"cmp"
	"math/bits"
	"slices"
	"sync/atomic"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"github.com/chronik-go/chronik/raftactor/health"
)

// This file chooses the next leader of a group, so that the leaderships of one node spread evenly over the
// other nodes.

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
func (c *Core) successor(voters []uint64) uint64 {
	if to := c.transferTarget(voters, c.active); to != 0 {
		return to
	}
	return c.transferTarget(voters, c.eligible)
}

// transferTarget returns a member of the ISR among voters that is allowed and has nearly the longest log, or
// 0 if there is none. It is the preferred replica if possible, which saves a second transfer.
func (c *Core) transferTarget(voters []uint64, allowed func(replica uint64) bool) uint64 {
	var candidates []uint64
	match, longest := make(map[uint64]uint64), uint64(0)
	c.node.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != c.replica && slices.Contains(voters, id) && c.members.votes(id) && c.isr.has(id) && allowed(id) {
			candidates, match[id], longest = append(candidates, id), pr.Match, max(longest, pr.Match)
		}
	})
	candidates = c.healthiest(slices.DeleteFunc(candidates, func(id uint64) bool {
		return match[id]+maxSuccessorLag < longest || match[id] < min(longest, c.isr.recent)
	}))
	switch {
	case len(candidates) == 0:
		return 0
	case slices.Contains(candidates, c.want.Preferred):
		return c.want.Preferred
	}
	return c.successors.choose(candidates, c.nodeOf)
}

// eligible reports whether a replica is reachable and its node is not in controlled shutdown.
func (c *Core) eligible(replica uint64) bool {
	return c.reachable(replica) && !c.leaving(c.nodeOf(replica))
}

// active reports whether a replica is eligible, its node is not in maintenance, and it could keep a
// leadership as well as this replica.
func (c *Core) active(replica uint64) bool {
	return c.eligible(replica) && (c.inMaintenance == nil || !c.inMaintenance(c.nodeOf(replica))) &&
		c.gradeOf(replica) <= max(c.gradeOf(c.replica), health.OnProbation) &&
		(!c.onProbation(replica) || c.gradeOf(c.replica) >= health.Impaired)
}

// campaignOrder returns the voters in the order in which they campaign: the preferred replica, and then the
// others by id, starting at one that depends on the group.
//
// The replicas must agree on the order without a message, so RoundRobin cannot help. The ids of the groups
// that one node leads tend to be an arithmetic progression, and may all have the same remainder. Fibonacci
// hashing spreads such a progression almost evenly.
func campaignOrder(group uint64, voters []uint64, preferred uint64) []uint64 {
	const goldenRatio = 0x9E3779B97F4A7C15 // 2^64 divided by the golden ratio
	order := make([]uint64, 0, len(voters))
	if at := slices.Index(voters, preferred); at >= 0 {
		order, voters = append(order, preferred), slices.Concat(voters[:at], voters[at+1:])
	}
	first, _ := bits.Mul64(group*goldenRatio, uint64(len(voters)))
	return append(append(order, voters[first:]...), voters[:first]...)
}
