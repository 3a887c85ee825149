package common

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Replica returns the replica of a partition on this broker. If there is none the code says why: a
// partition that exists is elsewhere, or not open yet, and the client looks for it again.
func (l ClusterView) Replica(topic string, index int32) (*partition.Replica, protocol.Code) {
	if replica := l.Env.Replicas.Lookup(topic, index); replica != nil {
		return replica, protocol.None
	}
	if _, exists := l.Image.Topic(topic).Partition(index); exists {
		return nil, protocol.NotLeaderOrFollower
	}
	return nil, protocol.UnknownTopicOrPartition
}

// ReplicaState is how a replica stood at the moment of asking.
type ReplicaState struct {
	Leadership *partition.Leadership
	View       *partitionlog.View
}

// CheckLeader checks the leader epoch of a request (KIP-320), unless that is NoLeaderEpoch, and that this broker
// leads the partition, unless any replica will do. The epoch comes first: a client that is behind is told so,
// whoever leads.
func (l ClusterView) CheckLeader(replica *partition.Replica, epoch protocol.LeaderEpoch, anyReplica bool,
) (ReplicaState, protocol.Code) {
	view := replica.View() // before the leadership: see partition.Replica
	s := ReplicaState{Leadership: replica.Leadership(), View: view}
	switch {
	case epoch != protocol.NoLeaderEpoch && epoch < s.Leadership.Epoch:
		return s, protocol.FencedLeaderEpoch
	case epoch != protocol.NoLeaderEpoch && epoch > s.Leadership.Epoch:
		return s, protocol.UnknownLeaderEpoch
	case s.Leadership.Node != l.Env.NodeID && !anyReplica, s.View == nil, replica.Restoring(s.View):
		return s, protocol.NotLeaderOrFollower
	}
	return s, protocol.None
}

// EpochEnd returns the largest epoch of this log that is not above the requested one, and where it ends
// (KIP-101, KIP-279). The log knows the epochs in which something was written. A leader that has written
// nothing yet counts all the same, beginning at the end of the log, as in Kafka. Otherwise a consumer that
// got this epoch with the latest offset would learn that it is unknown, and take that for lost records.
func (s ReplicaState) EpochEnd(asked protocol.LeaderEpoch) (protocol.LeaderEpoch, protocol.Offset) {
	recorded, current := s.View.LatestEpoch(), s.Leadership.Epoch
	switch {
	case asked <= recorded || asked > current:
		return s.View.EpochEnd(asked)
	case asked == current || recorded == protocol.NoLeaderEpoch:
		return asked, s.View.End()
	}
	return recorded, s.View.End()
}

// codeOfProposal maps the errors of a Raft group to codes for clients. If the leader is gone, or leaving, the
// client looks for the new one; if the group is busy, the client retries.
func codeOfProposal(err error) protocol.Code {
	var notLeader group.ErrNotLeader
	switch {
	case errors.As(err, &notLeader), errors.Is(err, group.ErrLostLeadership), errors.Is(err, kit.ErrStopped):
		return protocol.NotLeaderOrFollower
	case errors.Is(err, group.ErrBusy):
		return protocol.NotEnoughReplicas
	}
	return protocol.CodeOf(err)
}
