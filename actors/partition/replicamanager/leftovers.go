package replicamanager

import (
	"math/bits"
	"path/filepath"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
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

// leftovers has the leftovers, and the movers that write or remove them. A name has at most one mover.
type leftovers struct {
	context *kit.Context // only for Guard
	cluster *clusterView
	index   *groupIndex
	places  *shardPlaces
	planner *shardPlanner
	actors  *replicaActors
	unknown *unknownGroups
	ticks   *int // the manager's clock

	workers    map[string]*worker      // by the name of a replica
	removalDue map[*mover.Leftover]int // the tick of the next attempt, after a failure
}

// worker is a running mover.
type worker struct {
	child    kit.Address
	progress *mover.Progress
	leftover *mover.Leftover    // what it writes or removes
	replica  *partition.Replica // that it copies; nil if it removes
	move     *move              // nil if it removes, or if its move is aborted
}

func leftoverOf(replica *partition.Replica, s *shard.Shard) mover.Leftover {
	return mover.Leftover{
		Shard: s, Name: replica.Name(), TopicID: replica.TopicID, Partition: replica.Partition,
		Groups: []wal.GroupID{replica.Group},
	}
}

func (lo *leftovers) all() (all []*mover.Leftover) {
	lo.context.Guard(func() { all = lo.planner.table.Leftovers })
	return all
}

// on returns a leftover that uses a directory of a shard, or nil.
func (lo *leftovers) on(s *shard.Shard, name string) *mover.Leftover {
	for _, l := range lo.all() {
		if l.Shard == s && l.Name == name {
			return l
		}
	}
	return nil
}

// add records a leftover, or adds to the record that its partition has on that shard.
func (lo *leftovers) add(found mover.Leftover) (record *mover.Leftover) {
	lo.context.Guard(func() {
		table := lo.planner.table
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

func (lo *leftovers) drop(drop func(*mover.Leftover) bool) {
	if slices.ContainsFunc(lo.all(), drop) {
		rest := slices.DeleteFunc(slices.Clone(lo.all()), drop)
		lo.context.Guard(func() { lo.planner.table.Leftovers = rest })
	}
}

// handOver hands what a shard has of a partition to the replica that starts there.
func (lo *leftovers) handOver(replica *partition.Replica) {
	lo.drop(func(l *mover.Leftover) bool {
		return l.Shard == replica.Shard() && l.TopicID == replica.TopicID &&
			l.Partition == replica.Partition
	})
}

// findGroups records the leftovers among the groups that the WALs had at the start of the node.
func (lo *leftovers) findGroups() {
	if !lo.places.shards.Several() {
		return
	}
	for topic := range lo.cluster.image.Topics() {
		for _, p := range topic.Partitions {
			place := lo.places.placeOf(p)
			for _, s := range lo.places.shards.All() {
				if place != nil && s != place {
					lo.noteGroups(s, topic, p)
				}
			}
		}
	}
}

func (lo *leftovers) noteGroups(s *shard.Shard, topic *image.Topic, p image.Partition) {
	var groups []wal.GroupID
	for _, group := range append([]wal.GroupID{p.Group}, p.Former...) {
		if _, has := slices.BinarySearch(s.Groups, group); has {
			groups = append(groups, group)
		}
	}
	if groups != nil {
		name := directoryName(topic.Name, p.Index)
		lo.add(mover.Leftover{Shard: s, Name: name, TopicID: topic.ID, Partition: p.Index, Groups: groups})
	}
}

// noteDirectory records a directory if it is a leftover, and reports whether it is.
func (lo *leftovers) noteDirectory(found mover.Leftover) bool {
	if known := lo.on(found.Shard, found.Name); known == nil || known.TopicID != found.TopicID {
		topic := lo.cluster.image.TopicByID(found.TopicID)
		p, exists := topic.Partition(found.Partition)
		if !exists || found.Name != directoryName(topic.Name, p.Index) || lo.places.placeOf(p) == nil ||
			lo.places.placeOf(p) == found.Shard {
			return false
		}
	}
	lo.add(found)
	return true
}

// mayRemove implements the table above.
func (lo *leftovers) mayRemove(l *mover.Leftover) bool {
	if m := lo.planner.byName[l.Name]; lo.workers[l.Name] != nil || m != nil && m.phase != waiting ||
		l.Shard.Offline() != nil || lo.actors.usesDirectory("partition-"+l.Name, l.Shard) {
		return false
	}
	if replica := lo.index.table.LookupID(l.TopicID, l.Partition); replica != nil {
		isOpen := replica.Log() != nil && replica.Shard().Offline() == nil
		return replica.Shard() != l.Shard && !lo.places.hasMoved(replica) &&
			(replica.IsWhole() || l.Partial && isOpen)
	}
	p, exists := lo.cluster.image.TopicByID(l.TopicID).Partition(l.Partition)
	_, expected := p.ReplicaOn(lo.cluster.self)
	return !exists || !expected
}

func (lo *leftovers) removeDue(c *kit.Context) {
	running := 0
	for _, w := range lo.workers {
		if w.replica == nil {
			running++
		}
	}
	for _, l := range lo.all() {
		if running >= maxRemovals || lo.cluster.behind {
			return
		}
		switch {
		case *lo.ticks < lo.removalDue[l] || !lo.mayRemove(l):
		case !lo.mayBeLastCopy(l):
			lo.remove(c, l)
			running++
		default:
			lo.save(c, l)
		}
	}
}

// mayBeLastCopy reports whether a leftover is from before the only replica of its partition was given up.
func (lo *leftovers) mayBeLastCopy(l *mover.Leftover) bool {
	p, exists := lo.cluster.image.TopicByID(l.TopicID).Partition(l.Partition)
	return exists && len(p.Brokers()) == 1 && len(l.Groups) > 0 && !slices.Contains(l.Groups, p.Group)
}

// save makes a stray of a leftover. The list names its shard until the records are saved, so a second
// leftover of the same group has to wait.
func (lo *leftovers) save(c *kit.Context, l *mover.Leftover) {
	queue := lo.unknown.queue
	if slices.ContainsFunc(l.Groups, func(group wal.GroupID) bool { return slices.Contains(queue, group) }) {
		return
	}
	var err error
	c.Guard(func() { err = lo.places.on(l.Shard).SetAside(filepath.Join(l.Shard.Topics(), l.Name), l.TopicID) })
	if err != nil && !vfs.IsNotExist(err) {
		lo.onRemoved(c, l, err)
		return
	}
	lo.onRemoved(c, l, nil)
	for _, group := range l.Groups {
		lo.places.assign(group, 0, l.Shard)
	}
	if lo.unknown.queue = slices.Concat(queue, l.Groups); len(queue) == 0 {
		lo.unknown.load(c, lo.unknown.queue)
	}
}

func (lo *leftovers) remove(c *kit.Context, l *mover.Leftover) {
	w, job := &worker{progress: new(mover.Progress), leftover: l}, *l
	job.Groups = slices.DeleteFunc(slices.Clone(l.Groups), func(group wal.GroupID) bool {
		_, witness := lo.index.witnessOf(group)
		return witness != nil && lo.places.shardOf(group) == l.Shard
	})
	lo.spawn(c, w, mover.RemovalSpec(job, lo.places.on(l.Shard), w.progress))
	for _, group := range job.Groups {
		writeTombstone(l.Shard, group, w.child)
	}
}

func (lo *leftovers) spawn(c *kit.Context, w *worker, spec kit.Spec) {
	w.child, lo.workers[w.leftover.Name] = c.Spawn(moverPrefix+w.leftover.Name, spec), w
}

func (lo *leftovers) onRemoved(c *kit.Context, l *mover.Leftover, err error) {
	delete(lo.removalDue, l)
	if err != nil {
		c.Guard(func() { l.Failures++ })
		lo.removalDue[l] = *lo.ticks + min(l.Failures, maxMovePause)
		if bits.OnesCount(uint(l.Failures)) == 1 {
			c.Log().Warn().Err(err).Str("shard", l.Shard.Path()).Str("directory", l.Name).
				Msg("cannot remove an old copy of a replica; trying again later")
		}
		return
	}
	lo.drop(func(other *mover.Leftover) bool { return other == l })
	for _, group := range l.Groups {
		if lo.places.shardOf(group) == l.Shard {
			lo.places.release(group)
		}
	}
}
