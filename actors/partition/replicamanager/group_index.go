package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/wal"
)

// groupIndex finds what this node has of a Raft group. It has the groups of exactly those topics that the
// manager has followed; leaderTracker adds and removes them.
type groupIndex struct {
	context  *kit.Context // only for Guard
	table    *partition.Table
	leaders  *partition.Leaders
	raft     kit.Address
	followed map[image.TopicID]*image.Topic // the topics as they were when their groups were tracked
	tracked  map[wal.GroupID]*trackedPartition
}

func (x *groupIndex) ledBy(node int32) (groups []wal.GroupID) {
	x.context.Guard(func() { groups = x.leaders.LedBy(node) })
	return groups
}

// witness returns the witness of a partition on this node, or nil.
func (x *groupIndex) witness(topic image.TopicID, index int32) (witness *partition.Witness) {
	x.context.Guard(func() { witness = x.table.Witnesses(topic)[index] })
	return witness
}

// witnessOf returns the witness of a group on this node, nil if there is none.
func (x *groupIndex) witnessOf(id wal.GroupID) (image.TopicID, *partition.Witness) {
	if at := x.tracked[id]; at != nil {
		if witness := x.witness(at.topic, at.index); witness != nil && witness.Group == id {
			return at.topic, witness
		}
	}
	return image.TopicID{}, nil
}

// witnessCore returns the group of a witness on this node, zero if there is none.
func (x *groupIndex) witnessCore(id wal.GroupID) kit.Address {
	if _, witness := x.witnessOf(id); witness != nil {
		return x.raft.Child("group-" + witness.Name())
	}
	return kit.Address{}
}

// local returns the replica of a group on this node, nil if there is none.
func (x *groupIndex) local(id wal.GroupID) *partition.Replica {
	if at := x.tracked[id]; at != nil {
		return x.table.LookupID(at.topic, at.index)
	}
	return nil
}

// eachReplica iterates over the replicas in the table, ordered by topic and partition.
func (x *groupIndex) eachReplica(yield func(*partition.Replica) bool) {
	for topic := range x.table.Each {
		for _, replica := range topic.Replicas {
			if replica != nil && !yield(replica) {
				return
			}
		}
	}
}
