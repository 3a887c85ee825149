package reconciler

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// nodeUsage is a node's answer to a poll. It leaves out the replicas that are empty and have had no traffic,
// unless they are pinned, expected or catching up.
type nodeUsage struct {
	Disk     placement.Disk               `json:"disk"`
	Replicas map[wal.GroupID]replicaUsage `json:"replicas"`

	// Only a node with several shards has the other fields.
	Disks   []diskUsage `json:"disks,omitempty"`
	Moves   []Move      `json:"moves,omitempty"`   // that its planner has chosen
	Version uint64      `json:"version,omitempty"` // see mover.Plan

	arrivals  placement.Arrivals // that the poll has announced
	isOpening bool               // a replica is
}

type diskUsage struct {
	placement.Disk
	Count   int `json:"count"` // of replicas
	Leaders int `json:"leaders"`
}

type replicaUsage struct {
	Bytes  int64 `json:"b,omitempty"`
	Swing  int64 `json:"s,omitempty"` // see placement.Load
	Served int64 `json:"t,omitempty"` // see partition.Replica.Served
	// Opening says that the replica may be on its disk, although Bytes is 0.
	Opening bool `json:"o,omitempty"`

	// Disk and To count nodeUsage.Disks from 1. Disk is 0 if it is offline, and To unless the replica moves.
	Disk     uint16             `json:"d,omitempty"`
	To       uint16             `json:"n,omitempty"`
	Mobility placement.Mobility `json:"m,omitempty"`
}

// measure returns the usage of this node.
func (a *Actor) measure() *nodeUsage {
	measured := &nodeUsage{Disk: a.options.Disk(), Replicas: make(map[wal.GroupID]replicaUsage)}
	plan, arrivals := a.options.Moves.Plan(), a.options.Moves.Arrivals()
	if a.options.Moves.Shards.Several() {
		for _, disk := range a.options.Moves.Disks(a.options.Moves.Settings()) {
			measured.Disks = append(measured.Disks, diskUsage{Disk: disk})
		}
	}
	a.options.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica != nil {
				_, expected := arrivals[replica.Group]
				measured.add(replica, plan, expected, replica.Leadership().Node == a.options.NodeID)
			}
		}
		return true
	})
	measured.addMoves(a.options.NodeID, plan)
	for at := range measured.Disks {
		mover.CountDepartures(&measured.Disks[at].Disk, plan.Departures)
	}
	return measured
}

// diskOf returns the number of the disk of a shard, as in replicaUsage.
func (u *nodeUsage) diskOf(s *shard.Shard) uint16 {
	if s == nil || s.Offline() != nil {
		return 0
	}
	return u.diskAt(s.Disk)
}

func (u *nodeUsage) diskAt(path string) uint16 {
	return uint16(1 + slices.IndexFunc(u.Disks, func(disk diskUsage) bool { return disk.Path == path }))
}

func (u *nodeUsage) add(replica *partition.Replica, plan *mover.Plan, expected, leads bool) {
	one := replicaUsage{Opening: mover.IsOpening(replica)}
	if one.Bytes, one.Swing = mover.SizeOf(replica); replica.View() != nil {
		one.Served = replica.Served()
	}
	if len(plan.Pinned) > 0 && plan.Pinned[replica.Name()] {
		one.Mobility = placement.Pinned
	}
	reported := expected || one != replicaUsage{} || !replica.IsWhole()
	if one.Disk = u.diskOf(replica.Shard()); one.Disk > 0 {
		disk := &u.Disks[one.Disk-1]
		disk.Replicas, disk.Count = disk.Replicas+one.Bytes, disk.Count+1
		if leads {
			disk.Leaders++
		}
	}
	if plan.Immobile[replica] {
		one.Mobility = max(one.Mobility, placement.Immobile)
	}
	if u.Disk.Replicas += one.Bytes; reported {
		u.Replicas[replica.Group] = one
	}
}

// addMoves follows the adding of all replicas.
func (u *nodeUsage) addMoves(node int32, plan *mover.Plan) {
	u.Version = plan.Version
	for _, move := range slices.Concat(plan.Moves, plan.Held) {
		replica, reported := u.Replicas[move.Replica.Group]
		state, copied := Held, int64(0)
		if move.Progress != nil {
			_, copied = move.Progress.Copied()
			if state = Waiting; move.Running {
				state = Running
			}
		}
		if to := u.diskOf(move.To); to > 0 && reported && state != Held {
			u.Disks[to-1].Replicas += copied
			replica.To = to
			u.Replicas[move.Replica.Group] = replica
		}
		if move.Reason != image.ByHand {
			u.Moves = append(u.Moves, Move{
				Topic: move.Replica.Topic, Partition: move.Replica.Partition, Kind: ShardMove,
				Reason: move.Reason.String(), State: state, From: []int32{node}, To: []int32{node},
				FromDir: move.Replica.Shard().Path(), ToDir: move.To.Path(),
				BytesLeft: max(replica.Bytes-copied, 0),
			})
		}
	}
}

// discountOpening keeps the replicas that the node is still opening from counting twice: with the size that
// other nodes report, and as files that belong to no replica. The disk would look too full after a restart.
func (u *nodeUsage) discountOpening(groups map[wal.GroupID]groupUsage) {
	for group, replica := range u.Replicas {
		if !replica.Opening {
			continue
		}
		u.Disk.Freeing, u.isOpening = u.Disk.Freeing+groups[group].bytes, true
		if at := int(replica.Disk) - 1; at >= 0 && at < len(u.Disks) {
			u.Disks[at].Freeing += groups[group].bytes
		}
	}
}

// placeOf returns the place of a replica on this node, if its disk is known.
func (u *nodeUsage) placeOf(node int32, replica replicaUsage) (place placement.Place, known bool) {
	place = placement.Place{
		Node: node, Disk: replica.Disk - 1, To: cmp.Or(replica.To, replica.Disk) - 1, Moving: replica.To > 0,
		Mobility: replica.Mobility,
	}
	return place, int(max(place.Disk, place.To)) < len(u.Disks)
}

// describe adds the disks and the moves between them to what is known of a node.
func (u *nodeUsage) describe(node *placement.Node, placementVersion uint64) {
	node.Disk = u.Disk
	for _, disk := range u.Disks {
		node.Disks = append(node.Disks, disk.Disk)
	}
	node.Rearranging = len(u.Disks) > 0 && u.Version < placementVersion ||
		slices.ContainsFunc(u.Moves, func(move Move) bool { return move.State != Held })
}
