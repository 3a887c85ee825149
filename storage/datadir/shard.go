package datadir

import (
	"cmp"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Parent says whose shard a directory has to be. A shard is a further directory of a node, with a WAL and
// replicas of its own. Its identity has the key shard.of.
type Parent struct {
	// Owner is Dir.Owner of the node's data directory. It is empty for the data directory itself.
	Owner string
	// Used says that a shard has been at this path. If the directory is empty now, a volume is missing.
	Used bool
}

// Owner returns the id by which a data directory knows its shards. Replace does not change it.
func (d *Dir) Owner() string { return d.identity().ownerOfShards() }

func (m meta) ownerOfShards() string { return cmp.Or(m.owner, m.directoryID) }

// IsShard reports whether the directory is a further shard of a node, and not its data directory.
func (d *Dir) IsShard() bool { return d.identity().shardOf != "" }

// checkMounted refuses a shard that has been used and has no identity now. It comes before anything is
// written, since that would go to the disk below the mount point.
func (d *Dir) checkMounted() error {
	if !d.parent.Used {
		return nil
	}
	_, err := d.fsys.Stat(d.Path(metaName))
	if vfs.IsNotExist(err) {
		_, err = d.fsys.Stat(d.Path(metaName + copySuffix))
	}
	if vfs.IsNotExist(err) {
		return &RefusedError{Dir: d.path, Transient: true, Reason: "has held data of this node, and is empty or " +
			"missing now; mount its volume"}
	}
	return nil // Other errors show when the identity is read.
}

// checkParent refuses a directory that belongs to another data directory than expected.
func (d *Dir) checkParent(m meta) error {
	switch {
	case m.shardOf == d.parent.Owner:
		return nil
	case d.parent.Owner == "":
		return d.refuse("is a further disk of node %d, and not its data directory; list it in data_dirs, and "+
			"name the directory that has the folder metadata in data_dir", m.nodeID)
	case m.shardOf == "":
		return d.refuse("is a data directory of its own, and no further disk; name it in data_dir, or use " +
			"an empty directory")
	}
	return &RefusedError{Dir: d.path, Transient: true, Reason: "has replicas of another data directory than " +
		"the one in data_dir; mount the volume of data_dir, or if that is lost, empty this directory too: " +
		"then a node of a cluster copies everything from the others"}
}
