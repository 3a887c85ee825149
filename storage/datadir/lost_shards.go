package datadir

import (
	"errors"
	"fmt"
	"path"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A damaged shard inside the data directory stays where it is, so that it can be salvaged, until the list has
// no replica on it. Then it goes in steps, each of which a later process continues:
//
//	its folder       a start
//	shard-N          fails to open it again
//	.replaced-ID     misses it, and keeps its record
//	none             forgets its record, and makes a new shard

// FitsTwice reports whether the disk of the directory has space for a second copy of a folder.
func (d *Dir) FitsTwice(folder string) bool {
	space, err := d.folder.fsys.Free(d.folder.path)
	return err == nil && space.Free >= d.folder.sizeOf(folder, everything)
}

func (f *folder) pathOf(shard Shard) string { return f.join(fmt.Sprint("shard-", shard.Number)) }

func (d *Dir) isEmptyInside(shard Shard) bool {
	return shard.First == d.Owner() && len(shard.Replicas) == 0 && !shard.Retired
}

// DiscardShards deletes those of the shards with the given ids that lie inside the directory and have no
// replicas, except for the files that only an operator deletes. None of them may be open.
func (d *Dir) DiscardShards(ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	list, err := d.Shards()
	for _, id := range ids {
		if shard := list[id]; err == nil && d.isEmptyInside(shard) {
			if err = d.folder.discardShard(id, d.folder.pathOf(shard)); err == nil {
				d.discarded.Store(id, true)
			}
		}
	}
	return err
}

// HasDiscarded reports whether DiscardShards has deleted a shard in this process. It waits for no disk.
func (d *Dir) HasDiscarded(id string) bool {
	_, found := d.discarded.Load(id)
	return found
}

func (f *folder) discardShard(id, folder string) error {
	aside := f.join(replacedPrefix + id)
	if Property(f.fsys, folder, keyDirectoryID) == id {
		if err := f.keepFromShard(folder); err != nil {
			return err
		}
		if err := f.fsys.Rename(folder, aside); err != nil {
			return err
		}
	} else if _, err := f.fsys.Stat(folder); err == nil { // It has lost its identity, so it may be anybody's.
		return errors.Join(f.fsys.Rename(folder, f.join(removedPrefix+id)), f.fsys.SyncDir(f.path))
	}
	if _, err := f.fsys.Stat(aside); vfs.IsNotExist(err) {
		return nil
	}
	if err := f.fsys.SyncDir(f.path); err != nil {
		return err
	}
	return f.remove(f.path, func(name string) bool { return name == path.Base(aside) })
}

// IsGone reports whether nothing is left of a listed shard inside the directory, and it has no replicas.
func (d *Dir) IsGone(id string, shard Shard) bool {
	if !d.isEmptyInside(shard) {
		return false
	}
	_, errFolder := d.folder.fsys.Stat(d.folder.pathOf(shard))
	_, errAside := d.folder.fsys.Stat(d.Path(replacedPrefix + id))
	return vfs.IsNotExist(errFolder) && vfs.IsNotExist(errAside)
}
