package datadir

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// A member of a cluster whose WAL has lost votes or entries comes back as if with a new disk. Its files move
// into folders .replaced-ID, one here and one in the folder of the WAL, and the directory gets a new id. The
// controller accepts that only if the other nodes have all records. The identity shows how far this has come:
//
//	the identity                           outside of .replaced-ID      Open
//	has the directory id ID                some of the old files        moves the others back
//	replaces ID, and is fresh              a WAL without Raft groups    removes that, and restores the old id
//	replaces ID, and has an incarnation    the new copy                 changes nothing
//
// So the old files return until the cluster has accepted the node, and are deleted only by DiscardReplaced.
// The shards inside the directory are among them. Those on further disks stay where they are.

const (
	replacedPrefix = ".replaced-"
	topicsName     = "topics"
)

// place is a folder with files that are replaced.
type place struct {
	dir  string
	ours func(name string) bool
}

// places returns the folder of the WAL and the directory itself. Either may be a mount point, and may have
// files of the operator.
func (d *Dir) places() []place {
	return []place{
		{cmp.Or(d.LogDir(), d.Path("wal")), func(name string) bool {
			number, _, _ := strings.Cut(name, ".")
			return len(number) == 10 && strings.Trim(number, "0123456789") == ""
		}},
		{d.folder.path, func(name string) bool {
			return name == topicsName || name == "metadata" || isShardFolder(name) ||
				slices.ContainsFunc([]string{historyName, shardsName, marksName}, func(file string) bool {
					return strings.HasPrefix(name, file)
				})
		}},
	}
}

func isShardFolder(name string) bool {
	number, is := strings.CutPrefix(name, "shard-")
	return is && number != "" && strings.Trim(number, "0123456789") == ""
}

func (p place) aside(id string) string { return path.Join(p.dir, replacedPrefix+id) }

// Replaced returns the folder with the files of the damaged directory that this one replaces, or "".
func (d *Dir) Replaced() string {
	if id := d.identity().replaces; id != "" {
		return d.Path(replacedPrefix + id)
	}
	return ""
}

// Others returns the other nodes of the cluster according to the stored addresses, ascending.
func (d *Dir) Others() []int32 {
	stored, _ := d.Addresses() // After an error no node is known.
	delete(stored.Nodes, d.NodeID())
	return slices.Sorted(maps.Keys(stored.Nodes))
}

// Replace sets the data aside and gives the directory a new id. It fails without space for a second
// copy. Nobody else may use the directory meanwhile. After an error the caller calls MaybeUndoReplacement.
func (d *Dir) Replace() error {
	if err := d.folder.checkSpace(d.places()); err != nil {
		return err
	}
	shards, err := d.Shards()
	if err != nil {
		return err
	}
	old, marks := d.identity(), d.ShardMarks()
	d.forgetHistory()
	for _, p := range d.places() {
		if err := vfs.MkdirAllSync(d.folder.fsys, p.aside(old.directoryID)); err != nil {
			return err
		}
		if err := d.folder.move(p.dir, p.aside(old.directoryID), p.ours); err != nil {
			return err
		}
	}
	if err := d.keepFurtherDisks(shards, marks); err != nil {
		return err
	}
	if !old.copied {
		old.birth = ""
	}
	oldName := path.Join(replacedPrefix+old.directoryID, metaName)
	if err := d.folder.writeProperties(oldName, old.encode()); err != nil {
		return err
	}
	next := meta{
		nodeID: old.nodeID, directoryID: newID(), heard: d.Others(), logDir: old.logDir, replaces: old.directoryID,
		version: old.version, owner: old.ownerOfShards(),
	}
	return d.set(func(m *meta) { *m = next })
}

// keepFurtherDisks writes the records of the shards again, without those that have been set aside.
func (d *Dir) keepFurtherDisks(shards Shards, marks map[string]Mark) error {
	if len(shards) == 0 && d.identity().version < shardedVersion {
		return nil
	}
	maps.DeleteFunc(shards, func(_ string, shard Shard) bool { return shard.First == d.Owner() })
	return errors.Join(d.SetShards(shards), d.SetShardMarks(marks))
}

func (f *folder) checkSpace(places []place) error {
	var need int64
	for _, p := range places {
		need += f.sizeOf(p.dir, p.ours)
	}
	space, err := f.fsys.Free(f.path)
	if err == nil && space.Free < need {
		err = fmt.Errorf("a second copy of its data takes %d MiB, and %d MiB are free", need>>20, space.Free>>20)
	}
	return err
}

func (d *Dir) forgetHistory() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.history.close()
	d.history.content, d.history.handle = history{}, nil
	d.history.mark.Store(nil)
}

// MaybeUndoReplacement brings the old files back, unless the cluster has accepted the new directory. The WAL
// must be closed, and only Close may be called afterwards.
func (d *Dir) MaybeUndoReplacement() error {
	if aside := d.Replaced(); aside != "" && d.Fresh() {
		if err := d.restoreIdentity(aside); err != nil {
			return fmt.Errorf("bring back the files in %s: %w", aside, err)
		}
	}
	for _, p := range d.places() {
		aside := p.aside(d.ID())
		if _, err := d.folder.fsys.Stat(aside); err != nil {
			continue // If there are files nevertheless, the directory is refused as incomplete.
		}
		err := d.folder.writeMeta(d.identity()) // After a failed Replace the disk may have the new identity.
		if err == nil {
			err = d.folder.move(aside, p.dir, p.ours)
		}
		if err == nil {
			err = d.folder.remove(p.dir, func(name string) bool { return name == path.Base(aside) })
		}
		if err != nil {
			return fmt.Errorf("bring back the files in %s: %w", aside, err)
		}
	}
	return nil
}

// restoreIdentity removes the files of a new directory, and takes the old identity again.
func (d *Dir) restoreIdentity(aside string) error {
	values, err := readProperties(d.folder.fsys, path.Join(aside, metaName))
	if err != nil {
		return err
	}
	old, err := parseMeta(values)
	if err != nil {
		return err
	}
	for _, p := range d.places() {
		if _, err := d.folder.fsys.Stat(p.aside(old.directoryID)); err != nil {
			return err // The volume is not mounted, or is another one.
		}
		restored := func(name string) bool { // by the operator, after a crash has left the old files aside
			owner := wal.OwnerOf(d.folder.fsys, path.Join(p.dir, name))
			return p.ours(name) && base64.RawURLEncoding.EncodeToString(owner[:]) == old.directoryID
		}
		if err := d.folder.move(p.dir, p.aside(old.directoryID), restored); err != nil {
			return err
		}
		if err := d.folder.remove(p.dir, p.ours); err != nil {
			return err
		}
	}
	old.copied = old.birth != ""
	return d.set(func(m *meta) { *m = old })
}

// DiscardReplaced deletes the files that Replace has set aside, except for those that only an operator
// deletes. The caller must know that the new copy is complete.
func (d *Dir) DiscardReplaced() error {
	replaced := func(name string) bool { return strings.HasPrefix(name, replacedPrefix) }
	err := d.folder.each(d.folder.path, replaced, func(aside string) error {
		return errors.Join(d.folder.keepStrays(aside), d.folder.each(aside, isShardFolder, d.folder.keepFromShard))
	})
	for _, p := range d.places() {
		if err == nil {
			err = d.folder.remove(p.dir, replaced)
		}
	}
	if err != nil {
		return err
	}
	return d.set(func(m *meta) { m.replaces = "" })
}

// keepStrays brings back the folders of unknown partitions.
func (f *folder) keepStrays(from string) error {
	stray := func(name string) bool { return strings.HasSuffix(name, "-stray") }
	return f.move(path.Join(from, topicsName), f.join(topicsName), stray)
}

// keepFromShard also brings back what a salvage has left in a shard.
func (f *folder) keepFromShard(shard string) error {
	salvaged := func(name string) bool { return strings.HasPrefix(name, ".salvaged-") }
	err := f.each(shard, salvaged, func(name string) error {
		return f.fsys.Rename(name, f.join(path.Base(name)+"-"+path.Base(shard)))
	})
	return errors.Join(err, f.keepStrays(shard), f.fsys.SyncDir(f.path), f.fsys.SyncDir(shard))
}
