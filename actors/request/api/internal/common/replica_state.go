package common

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Replica returns the local replica of a partition. If there is none, the code is UNKNOWN_TOPIC_OR_PARTITION
// for a partition that does not exist, and NOT_LEADER_OR_FOLLOWER for one that is on other brokers or not
// open yet. The image is asked first, because the replicas of a deleted topic stay open for a moment.
func (v ClusterView) Replica(topic string, index int32) (*partition.Replica, protocol.Code) {
	described := v.Image.Topic(topic)
	if _, exists := described.Partition(index); !exists {
		return nil, protocol.UnknownTopicOrPartition
	}
	if replica := v.LocalTopic(described).Replica(index); replica != nil {
		return replica, protocol.None
	}
	return nil, protocol.NotLeaderOrFollower
}

// ReplicaState is a snapshot of the leadership and the log of a local replica.
type ReplicaState struct {
	Leadership *partition.Leadership
	View       *partitionlog.View
}

// CheckLeader returns the state of replica and checks that it may serve a request. epoch must be the current
// leader epoch (KIP-320) or NoLeaderEpoch, and this broker must be the leader unless anyReplica is set. The
// epoch is checked first, so that a client with stale metadata learns that from any replica.
func (v ClusterView) CheckLeader(replica *partition.Replica, epoch protocol.LeaderEpoch, anyReplica bool,
) (ReplicaState, protocol.Code) {
	view, leadership := replica.Observe()
	s := ReplicaState{Leadership: leadership, View: view}
	switch {
	case epoch != protocol.NoLeaderEpoch && epoch < s.Leadership.Epoch:
		return s, protocol.FencedLeaderEpoch
	case epoch != protocol.NoLeaderEpoch && epoch > s.Leadership.Epoch:
		return s, protocol.UnknownLeaderEpoch
	case s.Leadership.Node != v.Env.NodeID && !anyReplica, s.View == nil, replica.Restoring(s.View),
		v.Env.Redirects(replica):
		return s, protocol.NotLeaderOrFollower
	}
	return s, protocol.None
}

// codeOfProposal maps the errors of a Raft group to codes for clients. If the leader is gone, or leaving, the
// client looks for the new one; if the group is busy, the client retries.
func codeOfProposal(err error) protocol.Code {
	var notLeader group.ErrNotLeader
	switch {
	case errors.As(err, &notLeader), errors.Is(err, group.ErrLostLeadership), kit.IsGone(err):
		return protocol.NotLeaderOrFollower
	case errors.Is(err, group.ErrBusy):
		return protocol.NotEnoughReplicas
	}
	return protocol.CodeOf(err)
}
