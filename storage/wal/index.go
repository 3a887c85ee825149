package wal

import (
	"cmp"
	"slices"
)

// entryIndex has the groups of a log, and the files in which their live entries lie. The count file.live is
// the number of the refs into that file which are live or pinned. Every such ref names one of the files.
type entryIndex struct {
	groups map[GroupID]*group
	files  map[uint32]*file // live ones and the current one, by sequence
}

func newEntryIndex() entryIndex { return entryIndex{map[GroupID]*group{}, map[uint32]*file{}} }

func (x *entryIndex) ids() []GroupID { return sortedKeys(x.groups) }

// group returns the group, a new one if need be.
func (x *entryIndex) group(id GroupID) *group {
	g := x.groups[id]
	if g == nil {
		g = &group{id: id}
		x.groups[id] = g
	}
	return g
}

func (x *entryIndex) remove(id GroupID) {
	if g := x.groups[id]; g != nil {
		x.unpin(g.live())
		delete(x.groups, id)
	}
}

// unpin lowers the counts of live entries in the files of refs. pin raises them while a Loader reads the
// entries, which for the reserve rule is the same as if they stayed live for longer.
func (x *entryIndex) unpin(refs []ref) { x.count(refs, -1) }

func (x *entryIndex) pin(refs []ref) { x.count(refs, 1) }

func (x *entryIndex) count(refs []ref, by int) {
	var f *file
	for _, r := range refs {
		if f == nil || uint32(f.sequence) != r.file {
			f = x.files[r.file]
		}
		f.live += by
	}
}

// liveFiles returns the files that hold live entries, oldest first.
func (x *entryIndex) liveFiles() []*file {
	var live []*file
	for _, sequence := range sortedKeys(x.files) {
		if f := x.files[sequence]; f.live > 0 {
			live = append(live, f)
		}
	}
	return live
}

// pinsUpTo returns the groups whose oldest live entry lies in a file not newer than through, oldest first.
func (x *entryIndex) pinsUpTo(through uint64) []GroupID {
	var ids []GroupID
	for id, g := range x.groups {
		if refs := g.live(); len(refs) > 0 && uint64(refs[0].file) <= through {
			ids = append(ids, id)
		}
	}
	slices.SortFunc(ids, func(a, b GroupID) int {
		return cmp.Compare(x.groups[a].live()[0].place(), x.groups[b].live()[0].place())
	})
	return ids
}

// liveBytes returns the valid bytes of the files that hold live entries.
func (x *entryIndex) liveBytes() (bytes int64) {
	for _, f := range x.files {
		if f.live > 0 {
			bytes += f.end
		}
	}
	return bytes
}

// closeFiles ignores errors: what matters is synced, or the log has failed anyway.
func (x *entryIndex) closeFiles() {
	for _, f := range x.files {
		if f.handle != nil { // Inspect also has missing files.
			_ = f.handle.Close()
		}
	}
}
