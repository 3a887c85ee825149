package partition

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// leadershipOf derives Kafka's leader, leader epoch and ISR from what the Raft group has reported.
//
// The ISR is not stored in the metadata log, and there is no AlterPartition round trip to the controller.
// The Raft leader alone shrinks and expands it (raftactor/group/isr.go). A follower leaves the ISR when its
// node is unreachable or it lags behind the commit index for too long, and rejoins when it has caught up.
// The group reports each change in a group.MembersChanged, Actor.publish stores the result in the Replica,
// and the replica manager announces it to the other nodes. The group's ISR includes learners that have caught
// up, and this function removes them. Witnesses are in neither ISR.
//
// Unlike in Kafka, ISR shrinking does not lower the number of votes that a commit needs, which is always a
// Raft quorum. The ISR is what clients see in Metadata responses, what min.insync.replicas is checked
// against (Replica.InSync), and what makes a replica eligible for preferred leader election.
//
// members is ignored if it is from another term, because a re-elected leader measures anew. Until it has,
// the ISR consists of the leader alone.
func leadershipOf(known group.LeaderChanged, members *group.MembersChanged) *Leadership {
	l := &Leadership{Node: NoLeader, Epoch: protocol.LeaderEpoch(known.Term), Ready: known.Ready}
	if known.Leader == 0 {
		return l
	}
	l.Node = image.ReplicaID(known.Leader).Broker()
	if members != nil && members.Term == known.Term {
		l.InSync = brokersOf(members.InSync, members.Voters)
		learners := group.WithoutWitnesses(members.Learners)
		l.Learners = brokersOf(learners, learners)
	}
	if known.Ready && l.InSync == nil {
		l.InSync = []int32{l.Node}
	}
	return l
}

// brokersOf returns the brokers of those replicas that are also in allowed, ascending and without
// duplicates, or nil. A broker that lost its disk may have two replicas in a group: the lost one and its
// replacement.
func brokersOf(replicas, allowed []uint64) []int32 {
	var brokers []int32
	for _, replica := range replicas {
		if slices.Contains(allowed, replica) {
			brokers = append(brokers, image.ReplicaID(replica).Broker())
		}
	}
	slices.Sort(brokers)
	return slices.Compact(brokers)
}
