package replicamanager

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// stray is the directory of a partition that this node has no replica of any more.
type stray struct {
	shard *shard.Shard
	dir   string
	id    image.TopicID
}

// clearStrays cleans up stray partition directories. It removes those of topics that were deleted, and of
// partitions that were reassigned, while this node was down. The directory of an unknown topic is only
// renamed: the node's metadata may be what is wrong, and the directory may hold the last copy of the
// records.
//
// It runs once per process, when the image has caught up with the metadata log. It touches only directories
// whose partition.metadata file names a topic id, since any other directory is not ours.
func (a *Actor) clearStrays(c *kit.Context) {
	if a.image.ClusterID() == "" {
		return // without a cluster the image has no topics
	}
	a.findLeftoverGroups()
	a.forgetGroups(c)
	for _, s := range a.options.Shards.All() {
		if s.Offline() == nil {
			a.clearDirectories(c, s, true)
		}
	}
	a.removeRetiredShards(c)
	a.reviewMoves(c)
}

// These bound the time between two sweeps of the directories.
const minFolderSweep, maxFolderSweep = 2 * time.Second, 5 * time.Minute

// onSweepFolders repeats the removals of directories that have failed.
func (a *Actor) onSweepFolders(c *kit.Context) {
	for _, s := range a.options.Shards.All() {
		if s.Offline() != nil {
			continue
		}
		if a.cleared && !a.behind && a.image.ClusterID() != "" {
			a.clearDirectories(c, s, false)
		}
		var err error
		a.guard(func() { err = partitionlog.RemoveDeleted(a.on(s).FS, a.on(s).LogDir) })
		if err != nil {
			c.Log().Warn().Err(err).Msg("cannot remove the directory of a deleted topic")
		}
	}
	if a.options.FindKeptFolders != nil {
		a.guard(a.options.FindKeptFolders)
	}
}

// clearDirectories handles the directories without a replica. It renames those of unknown topics only at the
// start, together with their Raft groups.
func (a *Actor) clearDirectories(c *kit.Context, s *shard.Shard, atStart bool) {
	options := a.on(s)
	names, err := options.FS.List(options.LogDir)
	if err != nil && !vfs.IsNotExist(err) {
		c.Log().Warn().Err(err).Msg("cannot list the directories of partitions")
		return
	}
	for _, entry := range names {
		name := partitionlog.WithoutFutureSuffix(entry) // A future log may be all that a partition has.
		index, is := partitionIndex(name)
		if !is || a.usesDirectory("partition-"+name, s) {
			continue
		}
		dir := filepath.Join(options.LogDir, name)
		id, err := partitionlog.TopicIDOf(options.FS, filepath.Join(options.LogDir, entry))
		found := mover.Leftover{Shard: s, Name: name, TopicID: id, Partition: index, Partial: name != entry}
		if err != nil && found.Partial && a.hasShards() && a.leftoverOn(s, name) == nil {
			a.addLeftover(found) // A copy names its topic durably before a WAL refers to it.
		}
		if err != nil || name != entry && slices.Contains(names, name) || a.noteLeftoverDirectory(found) {
			continue
		}
		one := stray{shard: s, dir: dir, id: id}
		switch topic := a.image.TopicByID(id); {
		case topic != nil && !(atStart && a.mayHaveMovedHere(topic, index)):
			a.forgetStray(c, topic, index, one)
		case options.Deleted != nil && options.Deleted(id):
			a.clear(c, one)
		case atStart:
			if a.guard(func() { err = options.SetAside(dir, id) }); err != nil {
				c.Log().Warn().Err(err).Str("directory", dir).
					Msg("cannot rename the directory of an unknown partition")
			}
		}
	}
}

// mayHaveGoneBack says that a replica which the metadata does not assign to this node is kept like an unknown
// one.
func (a *Actor) mayHaveGoneBack() bool { return metadata.MayHaveGoneBack(a.image) }

func (a *Actor) mayHaveMovedHere(topic *image.Topic, index int32) bool {
	p, _ := topic.Partition(index)
	_, here := p.ReplicaOn(a.options.NodeID)
	return !here && a.mayHaveGoneBack()
}

// usesDirectory reports whether a child with that name has its directory on a shard, or is about to.
func (a *Actor) usesDirectory(name string, s *shard.Shard) bool {
	return slices.ContainsFunc([]*hosted{a.names[name], a.stash[name]}, func(child *hosted) bool {
		return child != nil && partition.ShardOf(child.replica) == s
	})
}

// forgetGroups removes groups from the WAL whose topics were deleted, or whose partitions went to
// other nodes, while this node was down. Otherwise their entries would keep old files of the log for ever.
// The groups of unknown topics go once their records are saved; see unknownGroups.
func (a *Actor) forgetGroups(c *kit.Context) {
	if !a.registered() {
		return
	}
	here := map[wal.GroupID]bool{image.MetadataGroup: true}
	for topic := range a.image.Topics() {
		for _, p := range topic.Partitions {
			_, mine := p.ReplicaOn(a.options.NodeID)
			_, witness := p.WitnessOn(a.options.NodeID)
			here[p.Group] = mine || witness
			for _, former := range p.Former {
				here[former] = mine
			}
		}
	}
	var unknown []wal.GroupID
	for _, s := range a.options.Shards.All() {
		for _, group := range s.Groups {
			switch mine, exists := here[group]; {
			case mine, s.Failure() != nil:
			case exists && !a.mayHaveGoneBack() || a.options.Deleted(group):
				a.removeGroup(s, group, kit.Address{})
			case s == a.shardOf(group):
				unknown = append(unknown, group)
			}
		}
	}
	a.guard(func() {
		for _, group := range a.options.Shards.Placed() {
			if !here[group] && !slices.Contains(unknown, group) {
				a.options.Shards.Release(group)
			}
		}
	})
	a.loadUnknownGroup(c, unknown)
}

// forgetStray removes the group of a reassigned partition from the WAL before its directory is deleted, so
// that a later replica of the partition on this node starts empty.
func (a *Actor) forgetStray(c *kit.Context, topic *image.Topic, index int32, one stray) {
	p, exists := topic.Partition(index)
	_, here := p.ReplicaOn(a.options.NodeID)
	if !exists || here || !a.registered() {
		return
	}
	if _, witness := p.WitnessOn(a.options.NodeID); witness { // the log belongs to the witness now
		a.clear(c, one)
		return
	}
	for _, former := range p.Former { // the files belong to one of them, if any
		a.removeGroup(one.shard, former, kit.Address{})
	}
	a.strays[p.Group] = one
	a.removeGroup(one.shard, p.Group, c.Self())
}

// onStrayForgotten removes the directory of a group that the WAL has forgotten. If the partition
// came back to this node meanwhile, its new replica has the directory now.
func (a *Actor) onStrayForgotten(c *kit.Context, m raftactor.Stopped) {
	one, asked := a.strays[m.Group]
	if !asked {
		return
	}
	delete(a.strays, m.Group)
	switch {
	case m.Err != nil:
		c.Log().Warn().Err(m.Err).Str("directory", one.dir).
			Msg("cannot remove the directory of a partition that has moved")
	case a.local(m.Group) == nil:
		a.clear(c, one)
	}
}

func (a *Actor) clear(c *kit.Context, one stray) {
	var err error
	a.guard(func() { err = partitionlog.Remove(a.on(one.shard).FS, one.dir, one.id) })
	if err != nil {
		c.Log().Warn().Err(err).Msg("cannot remove the directory of a deleted topic")
		return
	}
	c.Log().Info().Str("directory", one.dir).Msg("removed the directory of a deleted topic")
}

// partitionIndex returns the partition of a directory that is named "<topic>-<index>".
func partitionIndex(name string) (int32, bool) {
	dash := strings.LastIndexByte(name, '-')
	if dash <= 0 {
		return 0, false
	}
	index, err := strconv.ParseUint(name[dash+1:], 10, 31)
	return int32(index), err == nil
}
