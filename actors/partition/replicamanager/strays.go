package replicamanager

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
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

// strays removes or sets aside the directories and Raft groups that no local replica uses. A directory goes
// only if its topic is known to be deleted, or its partition to be on other nodes.
type strays struct {
	cluster    *clusterView
	index      *groupIndex
	places     *shardPlaces
	actors     *replicaActors
	leftovers  *leftovers
	unknown    *unknownGroups
	deleted    func(wal.GroupID) bool // see Options
	cleared    bool                   // the image has caught up, and clearAll has run
	forgetting map[wal.GroupID]stray  // those whose group the WAL has been asked to forget
}

// clearAll cleans up stray partition directories. It removes those of topics that were deleted, and of
// partitions that were reassigned, while this node was down. The directory of an unknown topic is only
// renamed: the node's metadata may be what is wrong, and the directory may hold the last copy of the
// records.
//
// It runs once per process, when the image has caught up with the metadata log. It touches only directories
// whose partition.metadata file names a topic id, since any other directory is not ours.
func (st *strays) clearAll(c *kit.Context) {
	st.leftovers.findGroups()
	st.forgetGroups(c)
	for _, s := range st.places.shards.All() {
		if s.Offline() == nil {
			st.clearDirectories(c, s, true)
		}
	}
	st.places.removeRetiredShards(c)
}

// These bound the time between two sweeps of the directories.
const minFolderSweep, maxFolderSweep = 2 * time.Second, 5 * time.Minute

// sweep repeats the removals of directories that have failed. findKept is Options.FindKeptFolders.
func (st *strays) sweep(c *kit.Context, findKept func()) {
	for _, s := range st.places.shards.All() {
		if s.Offline() != nil {
			continue
		}
		if st.cleared && !st.cluster.behind && st.cluster.image.ClusterID() != "" {
			st.clearDirectories(c, s, false)
		}
		var err error
		c.Guard(func() { err = partitionlog.RemoveDeleted(st.places.on(s).FS, st.places.on(s).LogDir) })
		if err != nil {
			c.Log().Warn().Err(err).Msg("cannot remove the directory of a deleted topic")
		}
	}
	if findKept != nil {
		c.Guard(findKept)
	}
}

// clearDirectories handles the directories without a replica. It renames those of unknown topics only at the
// start, together with their Raft groups.
func (st *strays) clearDirectories(c *kit.Context, s *shard.Shard, atStart bool) {
	options := st.places.on(s)
	names, err := options.FS.List(options.LogDir)
	if err != nil && !vfs.IsNotExist(err) {
		c.Log().Warn().Err(err).Msg("cannot list the directories of partitions")
		return
	}
	for _, entry := range names {
		name := partitionlog.WithoutFutureSuffix(entry) // A future log may be all that a partition has.
		index, is := partitionIndex(name)
		if !is || st.actors.usesDirectory("partition-"+name, s) {
			continue
		}
		dir := filepath.Join(options.LogDir, name)
		id, err := partitionlog.TopicIDOf(options.FS, filepath.Join(options.LogDir, entry))
		found := mover.Leftover{Shard: s, Name: name, TopicID: id, Partition: index, Partial: name != entry}
		if err != nil && found.Partial && st.places.shards.Several() && st.leftovers.on(s, name) == nil {
			st.leftovers.add(found) // A copy names its topic durably before a WAL refers to it.
		}
		if err != nil || name != entry && slices.Contains(names, name) || st.leftovers.noteDirectory(found) {
			continue
		}
		unused := stray{shard: s, dir: dir, id: id}
		switch topic := st.cluster.image.TopicByID(id); {
		case topic != nil && !(atStart && st.mayHaveMovedHere(topic, index)):
			st.forget(c, topic, index, unused)
		case options.Deleted != nil && options.Deleted(id):
			st.clear(c, unused)
		case atStart:
			if c.Guard(func() { err = options.SetAside(dir, id) }); err != nil {
				c.Log().Warn().Err(err).Str("directory", dir).
					Msg("cannot rename the directory of an unknown partition")
			}
		}
	}
}

func (st *strays) mayHaveMovedHere(topic *image.Topic, index int32) bool {
	p, _ := topic.Partition(index)
	_, here := p.ReplicaOn(st.cluster.self)
	return !here && st.cluster.mayHaveGoneBack()
}

// forgetGroups removes groups from the WAL whose topics were deleted, or whose partitions went to
// other nodes, while this node was down. Otherwise their entries would keep old files of the log for ever.
// The groups of unknown topics go once their records are saved; see unknownGroups.
func (st *strays) forgetGroups(c *kit.Context) {
	if !st.cluster.registered() {
		return
	}
	here := map[wal.GroupID]bool{image.MetadataGroup: true}
	for topic := range st.cluster.image.Topics() {
		for _, p := range topic.Partitions {
			_, mine := p.ReplicaOn(st.cluster.self)
			_, witness := p.WitnessOn(st.cluster.self)
			here[p.Group] = mine || witness
			for _, former := range p.Former {
				here[former] = mine
			}
		}
	}
	var unknown []wal.GroupID
	for _, s := range st.places.shards.All() {
		for _, group := range s.Groups {
			switch mine, exists := here[group]; {
			case mine, s.Failure() != nil:
			case exists && !st.cluster.mayHaveGoneBack() || st.deleted(group):
				st.places.removeGroup(s, group, kit.Address{})
			case s == st.places.shardOf(group):
				unknown = append(unknown, group)
			}
		}
	}
	c.Guard(func() {
		for _, group := range st.places.shards.Placed() {
			if !here[group] && !slices.Contains(unknown, group) {
				st.places.shards.Release(group)
			}
		}
	})
	st.unknown.load(c, unknown)
}

// forget removes the group of a reassigned partition from the WAL before its directory is deleted, so
// that a later replica of the partition on this node starts empty.
func (st *strays) forget(c *kit.Context, topic *image.Topic, index int32, unused stray) {
	p, exists := topic.Partition(index)
	_, here := p.ReplicaOn(st.cluster.self)
	if !exists || here || !st.cluster.registered() {
		return
	}
	if _, witness := p.WitnessOn(st.cluster.self); witness { // the log belongs to the witness now
		st.clear(c, unused)
		return
	}
	for _, former := range p.Former { // the files belong to one of them, if any
		st.places.removeGroup(unused.shard, former, kit.Address{})
	}
	st.forgetting[p.Group] = unused
	st.places.removeGroup(unused.shard, p.Group, c.Self())
}

// onForgotten removes the directory of a group that the WAL has forgotten. If the partition
// came back to this node meanwhile, its new replica has the directory now.
func (st *strays) onForgotten(c *kit.Context, m raftactor.Stopped) {
	unused, asked := st.forgetting[m.Group]
	delete(st.forgetting, m.Group)
	switch {
	case !asked:
	case m.Err != nil:
		c.Log().Warn().Err(m.Err).Str("directory", unused.dir).
			Msg("cannot remove the directory of a partition that has moved")
	case st.index.local(m.Group) == nil:
		st.clear(c, unused)
	}
}

func (st *strays) clear(c *kit.Context, s stray) {
	var err error
	if c.Guard(func() { err = partitionlog.Remove(st.places.on(s.shard).FS, s.dir, s.id) }); err != nil {
		c.Log().Warn().Err(err).Msg("cannot remove the directory of a deleted topic")
		return
	}
	c.Log().Info().Str("directory", s.dir).Msg("removed the directory of a deleted topic")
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
