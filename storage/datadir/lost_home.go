package datadir

import (
	"errors"
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// LostOwner returns the data directory that the first shard among some disks belongs to, if the directory at
// home has never been part of a cluster and is another one. Otherwise it returns "".
func LostOwner(fsys vfs.FS, home string, disks []string) (owner string) {
	if Property(fsys, home, keyClusterID) != "" || Property(fsys, home, keyOwner) != "" {
		return ""
	}
	for _, disk := range disks {
		if owner = Property(fsys, disk, keyShardOf); owner != "" && owner != Property(fsys, home, keyDirectoryID) {
			return owner
		}
	}
	return ""
}

// BareDisks returns the disks without a shard, if another one shows that this directory has the place of a
// lost one. They may be the mount points of further disks of that one, so no shard is created there.
func (d *Dir) BareDisks(disks []string) []string {
	if len(disks) == 0 || d.ClusterID() != "" || LostOwner(d.folder.fsys, d.folder.path, disks) == "" {
		return nil
	}
	hasShard := func(disk string) bool { return Property(d.folder.fsys, disk, keyShardOf) != "" }
	return slices.DeleteFunc(slices.Clone(disks), hasShard)
}

// Inherit makes a new data directory the successor of a lost one, as a cluster of its own. The disks with its
// shards first get a generation that the directory lacks. So it counts as an older copy, and no node starts
// on it until a salvage has made its list and its metadata from them.
func (d *Dir) Inherit(owner string, disks []string) error {
	for _, disk := range append([]string{d.folder.path}, disks...) {
		if err := d.handOverShards(disk, owner); err != nil {
			return err
		}
		if Property(d.folder.fsys, disk, keyShardOf) != owner {
			continue
		}
		shard, err := Parent{Owner: owner}.OpenUnrestored(d.folder.fsys, disk, d.NodeID())
		if err != nil {
			return err
		}
		next := generation{d.identity().generation.number + 1, "lost", d.ID()}
		if err := errors.Join(shard.setGeneration(next), shard.Close()); err != nil {
			return err
		}
	}
	return d.set(func(m *meta) { m.owner, m.clusterID, m.version = owner, m.directoryID, shardedVersion })
}

// handOverShards gives another owner to the empty shards that a refused start has made on a disk.
func (d *Dir) handOverShards(disk, owner string) error {
	names, _ := d.folder.fsys.List(disk) // The salvage names a disk that cannot be read.
	for _, name := range append(names, "") {
		dir := path.Join(disk, name)
		if Property(d.folder.fsys, dir, keyShardOf) != d.ID() {
			continue
		}
		shard, err := Parent{Owner: d.ID()}.OpenUnrestored(d.folder.fsys, dir, d.NodeID())
		if err != nil {
			return err
		}
		err = shard.set(func(m *meta) { m.shardOf = owner })
		if err := errors.Join(err, shard.Close()); err != nil {
			return err
		}
	}
	return nil
}
