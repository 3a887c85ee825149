package replicamanager

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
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

var errGiveUpFormat = errors.New("a disk can be given up once all nodes run this version or a newer one")

func (a *Actor) onGiveUpDisk(c *kit.Context, m GiveUpDisk) {
	failed := func(s *shard.Shard) bool {
		return s.Failure() != nil && (s.Disk == m.Disk || s.FailedAlone && s.Path() == m.Disk)
	}
	switch shards := a.options.Shards; {
	case a.image == nil || !a.registered():
		m.Refuse(errNoCluster)
	case len(a.recovery.checks) >= maxChecks:
		m.Refuse(errTooManyChecks)
	case !slices.ContainsFunc(slices.Concat(shards.All(), shards.Unopened()), failed):
		m.Refuse(fmt.Errorf("node %d has no failed disk %s; chronik-server disk list shows its disks",
			a.options.NodeID, m.Disk))
	case !a.image.Reads(image.PolicyFormat):
		m.Refuse(errGiveUpFormat)
	default:
		a.startCheck(c, &quorumCheck{partitions: a.heldOn(failed), request: m})
	}
}

// heldOn returns the partitions whose local replicas are on the selected shards.
func (a *Actor) heldOn(selects func(*shard.Shard) bool) []checkedPartition {
	local, _ := heldBy(a.image, a.options.NodeID)
	return slices.DeleteFunc(local, func(held checkedPartition) bool {
		replica := a.local(held.partition.Group)
		return replica == nil || !a.matches(replica, held.partition) || !selects(partition.ShardOf(replica))
	})
}

// renewFailedShards replaces the replicas of the shards that are not expected to return, as far as the other
// replicas have a quorum: those that have failed inside the data directory, and those of a replaced disk.
func (a *Actor) renewFailedShards(c *kit.Context) {
	isDue := func(s *shard.Shard) bool {
		return (s.FailedAlone && s.FitsTwice || a.isReplaced(s)) && a.countOn(s) > 0
	}
	if a.image == nil || !slices.ContainsFunc(a.options.Shards.Unopened(), isDue) || !a.registered() ||
		len(a.recovery.checks) > 0 || !a.image.Reads(image.PolicyFormat) {
		return
	}
	partitions := slices.DeleteFunc(a.heldOn(isDue), func(held checkedPartition) bool {
		return len(held.partition.Brokers()) == 1
	})
	if len(partitions) > 0 {
		a.startCheck(c, &quorumCheck{partitions: partitions, request: GiveUpDisk{}, keepsGroups: true})
	}
}

// isReplaced reports whether a new disk works in the place of a shard's, and automatic moves are on. It waits
// until the controller has had the time to announce the sizes of the replicas.
func (a *Actor) isReplaced(s *shard.Shard) bool {
	inPlace := func(other *shard.Shard) bool { return other.Disk == s.Disk && other.Offline() == nil }
	return !s.Opened() && !s.FailedAlone && a.moves.settings.Automatic && a.ticks >= 2*improveTicks &&
		slices.ContainsFunc(a.options.Shards.All(), inPlace)
}

// decideGiveUp is quorumCheck.decide for a GiveUpDisk.
func (a *Actor) decideGiveUp(i *quorumCheck, force bool) (requests []controller.ForceReconfigure) {
	for _, checked := range i.partitions {
		topic := a.image.TopicByID(checked.topic)
		p, found := topic.Partition(checked.partition.Index)
		replica, _ := checked.partition.ReplicaOn(a.options.NodeID)
		if !found || p.Group != checked.partition.Group || !slices.Contains(p.Replicas, replica) {
			continue
		}
		check := controller.QuorumCheck{Image: a.image, Partition: p, States: i.states[p.Group], Alive: a.available}
		plan := check.PlanGiveUp(replica, force)
		blocked := BlockedPartition{Topic: topic.Name, Partition: p.Index, For: plan.Waits}
		switch {
		case plan.NeedsOperator:
			i.needed = append(i.needed, blocked)
		case plan.GivenUp == 0, plan.NewGroup && i.keepsGroups:
			i.answer.Waiting = append(i.answer.Waiting, blocked)
		case !plan.NewGroup && !a.shardOf(p.Group).FailedAlone && !a.hasRoomFor(topic.ID, p):
			i.noRoom = append(i.noRoom, blocked)
		default:
			// A replica that is renewed in its group gets a log again, which a later group may need.
			a.recovery.givenUp[p.Group] = plan.NewGroup
			requests = i.addChange(requests, checked.topic, plan.Reconfiguration)
		}
	}
	return requests
}

// hasRoomFor reports whether another copy of a replica fits on the node, as far as its size is known.
func (a *Actor) hasRoomFor(topic image.TopicID, p image.Partition) bool {
	replica, reserved := a.describeNew(topic, p)
	return replica.Bytes == 0 || a.placingLayout().PlaceIfItFits(replica, reserved)
}

// adopts reports whether a replica needs the log that the former group of its partition has on this node. If
// the manager forgets a disk that was given up, the replica stays offline until the operator repeats that.
func (a *Actor) adopts(p image.Partition, id image.ReplicaID) bool {
	return id.Founder() && !id.Witness() && len(p.Former) > 0 && !a.recovery.givenUp[p.Former[0]]
}
