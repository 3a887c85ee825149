package report

import (
	"fmt"
	"slices"
)

// rating is how far a Raft group can rely on one of its voters. A higher one is better.
type rating int8

const (
	down     rating = iota // The node is unreachable or stalled.
	behind                 // The replica is outside the ISR, or has no vote yet.
	impaired               // The replica is offline, or the node has a full disk.
	doubtful               // Only third nodes reach it, the ISR is unknown, or the replica is being added.
	working
)

type voter struct {
	node   int32
	rating rating
}

// quorum is one set of voters of a Raft group. A partition that is being reassigned has two.
//
//	caller    counts voters from  threshold
//	isNeeded  working             a margin of 0
//	obstacle  impaired            all voters, unless most are down
//	          doubtful            a margin of 0, if the group has a quorum with this node
//	rival     doubtful            a margin of 0 without the nodes that may stop too
type quorum struct {
	topic     string // empty for the metadata
	partition int32
	size      int     // the number of voters, with this node
	others    []voter // the voters on other nodes
	votes     bool    // This node has a voter that is not offline.
	full      bool    // This node has a full disk.
}

// margin returns how many more voters the group can lose while this node and the absent nodes are away. It is
// negative if the group has no quorum then. Only voters of at least the given rating count.
func (q *quorum) margin(least rating, absent rivals) int {
	count := 0
	for _, v := range q.others {
		if v.rating >= least && absent[v.node] == "" {
			count++
		}
	}
	return count - (q.size/2 + 1)
}

// isLost reports whether most voters are down. Such a group has no quorum to protect, and they may never
// return: the cluster may be shutting down, or the only replica may be lost.
func (q *quorum) isLost() bool { return 2*(q.margin(down, nil)-q.margin(behind, nil)) > q.size }

// isNeeded reports whether the group may have no quorum without this node. The only replica on a stalled node
// is not needed, because it needs the restart itself.
func (q *quorum) isNeeded(stalled bool, leaving rivals) bool {
	return q.votes && (!stalled || q.size > 1) && q.margin(working, leaving) < 0
}

// obstacle names a voter whose recovery is worth waiting for. It accepts a group that is too small to spare
// any node, and a node that is as impaired as the others, whose restart may be the remedy.
func (q *quorum) obstacle() error {
	if len(q.others) == 0 || q.isLost() {
		return nil
	}
	switch worst := slices.MinFunc(q.others, func(a, b voter) int { return int(a.rating - b.rating) }); {
	case worst.rating == down:
		return fmt.Errorf("node %d is down or hangs", worst.node)
	case worst.rating == behind:
		return fmt.Errorf("node %d has not caught up", worst.node)
	case worst.rating == impaired && q.votes && !q.full && q.margin(doubtful, nil) == -1:
		return fmt.Errorf("node %d has a full disk or an offline replica", worst.node)
	}
	return nil
}

// rival names a node that may stop too, if the group cannot spare it together with this one. A group
// that is lost waits only for a node that is known to stop, since a node that has just started may be wrong
// about who is down.
func (q *quorum) rival(stopping rivals) error {
	if !q.votes || q.margin(doubtful, stopping) >= 0 {
		return nil
	}
	for _, v := range q.others {
		if reason := stopping[v.node]; reason == aboutToStop || reason != "" && !q.isLost() {
			return fmt.Errorf("node %d %s", v.node, reason)
		}
	}
	return nil
}

func (q *quorum) String() string {
	if q.topic == "" {
		return "the metadata"
	}
	return fmt.Sprintf("partition %s-%d", q.topic, q.partition)
}
