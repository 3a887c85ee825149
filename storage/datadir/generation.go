package datadir

import (
	"fmt"
	"hash/crc32"
	"strings"
)

// The list of shards decides which copy of a replica is deleted, so it must never be older than a shard.
//
// Suppose that a replica moves from disk A to disk B, and the data directory is then restored from a snapshot
// of the day before. Its list names A, where the replica would start empty. The only copy, on B, would count
// as a leftover of a move, and be deleted. No shard looks wrong by itself, and a single node has no peer that
// remembers more.
//
// So the identity of the data directory counts the changes of the list, and each shard records that number
// afterwards. A shard with a higher number proves that the data directory is an older copy. Releases that do
// not know the key keep it, and the checksum shows what they have changed.

// generation is the value of keyGeneration.
type generation struct {
	number uint64
	sum    string // the checksum of the list
	home   string // the id of the data directory; Replace gives it a new one, and the numbers begin again
}

func (g generation) String() string { return fmt.Sprint(g.number, ",", g.sum, ",", g.home) }

func parseGeneration(text string) (g generation, err error) {
	if text != "" {
		_, err = fmt.Sscan(strings.ReplaceAll(text, ",", " "), &g.number, &g.sum, &g.home)
	}
	return g, err
}

// listSum returns the checksum of the list, or "" if that is not known. The caller holds shardsMu.
func (d *Dir) listSum() string {
	if d.shards == nil {
		return ""
	}
	return fmt.Sprintf("%08x", crc32.Checksum(d.shards, castagnoli))
}

// newestIn returns the newest generation of this data directory that it or one of the shards has recorded,
// and who has that.
func (d *Dir) newestIn(shards []*Dir) (newest generation, in *Dir) {
	newest, in = d.identity().generation, d
	for _, shard := range shards {
		if recorded := shard.identity().generation; recorded.home == d.ID() && recorded.number > newest.number {
			newest, in = recorded, shard
		}
	}
	return newest, in
}

// VerifyList returns a *[RefusedError] if one of the shards has seen a newer list than Shards has returned.
// If only the identity is older, as after its restore from a backup, the checksum shows that.
func (d *Dir) VerifyList(shards ...*Dir) error {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	newest, in := d.newestIn(shards)
	if in == d || newest.sum == d.listSum() {
		return nil
	}
	return d.folder.refuse("is an older copy: %s remembers a newer list of the node's replicas; bring back the "+
		"newest data_dir, or restore all disks from the same moment; if neither exists, run chronik-server "+
		"storage salvage on a single node, and empty all disks of a node of a cluster", in.folder.path)
}

// AcceptList durably continues the numbers of the shards. The list must have passed VerifyList, or have been
// made anew from the shards.
func (d *Dir) AcceptList(shards ...*Dir) error {
	newest, _ := d.newestIn(shards)
	return d.setGeneration(newest)
}

// TrackList gives RecordGeneration the data directory, which must have passed VerifyList. d is a shard, or
// that directory itself.
func (d *Dir) TrackList(home *Dir) { d.home.Store(home) }

// RecordGeneration counts a change of the list if d is the data directory, and records the last count if it
// is a shard. So a shard never waits for another disk, except in its last call, which does both. Nothing is
// written without a change, or before TrackList. A full disk is no error: the last record is still true, only
// less recent.
func (d *Dir) RecordGeneration(isLast bool) (err error) {
	home := d.home.Load()
	if home == nil {
		return nil
	}
	if home == d || isLast {
		err = home.advanceGeneration()
	}
	if next := home.identity().generation; err == nil && home != d && next.number > 0 {
		err = d.setGeneration(next)
	}
	return unlessNoSpace(err)
}

func (d *Dir) advanceGeneration() error {
	d.shardsMu.Lock()
	defer d.shardsMu.Unlock()
	known, sum := d.identity().generation, d.listSum()
	if sum == "" || sum == known.sum {
		return nil
	}
	return d.setGeneration(generation{known.number + 1, sum, d.ID()})
}

func (d *Dir) setGeneration(next generation) error {
	if d.identity().generation == next {
		return nil
	}
	return d.set(func(m *meta) { m.generation = next })
}
