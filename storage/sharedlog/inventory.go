package sharedlog

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/wal"
)

// inventory has the files with batches and the durable checkpoints, as the WAL has reported them. It reads no
// file, and knows no runs.
type inventory struct {
	claimsOf func(machine []byte) []Claim

	// The WAL takes mu once for a file and once for a checkpoint, and a read only to read ahead. It is held for
	// no longer than the copying of a map, and never during I/O once the WAL is open.
	mu          sync.RWMutex
	files       map[uint32]*file
	claims      map[wal.GroupID][]Claim // by the group that has the checkpoint; the slices never change
	checkpoints map[wal.GroupID][]byte  // see Checkpoints

	current  *file       // of the last batch; it belongs to the owner of the WAL
	suspects bool        // files may be marked as suspect
	written  atomic.Bool // see TakeWritten
	changes  atomic.Uint64
}

// fileForAdd returns the file that the WAL writes, which it adds to the catalog if necessary.
func (v *inventory) fileForAdd(sequence uint32) *file {
	if v.current != nil && v.current.sequence == sequence {
		return v.current
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.files[sequence] == nil {
		v.files[sequence] = &file{sequence: sequence}
	}
	v.current = v.files[sequence]
	return v.current
}

func (v *inventory) addFile(f *file) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.files[f.sequence] = f
}

func (v *inventory) file(sequence uint32) *file {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.files[sequence]
}

// Keep implements wal.Keeper.
func (v *inventory) Keep(sequence uint32) {
	v.file(sequence).kept.Store(true)
	v.changes.Add(1)
}

// keptFiles returns the kept files, oldest first.
func (v *inventory) keptFiles() []*file {
	return slices.DeleteFunc(v.sortedFiles(), func(f *file) bool { return !f.kept.Load() })
}

// sortedFiles returns all files with batches, oldest first.
func (v *inventory) sortedFiles() []*file {
	v.mu.RLock()
	files := slices.AppendSeq(make([]*file, 0, len(v.files)), maps.Values(v.files))
	v.mu.RUnlock()
	slices.SortFunc(files, func(a, b *file) int { return cmp.Compare(a.sequence, b.sequence) })
	return files
}

// Sequences returns the numbers of the files with batches, in no order.
func (v *inventory) Sequences() []uint32 {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Collect(maps.Keys(v.files))
}

// markSuspects sets file.suspect. The caller holds the lock.
func (v *inventory) markSuspects(lacking bool) {
	v.suspects = lacking
	for _, f := range v.files {
		f.suspect = lacking && f.kept.Load() && !f.indexed.Load()
	}
}

// Checkpointed implements wal.Keeper.
func (v *inventory) Checkpointed(group wal.GroupID, machine []byte) {
	claims := []Claim{{Group: group, Next: lastOffset}}
	if v.claimsOf != nil {
		claims = v.claimsOf(machine)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.claims[group] = claims
	if known, found := v.checkpoints[group]; !found || !bytes.Equal(known, machine) {
		v.written.Store(true)
	}
	v.checkpoints[group] = machine
	v.changes.Add(1)
}

// Removed implements wal.Keeper.
func (v *inventory) Removed(group wal.GroupID) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.claims, group)
	delete(v.checkpoints, group)
	v.written.Store(true)
	v.changes.Add(1)
}

// Changes counts the events after which Collect may have another result.
func (v *inventory) Changes() uint64 { return v.changes.Load() }

// TakeWritten reports whether the WAL has got an entry, a removal or a different checkpoint since the last
// call. Without these, none of its bytes has become dead.
func (v *inventory) TakeWritten() bool { return v.written.Swap(false) }

// Checkpoints returns wal.Checkpoint.Machine of each group's durable checkpoint.
func (v *inventory) Checkpoints() map[wal.GroupID][]byte {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return maps.Clone(v.checkpoints)
}

// Checkpoint returns one element of Checkpoints, or nil.
func (v *inventory) Checkpoint(group wal.GroupID) []byte {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.checkpoints[group]
}

// Owners returns the groups that have a checkpoint, in no order.
func (v *inventory) Owners() []wal.GroupID {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Collect(maps.Keys(v.claims))
}

// claimsByOwner returns the claims of all durable checkpoints at one moment.
func (v *inventory) claimsByOwner() map[wal.GroupID][]Claim {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return maps.Clone(v.claims)
}

// claimsByWriter returns all claims by the group that wrote the batches.
func (v *inventory) claimsByWriter() claimTable {
	byOwner := v.claimsByOwner()
	table := make(claimTable, len(byOwner))
	for _, claims := range byOwner {
		for _, c := range claims {
			table[c.Group] = append(table[c.Group], c)
		}
	}
	for group, list := range table {
		table[group] = Merge(list)
	}
	return table
}

// claimedOf returns the parts of the claims that lie within the offsets that stored gives for their group.
func (v *inventory) claimedOf(stored func(wal.GroupID) Claim) (extents []Extent) {
	for owner, claims := range v.claimsByOwner() {
		for _, c := range claims {
			within := stored(c.Group)
			if c.Base, c.Next = max(c.Base, within.Base), min(c.Next, within.Next); c.Base < c.Next {
				extents = append(extents, Extent{owner, c})
			}
		}
	}
	return extents
}

// ClaimsBeyond reports whether the durable checkpoint of a group claims any offset outside of needed.
func (v *inventory) ClaimsBeyond(owner wal.GroupID, needed []Claim) bool {
	list := claimList(Merge(needed))
	v.mu.RLock()
	claims := v.claims[owner]
	v.mu.RUnlock()
	return slices.ContainsFunc(claims, func(c Claim) bool {
		return list.offsets(c.Base, c.Next) < int64(c.Next-c.Base)
	})
}

// Claimants returns the groups whose checkpoints claim a batch that a group has written.
func (v *inventory) Claimants(writer wal.GroupID, b *Batch) (owners []wal.GroupID) {
	covers := func(c Claim) bool { return c.Group == writer && c.Base < b.Next && b.Base < c.Next }
	v.mu.RLock()
	defer v.mu.RUnlock()
	if slices.ContainsFunc(v.claims[writer], covers) {
		return []wal.GroupID{writer}
	}
	for owner, claims := range v.claims {
		if slices.ContainsFunc(claims, covers) {
			owners = append(owners, owner)
		}
	}
	return owners
}
