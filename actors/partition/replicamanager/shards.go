package replicamanager

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// placeAgain is the timer message that starts the replicas whose shards could not be recorded.
type placeAgain struct{}

const placeAgainAfter = time.Second

// on returns the options of the replicas on a shard.
func (a *Actor) on(s *shard.Shard) *partition.Options { return a.options.Partitions[s] }

// shardOf returns the shard that has the Raft log of a group.
func (a *Actor) shardOf(group wal.GroupID) (s *shard.Shard) {
	a.guard(func() { s = a.options.Shards.Of(group) })
	return s
}

// place returns the shard of a replica or a witness, which may start after savePlaces. A witness is too small
// to need a choice.
func (a *Actor) place(topic *image.Topic, p image.Partition, id image.ReplicaID) (s *shard.Shard) {
	_, isReplica := p.ReplicaOn(a.options.NodeID)
	atHome := !isReplica || !a.options.SpreadAtOnce && !a.image.Reads(image.PolicyFormat)
	replica := shard.Replica{
		Group: p.Group, ID: uint64(id), Former: p.Former, Adopts: a.adopts(p, id), AtHome: atHome,
		Allowed: a.allowedShards(directoryName(topic.Name, p.Index)),
	}
	a.guard(func() {
		s = a.options.Shards.Place(replica)
		for _, former := range p.Former { // Their places would keep a disk without replicas in data_dirs.
			a.options.Shards.Release(former)
		}
	})
	return s
}

// savePlaces makes the places of the replicas durable, and reports whether that has worked.
func (a *Actor) savePlaces(c *kit.Context) bool {
	var err error
	if a.guard(func() { err = a.options.Shards.Save() }); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record on which disks the replicas are; new replicas wait for that")
		a.timers.Cancel(placeAgain{})
		a.timers.After(c, placeAgainAfter, placeAgain{})
	}
	return err == nil
}

func (a *Actor) onPlaceAgain(c *kit.Context) {
	if a.savePlaces(c) {
		a.reconcile(c)
	}
}

// release forgets the place of a group that its WAL has forgotten, unless the node has the group again.
// The next scan of the replicas saves that.
func (a *Actor) release(group wal.GroupID) {
	if _, witness := a.witnessOf(group); witness == nil && a.local(group) == nil {
		a.guard(func() { a.options.Shards.Release(group) })
	}
}

// removeGroup has the WAL of a shard forget a group that does not run. The reply is raftactor.Stopped.
func (a *Actor) removeGroup(s *shard.Shard, group wal.GroupID, replyTo kit.Address) {
	if s != a.shardOf(group) && replyTo.IsZero() { // The host would merge it with the Stop for its own shard.
		writeTombstone(s, group, replyTo)
		return
	}
	a.options.Raft.Tell(raftactor.Stop{
		Group: group, Storage: partition.StorageOf(s), Remove: true, ReplyTo: replyTo,
	})
}
