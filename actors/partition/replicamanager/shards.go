package replicamanager

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// placeAgain is the timer message that starts the replicas whose shards could not be recorded.
type placeAgain struct{}

const placeAgainAfter = time.Second

// shardPlaces keeps the list of the shards on which the Raft groups of this node are. A replica starts only
// on the shard that the durable list names.
type shardPlaces struct {
	context *kit.Context // only for Guard
	cluster *clusterView
	index   *groupIndex
	retry   kit.Alarm // sends placeAgain
	shards  *shard.Set
	options map[*shard.Shard]*partition.Options
}

// on returns the options of the replicas on a shard.
func (sp *shardPlaces) on(s *shard.Shard) *partition.Options { return sp.options[s] }

// shardOf returns the shard that has the Raft log of a group.
func (sp *shardPlaces) shardOf(group wal.GroupID) (s *shard.Shard) {
	sp.context.Guard(func() { s = sp.shards.Of(group) })
	return s
}

// keeps returns the shard on which a replica has to be, or nil if there is a choice.
func (sp *shardPlaces) keeps(replica shard.Replica) (s *shard.Shard) {
	sp.context.Guard(func() { s = sp.shards.Keeps(replica) })
	return s
}

// assign lists a shard for a group. The places of its former groups would keep a disk without replicas in
// data_dirs, so they go.
func (sp *shardPlaces) assign(group wal.GroupID, replica uint64, s *shard.Shard, former ...wal.GroupID) {
	sp.context.Guard(func() {
		sp.shards.Assign(group, replica, s)
		for _, id := range former {
			sp.shards.Release(id)
		}
	})
}

// save makes the places of the replicas durable, and reports whether that has worked.
func (sp *shardPlaces) save(c *kit.Context) bool {
	var err error
	if c.Guard(func() { err = sp.shards.Save() }); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record on which disks the replicas are; new replicas wait for that")
		sp.retry.Set(c, placeAgainAfter, placeAgain{})
	}
	return err == nil
}

// release forgets the place of a group that its WAL has forgotten, unless the node has the group again.
// The next scan of the replicas saves that.
func (sp *shardPlaces) release(group wal.GroupID) {
	if _, witness := sp.index.witnessOf(group); witness == nil && sp.index.local(group) == nil {
		sp.context.Guard(func() { sp.shards.Release(group) })
	}
}

// removeGroup has the WAL of a shard forget a group that does not run. The reply is raftactor.Stopped.
func (sp *shardPlaces) removeGroup(s *shard.Shard, group wal.GroupID, replyTo kit.Address) {
	if s != sp.shardOf(group) && replyTo.IsZero() { // The host would merge it with the Stop for its own shard.
		writeTombstone(s, group, replyTo)
		return
	}
	sp.index.raft.Tell(raftactor.Stop{
		Group: group, Storage: partition.StorageOf(s), Remove: true, ReplyTo: replyTo,
	})
}

// placeOf returns the shard that the list has for a partition, or nil.
func (sp *shardPlaces) placeOf(p image.Partition) (s *shard.Shard) {
	groups := append([]wal.GroupID{p.Group}, p.Former...)
	sp.context.Guard(func() {
		for i := 0; s == nil && i < len(groups); i++ {
			s = sp.shards.Find(groups[i])
		}
	})
	return s
}

// writeTombstone has the WAL of a shard forget a group that does not run there.
func writeTombstone(s *shard.Shard, group wal.GroupID, replyTo kit.Address) {
	s.Janitor.Tell(janitor.Unregister{Group: group})
	s.WAL.Call(replyTo, 0, func(to kit.Address) kit.Request {
		return walactor.Append{Update: wal.Update{Group: group, Remove: true}, ReplyTo: to}
	})
}

func (sp *shardPlaces) countOn(s *shard.Shard) (count int) {
	sp.context.Guard(func() { count = sp.shards.Count(s) })
	return count
}

// hasMoved reports whether the list has another shard for a replica than its handle. The replica is stopped
// then.
func (sp *shardPlaces) hasMoved(replica *partition.Replica) (moved bool) {
	sp.context.Guard(func() {
		listed := sp.shards.Find(replica.Group)
		moved = listed != nil && listed != replica.Shard()
	})
	return moved
}

// matches reports whether replica, which may be nil, is what a partition assigns to this node, and is on the
// right shard.
func (sp *shardPlaces) matches(replica *partition.Replica, p image.Partition) bool {
	return sp.cluster.isAssigned(replica, p) && (replica == nil || !sp.hasMoved(replica))
}

// firstShardOf returns a shard that a directory stands for, or nil if the node has none.
func (sp *shardPlaces) firstShardOf(dir string) *shard.Shard {
	all := slices.Concat(sp.shards.All(), sp.shards.Unopened())
	if i := slices.IndexFunc(all, func(s *shard.Shard) bool { return dir != "" && s.IsIn(dir) }); i >= 0 {
		return all[i]
	}
	return nil
}

// retireShards marks the surplus shards that have become empty. One with a leftover or a stray
// directory stays.
func (sp *shardPlaces) retireShards(c *kit.Context, leftovers []*mover.Leftover) {
	for _, s := range sp.shards.All() {
		onIt := func(l *mover.Leftover) bool { return l.Shard == s }
		if !s.Surplus || s.Offline() != nil || sp.countOn(s) > 0 || slices.ContainsFunc(leftovers, onIt) {
			continue
		}
		c.Guard(func() {
			if sp.shards.IsRetired(s) {
				return
			}
			if names, err := sp.on(s).FS.List(s.Topics()); err == nil && len(names) == 0 {
				sp.shards.Retire(s)
				c.Log().Info().Str("shard", s.Path()).Msg("a surplus shard is empty; the next start removes it")
			}
		})
	}
}

// removeRetiredShards removes the shards that an earlier process has emptied.
func (sp *shardPlaces) removeRetiredShards(c *kit.Context) {
	for _, s := range sp.shards.All() {
		var err error
		if s.Offline() == nil {
			c.Guard(func() { err = sp.shards.RemoveRetired(sp.on(s).FS, s) })
		}
		if err != nil {
			c.Log().Warn().Err(err).Str("disk", s.Disk).Msg("cannot remove an empty shard; the next start tries again")
		}
	}
}
