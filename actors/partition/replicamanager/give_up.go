package replicamanager

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/shard"
)

// GiveUpDisk replaces the replicas on a failed disk of this node by empty ones on its other disks, as far as
// controller.QuorumCheck.PlanGiveUp allows. It is answered with DiskGivenUp, and can be repeated.
type GiveUpDisk struct {
	Disk    string // an entry of data_dirs, or a shard that has failed alone
	Force   bool   // even if acknowledged records are lost
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m GiveUpDisk) Refuse(err error) { m.ReplyTo.Tell(DiskGivenUp{Err: err}) }

// DiskGivenUp answers GiveUpDisk.
type DiskGivenUp struct {
	Needed  []BlockedPartition // those whose last copy of some records may be on the disk
	Waiting []BlockedPartition
	NoRoom  []BlockedPartition // those that no other disk of the node has room for
	Err     error
}

// IsReply implements kit.Reply.
func (DiskGivenUp) IsReply() {}

func (r *recovery) onGiveUpDisk(c *kit.Context, m GiveUpDisk) {
	failed := func(s *shard.Shard) bool {
		return s.Failure() != nil && (s.Disk == m.Disk || s.FailedAlone && s.Path() == m.Disk)
	}
	switch shards := r.places.shards; {
	case r.cluster.image == nil || !r.cluster.registered():
		m.Refuse(errNoCluster)
	case len(r.checks) >= maxChecks:
		m.Refuse(errTooManyChecks)
	case !slices.ContainsFunc(slices.Concat(shards.All(), shards.Unopened()), failed):
		m.Refuse(fmt.Errorf("node %d has no failed disk %s; chronik-server disk list shows its disks",
			r.cluster.self, m.Disk))
	default:
		r.startCheck(c, &quorumCheck{partitions: r.heldOn(failed), request: m})
	}
}

// heldOn returns the partitions whose local replicas are on the selected shards.
func (r *recovery) heldOn(selects func(*shard.Shard) bool) []checkedPartition {
	local, _ := heldBy(r.cluster.image, r.cluster.self)
	return slices.DeleteFunc(local, func(held checkedPartition) bool {
		replica := r.index.local(held.partition.Group)
		return replica == nil || !r.places.matches(replica, held.partition) || !selects(replica.Shard())
	})
}

// renewFailedShards replaces the replicas of the shards that are not expected to return, as far as the other
// replicas have a quorum: those that have failed inside the data directory, and those of a replaced disk.
func (r *recovery) renewFailedShards(c *kit.Context) {
	isDue := func(s *shard.Shard) bool {
		return (s.FailedAlone && s.FitsTwice || r.planner.isReplaced(s)) && r.places.countOn(s) > 0
	}
	if r.cluster.image == nil || !slices.ContainsFunc(r.places.shards.Unopened(), isDue) ||
		!r.cluster.registered() || len(r.checks) > 0 {
		return
	}
	partitions := slices.DeleteFunc(r.heldOn(isDue), func(held checkedPartition) bool {
		return len(held.partition.Brokers()) == 1
	})
	if len(partitions) > 0 {
		r.startCheck(c, &quorumCheck{partitions: partitions, request: GiveUpDisk{}, keepsGroups: true})
	}
}

// decideGiveUp is decide for a GiveUpDisk. accept has the last word on each replica that could be given up.
func (i *quorumCheck) decideGiveUp(
	cluster *clusterView, force bool, accept func(topic image.TopicID, p image.Partition, newGroup bool) bool,
) {
	for _, checked := range i.partitions {
		topic := cluster.image.TopicByID(checked.topic)
		p, found := topic.Partition(checked.partition.Index)
		replica, _ := checked.partition.ReplicaOn(cluster.self)
		if !found || p.Group != checked.partition.Group || !slices.Contains(p.Replicas, replica) {
			continue
		}
		check := controller.QuorumCheck{
			Image: cluster.image, Partition: p, States: i.states[p.Group], Alive: cluster.available,
		}
		plan := check.PlanGiveUp(replica, force)
		blocked := BlockedPartition{Topic: topic.Name, Partition: p.Index, For: plan.Waits}
		switch {
		case plan.NeedsOperator:
			i.needed = append(i.needed, blocked)
		case plan.GivenUp == 0, plan.NewGroup && i.keepsGroups:
			i.answer.Waiting = append(i.answer.Waiting, blocked)
		case accept(topic.ID, p, plan.NewGroup):
			i.addChange(checked.topic, plan.Reconfiguration)
		default:
			i.noRoom = append(i.noRoom, blocked)
		}
	}
}
