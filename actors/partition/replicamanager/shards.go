package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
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
	replica := shard.Replica{
		Group: p.Group, ID: uint64(id), Former: p.Former, Adopts: a.adopts(p, id),
		AtHome: !isReplica || !a.spreads(),
	}
	if a.guard(func() { s = a.options.Shards.Keeps(replica) }); s == nil {
		s = a.chooseShard(topic, p)
	}
	a.guard(func() {
		a.options.Shards.Assign(p.Group, uint64(id), s)
		for _, former := range p.Former { // Their places would keep a disk without replicas in data_dirs.
			a.options.Shards.Release(former)
		}
	})
	return s
}

// spreads reports whether replicas may be on other shards than the data directory.
func (a *Actor) spreads() bool { return a.options.SpreadAtOnce || a.image.Reads(image.PolicyFormat) }

// chooseShard returns the shard of a new replica. That is one in the directory that a client has asked for,
// if it takes replicas.
func (a *Actor) chooseShard(topic *image.Topic, p image.Partition) *shard.Shard {
	name := directoryName(topic.Name, p.Index)
	dir := a.moves.preferred[name]
	delete(a.moves.preferred, name)
	if first := a.firstShardOf(dir); first == nil || first.Offline() != nil ||
		a.options.Moves.Settings().Cordons(first.Disk) {
		dir = ""
	}
	a.moves.pins.set(dir != "", name)
	l := a.placingLayout()
	replica, reserved := a.describeNew(topic.ID, p)
	return l.shards[l.Place(replica, l.named(dir), reserved)]
}

// placingLayout returns the layout that counts the new replicas of this turn.
func (a *Actor) placingLayout() *layout {
	if a.moves.placing == nil {
		a.moves.placing = a.newLayout(slices.Collect(a.eachReplica))
	}
	return a.moves.placing
}

// describeNew returns a replica that does not exist yet, and the disk that the controller has reserved for
// it.
func (a *Actor) describeNew(topic image.TopicID, p image.Partition) (placement.LocalReplica, string) {
	arrival := a.options.Moves.Arrivals()[p.Group]
	return placement.LocalReplica{
		Group: p.Group, Topic: topic, Bytes: arrival.Bytes, Leads: p.Preferred().Broker() == a.options.NodeID,
	}, arrival.Disk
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
