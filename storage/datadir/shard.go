package datadir

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// Parent says whose shard a directory has to be. A shard is a further directory of a node, with a WAL and
// replicas of its own. Its identity has the key shard.of.
type Parent struct {
	// Owner is Dir.Owner of the node's data directory. It is empty for the data directory itself.
	Owner string
	// Used says that a shard has been at this path. If the directory is empty now, a volume is missing.
	Used bool
	// IsDisk says that the directory is an entry of data_dirs, and not a further shard inside one.
	IsDisk bool
}

// Owner returns the id by which a data directory knows its shards. Replace does not change it.
func (d *Dir) Owner() string { return d.identity().ownerOfShards() }

func (m meta) ownerOfShards() string { return cmp.Or(m.owner, m.directoryID) }

// IsShard reports whether the directory is a further shard of a node, and not its data directory.
func (d *Dir) IsShard() bool { return d.identity().shardOf != "" }

// checkMounted refuses a shard that has been used and has no identity now, and a new disk that looks like a
// bare mount point. It comes before anything is written, since that would go to the disk below.
func (f *folder) checkMounted(parent Parent) error {
	if parent.Owner != "" && !parent.Used {
		if _, err := f.fsys.Stat(path.Dir(f.path)); vfs.IsNotExist(err) {
			return f.refuse("is new, and the folder above it does not exist; correct data_dirs, or mount the disk")
		}
	}
	switch {
	case parent.Used && !isFormatted(f.fsys, f.path):
		return CheckMounted(f.fsys, f.path)
	case !parent.Used && parent.IsDisk:
		return CheckNewDisk(f.fsys, f.path)
	}
	return nil
}

// CheckNewDisk refuses an entry of data_dirs that is on the root file system, unless a node has used it or an
// operator has formatted it. If the file system is unknown, the first write reports why.
func CheckNewDisk(fsys vfs.FS, dir string) error {
	space, err := fsys.Free(dir)
	if vfs.IsNotExist(err) {
		space, _ = fsys.Free(path.Dir(dir))
	}
	if !space.IsRoot || isFormatted(fsys, dir) || CheckMounted(fsys, dir) == nil {
		return nil
	}
	return &RefusedError{Dir: dir, Transient: true, Reason: "is new, and on the root file system; mount its " +
		"disk, or create the directory and accept it with chronik-server disk format --force " + dir}
}

func isFormatted(fsys vfs.FS, dir string) bool {
	_, err := fsys.Stat(path.Join(dir, formattedName))
	return err == nil
}

// CheckMounted returns an error if the directory of a shard has lost its identity, or cannot be read.
func CheckMounted(fsys vfs.FS, dir string) error {
	_, err := fsys.Stat(path.Join(dir, metaName))
	if err != nil {
		_, err = fsys.Stat(path.Join(dir, metaName+copySuffix))
	}
	if !vfs.IsNotExist(err) {
		return err
	}
	advice := "mount its volume, or run chronik-server disk format for a new one"
	if _, err := fsys.Stat(path.Join(path.Dir(dir), metaName)); err == nil { // It lies inside its disk.
		advice = "put it back, or replace its replicas; see docs/operate/disks.md"
	}
	return &RefusedError{
		Dir: dir, Transient: true, Reason: "has held data of this node, and is empty or missing now; " + advice,
	}
}

// formattedName is an empty file by which an operator says that a directory is on a new disk.
const formattedName = ".formatted"

// Format lets a node use an empty directory in the place of a shard that has been there, or on the root file
// system. Without it the node could not tell a new disk from one that is not mounted.
func Format(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	if at := slices.IndexFunc(names, func(name string) bool { return !harmless(name) }); at >= 0 {
		return fmt.Errorf("%s contains %q; only an empty directory can be formatted", dir, names[at])
	}
	return vfs.WriteFileSync(fsys, path.Join(dir, formattedName), nil)
}

// removeFormatted removes the file of Format once the directory has an identity.
func (f *folder) removeFormatted() error {
	if !isFormatted(f.fsys, f.path) {
		return nil
	}
	return f.fsys.Remove(f.join(formattedName)) // If that is lost with the power, the next start repeats it.
}

// checkParent refuses a directory that belongs to another data directory than expected.
func (f *folder) checkParent(m meta, parent Parent) error {
	switch {
	case m.shardOf == parent.Owner:
		return nil
	case parent.Owner == "":
		return f.refuse("is a further disk of node %d, and not its data directory; list it in data_dirs, and "+
			"name the directory that has the folder metadata in data_dir", m.nodeID)
	case m.shardOf == "":
		return f.refuse("is a data directory of its own, and no further disk; name it in data_dir, or use " +
			"an empty directory")
	}
	return &RefusedError{Dir: f.path, Transient: true, Reason: "has replicas of another data directory than " +
		"the one in data_dir; check that setting, and mount its volume; only if that is lost, a node of a " +
		"cluster copies everything from the others once this directory is empty too, and a single node keeps " +
		"these replicas with chronik-server storage salvage"}
}
