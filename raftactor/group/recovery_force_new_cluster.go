package group

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/storage/wal"
)

// ForcedCluster describes how a surviving replica becomes the only voter of its group after a permanent
// quorum loss, like etcd's --force-new-cluster. This is the unclean recovery of the metadata quorum, which an
// operator has to request. The groups of partitions are replaced by the controller instead; see PlanRecovery.
type ForcedCluster struct {
	Others []uint64   // the voters that are removed, sorted
	Update wal.Update // must be durable before the group is started again
}

// ForceNewCluster computes the WAL update that makes replica the only voter of the group with the durable
// state s. It fails if the replica is not a voter. The same update commits commands for the state machine.
//
// The whole log counts as committed, since any entry may have been acknowledged to a client. The update
// appends committed entries that remove the other voters one by one. Their term is one in which no other
// replica can have led, so conflicting entries of a lost replica have a lower term and are overwritten if it
// returns. That holds only if the lost replicas are not a quorum by themselves. If they are, they could elect
// a leader, and must not return with their data.
func ForceNewCluster(s wal.State, replica uint64, commands ...[]byte) (ForcedCluster, error) {
	log, hard, err := recovered(s)
	if err != nil {
		return ForcedCluster{}, err
	}
	initial := membershipOf(s.Checkpoint.Index, log.InitialConf())
	memberships, err := initial.withChanges(s.Group, log.All())
	if err != nil {
		return ForcedCluster{}, err
	}
	now := memberships[len(memberships)-1]
	if !slices.Contains(now.Voters, replica) {
		return ForcedCluster{}, &StateError{
			s.Group, fmt.Sprintf("replica %x has no vote among %x", replica, now.Voters),
		}
	}
	last, _ := log.End()
	one := ForcedCluster{Update: wal.Update{Group: s.Group}}
	add := func(change *raftpb.ConfChangeV2) error {
		data, err := proto.Marshal(change)
		if err != nil {
			return fmt.Errorf("encode change of the members: %w", err)
		}
		last++
		one.Update.Entries = append(one.Update.Entries, wal.Entry{
			Term: hard.Term + 1, Index: last, Type: uint8(raftpb.EntryConfChangeV2), Data: data,
		})
		return nil
	}
	if len(now.Outgoing) > 0 { // leave joint consensus first
		err = add(&raftpb.ConfChangeV2{})
	}
	for _, id := range now.Voters {
		if id == replica || err != nil {
			continue
		}
		one.Others = append(one.Others, id)
		err = add(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{
			{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &id},
		}})
	}
	for _, command := range commands {
		last++
		one.Update.Entries = append(one.Update.Entries, wal.Entry{Term: hard.Term + 1, Index: last, Data: command})
	}
	one.Update.Hard = &wal.HardState{Term: hard.Term + 1, Vote: replica, Commit: last}
	return one, err
}
