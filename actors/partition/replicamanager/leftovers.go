package replicamanager

import (
	"path/filepath"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// A leftover is a Raft group or a directory on another shard than the one that the list names. It is the
// source of a move, the destination of one that was not committed, or is on a disk that has returned after
// its replicas were replaced. It is never started, and it is removed like a deleted partition:
//
//	the partition                 the leftover goes
//	has a replica on this node    when that replica is whole; an unfinished copy when its log is open
//	has none, or is deleted       at once
//	is unknown                    never; it is saved as a stray (strays.go)
//	had no other replica          the same, if that replica was given up and the partition has a new group
//
// The tombstones go straight to the WAL. The Raft host knows groups by their ids alone, and would stop the
// replica.

// maxRemovals is how many leftovers are removed at once.
const maxRemovals = 2

func leftoverOf(replica *partition.Replica, s *shard.Shard) mover.Leftover {
	return mover.Leftover{
		Shard: s, Name: replica.Name(), TopicID: replica.TopicID, Partition: replica.Partition,
		Groups: []wal.GroupID{replica.Group},
	}
}

func (a *Actor) leftovers() (all []*mover.Leftover) {
	a.guard(func() { all = a.options.Moves.Leftovers })
	return all
}

// leftoverOn returns a leftover that uses a directory of a shard, or nil.
func (a *Actor) leftoverOn(s *shard.Shard, name string) *mover.Leftover {
	for _, l := range a.leftovers() {
		if l.Shard == s && l.Name == name {
			return l
		}
	}
	return nil
}

// addLeftover records a leftover, or adds to the record that its partition has on that shard.
func (a *Actor) addLeftover(found mover.Leftover) (record *mover.Leftover) {
	a.guard(func() {
		table := a.options.Moves
		i := slices.IndexFunc(table.Leftovers, func(l *mover.Leftover) bool {
			return l.Shard == found.Shard && l.Name == found.Name && l.TopicID == found.TopicID
		})
		if i < 0 {
			record, table.Leftovers = &found, append(table.Leftovers, &found)
			return
		}
		record = table.Leftovers[i]
		record.Partial = record.Partial && found.Partial
		record.Groups = slices.Compact(slices.Sorted(slices.Values(slices.Concat(record.Groups, found.Groups))))
	})
	return record
}

func (a *Actor) dropLeftovers(drop func(*mover.Leftover) bool) {
	if slices.ContainsFunc(a.leftovers(), drop) {
		rest := slices.DeleteFunc(slices.Clone(a.leftovers()), drop)
		a.guard(func() { a.options.Moves.Leftovers = rest })
	}
}

// takeOverLeftover hands what a shard has of a partition to the replica that starts there.
func (a *Actor) takeOverLeftover(replica *partition.Replica) {
	a.dropLeftovers(func(l *mover.Leftover) bool {
		return l.Shard == partition.ShardOf(replica) && l.TopicID == replica.TopicID &&
			l.Partition == replica.Partition
	})
}

// placeOf returns the shard that the list has for a partition, or nil.
func (a *Actor) placeOf(p image.Partition) (s *shard.Shard) {
	groups := append([]wal.GroupID{p.Group}, p.Former...)
	a.guard(func() {
		for i := 0; s == nil && i < len(groups); i++ {
			s = a.options.Shards.Find(groups[i])
		}
	})
	return s
}

// findLeftoverGroups records the leftovers among the groups that the WALs had at the start of the node.
func (a *Actor) findLeftoverGroups() {
	if !a.hasShards() {
		return
	}
	for topic := range a.image.Topics() {
		for _, p := range topic.Partitions {
			place := a.placeOf(p)
			for _, s := range a.options.Shards.All() {
				if place != nil && s != place {
					a.noteLeftoverGroups(s, topic, p)
				}
			}
		}
	}
}

func (a *Actor) noteLeftoverGroups(s *shard.Shard, topic *image.Topic, p image.Partition) {
	var groups []wal.GroupID
	for _, group := range append([]wal.GroupID{p.Group}, p.Former...) {
		if _, has := slices.BinarySearch(s.Groups, group); has {
			groups = append(groups, group)
		}
	}
	if groups != nil {
		name := directoryName(topic.Name, p.Index)
		a.addLeftover(mover.Leftover{Shard: s, Name: name, TopicID: topic.ID, Partition: p.Index, Groups: groups})
	}
}

// noteLeftoverDirectory records a directory if it is a leftover, and reports whether it is.
func (a *Actor) noteLeftoverDirectory(found mover.Leftover) bool {
	if known := a.leftoverOn(found.Shard, found.Name); known != nil && known.TopicID == found.TopicID {
		a.addLeftover(found)
		return true
	}
	topic := a.image.TopicByID(found.TopicID)
	p, exists := topic.Partition(found.Partition)
	if !exists || found.Name != directoryName(topic.Name, p.Index) || a.placeOf(p) == nil ||
		a.placeOf(p) == found.Shard {
		return false
	}
	a.addLeftover(found)
	return true
}

// mayRemove implements the table above.
func (a *Actor) mayRemove(l *mover.Leftover) bool {
	if m := a.moves.byName[l.Name]; a.moves.workers[l.Name] != nil || m != nil && m.phase != waiting ||
		l.Shard.Offline() != nil || a.usesDirectory("partition-"+l.Name, l.Shard) {
		return false
	}
	if replica := a.options.Table.LookupID(l.TopicID, l.Partition); replica != nil {
		isOpen := replica.Log() != nil && partition.ShardOf(replica).Offline() == nil
		return partition.ShardOf(replica) != l.Shard && !a.hasMoved(replica) &&
			(partition.IsWhole(replica) || l.Partial && isOpen)
	}
	p, exists := a.image.TopicByID(l.TopicID).Partition(l.Partition)
	_, expected := p.ReplicaOn(a.options.NodeID)
	return !exists || !expected
}

func (a *Actor) removeLeftovers(c *kit.Context) {
	running := 0
	for _, w := range a.moves.workers {
		if w.replica == nil {
			running++
		}
	}
	for _, l := range a.leftovers() {
		if running >= maxRemovals || a.behind {
			return
		}
		switch {
		case a.ticks < a.moves.removalDue[l] || !a.mayRemove(l):
		case !a.mayBeLastCopy(l):
			a.removeLeftover(c, l)
			running++
		default:
			a.saveLeftover(c, l)
		}
	}
}

// mayBeLastCopy reports whether a leftover is from before the only replica of its partition was given up.
func (a *Actor) mayBeLastCopy(l *mover.Leftover) bool {
	p, exists := a.image.TopicByID(l.TopicID).Partition(l.Partition)
	return exists && len(p.Brokers()) == 1 && len(l.Groups) > 0 && !slices.Contains(l.Groups, p.Group)
}

// saveLeftover makes a stray of a leftover. The list names its shard until the records are saved, so a second
// leftover of the same group has to wait.
func (a *Actor) saveLeftover(c *kit.Context, l *mover.Leftover) {
	queue := a.unknown.queue
	if slices.ContainsFunc(l.Groups, func(group wal.GroupID) bool { return slices.Contains(queue, group) }) {
		return
	}
	var err error
	a.guard(func() { err = a.on(l.Shard).SetAside(filepath.Join(l.Shard.Topics(), l.Name), l.TopicID) })
	if err != nil && !vfs.IsNotExist(err) {
		a.onLeftoverRemoved(c, l, err)
		return
	}
	a.onLeftoverRemoved(c, l, nil)
	for _, group := range l.Groups {
		a.guard(func() { a.options.Shards.Assign(group, 0, l.Shard) })
	}
	if a.unknown.queue = slices.Concat(queue, l.Groups); len(queue) == 0 {
		a.loadUnknownGroup(c, a.unknown.queue)
	}
}

func (a *Actor) removeLeftover(c *kit.Context, l *mover.Leftover) {
	w, job := &worker{progress: new(mover.Progress), leftover: l}, *l
	job.Groups = slices.DeleteFunc(slices.Clone(l.Groups), func(group wal.GroupID) bool {
		_, witness := a.witnessOf(group)
		return witness != nil && a.shardOf(group) == l.Shard
	})
	w.child = c.Spawn(moverPrefix+l.Name, mover.RemovalSpec(job, a.on(l.Shard), w.progress))
	a.moves.workers[l.Name] = w
	for _, group := range job.Groups {
		writeTombstone(l.Shard, group, w.child)
	}
}

// writeTombstone has the WAL of a shard forget a group that does not run there.
func writeTombstone(s *shard.Shard, group wal.GroupID, replyTo kit.Address) {
	s.Janitor.Tell(janitor.Unregister{Group: group})
	s.WAL.Tell(walactor.Append{Update: wal.Update{Group: group, Remove: true}, ReplyTo: replyTo})
}

func (a *Actor) onLeftoverRemoved(c *kit.Context, l *mover.Leftover, err error) {
	delete(a.moves.removalDue, l)
	if err != nil {
		a.guard(func() { l.Failures++ })
		a.moves.removalDue[l] = a.ticks + min(l.Failures, maxMovePause)
		if l.Failures == 1 || resync.IsDue(l.Failures) {
			c.Log().Warn().Err(err).Str("shard", l.Shard.Path()).Str("directory", l.Name).
				Msg("cannot remove an old copy of a replica; trying again later")
		}
		return
	}
	a.dropLeftovers(func(other *mover.Leftover) bool { return other == l })
	for _, group := range l.Groups {
		if a.shardOf(group) == l.Shard {
			a.release(group)
		}
	}
}
