package wal

import "hash/crc32"

// The digest in a frame header is a sum of hashes over what Raft must not forget of each group after that
// frame: term, vote, last index, conf state and checkpoint. A replay that has skipped damaged records
// compares its result with it (salvage.go). The commit index is left out, because Raft learns it again.

// hardParts has the inputs of a group's digest that planned does not need otherwise.
type hardParts struct {
	term, vote uint64
	conf       []byte
	checkpoint *Checkpoint // may be nil
}

func (g *group) hardParts() hardParts {
	return hardParts{g.hard.Term, g.hard.Vote, g.conf, &g.checkpoint}
}

// after returns the parts as an update leaves them.
func (h hardParts) after(u *Update) hardParts {
	if u.Remove {
		h = hardParts{}
	}
	if u.Hard != nil {
		h.term, h.vote = u.Hard.Term, u.Hard.Vote
	}
	if u.ConfState != nil {
		h.conf = u.ConfState
	}
	if u.Checkpoint != nil && (h.checkpoint == nil || u.Checkpoint.Index >= h.checkpoint.Index) {
		h.checkpoint = u.Checkpoint
	}
	return h
}

// digest returns the summand of a group. Unless whole is set, it leaves out the conf state and the
// checkpoint.
func (h *hardParts) digest(id GroupID, last uint64, whole bool) uint64 {
	sum := hashOf(1, uint64(id), h.term, h.vote, last)
	if !whole {
		return sum
	}
	var c Checkpoint
	if h.checkpoint != nil {
		c = *h.checkpoint
	}
	crc := func(b []byte) uint64 { return uint64(crc32.Checksum(b, castagnoli)) }
	return sum + hashOf(2, uint64(id), crc(h.conf), c.Index, c.Term, crc(c.ConfState), crc(c.Machine))
}

// digestChange returns what an update adds to the digest.
func digestChange(u *Update, before, after *planned) (change uint64) {
	whole := u.Remove || u.ConfState != nil || u.Checkpoint != nil || !before.known
	if before.known {
		change -= before.parts.digest(u.Group, before.last, whole)
	}
	if after.known {
		change += after.parts.digest(u.Group, after.last, whole)
	}
	return change
}

// digest returns the digest of all groups.
func (x *entryIndex) digest() (sum uint64) {
	for id, g := range x.groups {
		parts := g.hardParts()
		sum += parts.digest(id, g.last(), true)
	}
	return sum
}

// hashOf chains the mixing function of SplitMix64. A CRC would not do: it is linear, so the differences of
// two groups could cancel out.
func hashOf(values ...uint64) (h uint64) {
	for _, value := range values {
		h = (h ^ value) + 0x9e3779b97f4a7c15
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		h ^= h >> 31
	}
	return h
}
