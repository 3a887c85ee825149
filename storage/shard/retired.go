package shard

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A surplus shard goes in two steps, since its actors run as long as the node does. Once it is empty, the
// list marks it as retired. The next start does not open it, and removes it.

// retiredSuffix ends the name of a shard that is being removed.
const retiredSuffix = ".retired"

// Retire marks a surplus shard that has no data any more. That is durable after the next Save.
func (s *Set) Retire(shard *Shard) {
	if !slices.Contains(s.empty, shard) {
		s.empty, s.unsaved = append(s.empty, shard), true
	}
}

// IsRetired reports whether Retire has been called for a shard.
func (s *Set) IsRetired(shard *Shard) bool { return slices.Contains(s.empty, shard) }

// listRetired adds the retired shards to a list, and marks those that run.
func (s *Set) listRetired(list datadir.Shards) {
	maps.Copy(list, s.retired)
	for _, shard := range s.empty {
		record := list[shard.ID()]
		record.Retired = len(record.Replicas) == 0
		list[shard.ID()] = record
	}
}

// unopenedRetired returns the records of the retired shards that were not opened again.
func (l *Layout) unopenedRetired(opened []*Shard) datadir.Shards {
	retired := maps.Clone(l.recorded)
	maps.DeleteFunc(retired, func(id string, record datadir.Shard) bool {
		isOpen := slices.ContainsFunc(opened, func(s *Shard) bool { return s.ID() == id })
		hasDisk := slices.Contains(l.disks, record.Disk) ||
			slices.ContainsFunc(opened, func(s *Shard) bool { return s.Number == 0 && s.Dir.Owner() == record.First })
		return !record.Retired || isOpen || !hasDisk
	})
	return retired
}

// RemoveRetired removes the shards on the disk of a first shard that an earlier process has retired. It
// blocks on that disk. The next Save drops their records.
func (s *Set) RemoveRetired(fsys vfs.FS, first *Shard) error {
	for _, id := range slices.Sorted(maps.Keys(s.retired)) {
		if record := s.retired[id]; first.Number == 0 && record.First == first.Dir.Owner() {
			if err := removeShard(fsys, Site{Disk: first.Disk, Number: record.Number}.Path(), id); err != nil {
				return err
			}
			delete(s.retired, id)
			s.unsaved = true
		}
	}
	return nil
}

// removeShard renames the directory first, so that a later start finds the whole shard or none.
func removeShard(fsys vfs.FS, dir, id string) error {
	gone := dir + "." + id + retiredSuffix
	if datadir.Property(fsys, dir, "directory.id") == id {
		if err := fsys.Rename(dir, gone); err != nil {
			return err
		}
	}
	if err := fsys.SyncDir(path.Dir(dir)); err != nil {
		return err
	}
	if err := removeOwnFiles(fsys, gone); err != nil && !vfs.IsNotExist(err) {
		return err
	}
	return fsys.SyncDir(path.Dir(dir))
}

// ownPrefixes begin the names of the files that a shard has beside its WAL.
var ownPrefixes = []string{".lock", "meta.properties", "wal.history", ".scrub-progress"}

// removeOwnFiles removes the WAL, the files of ownPrefixes and all empty folders. Anything else stays.
func removeOwnFiles(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		file := path.Join(dir, name)
		info, err := fsys.Stat(file)
		isOwn := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		switch {
		case err != nil:
		case info.IsDir && (name == "wal" || name == "topics"):
			err = removeOwnFiles(fsys, file)
		case !info.IsDir && (path.Base(dir) == "wal" || slices.ContainsFunc(ownPrefixes, isOwn)):
			err = fsys.Remove(file)
		}
		if err != nil {
			return err
		}
	}
	if names, err = fsys.List(dir); err != nil || len(names) > 0 {
		return err
	}
	return fsys.Remove(dir)
}
