package vfs

import (
	"maps"
	"math/rand/v2"
	"slices"
	"syscall"
)

const (
	sectorSize     = 512  // what disks write atomically
	kernelPageSize = 4096 // unit in which the kernel writes back
)

// CrashClone returns the file system that a machine could find after losing power now: all synced changes,
// and a part of the unsynced changes that rng selects. m is unchanged and stays usable. No file of the clone
// is locked.
//
// In each directory, either a random prefix of the unsynced name changes survives, as on journaling file
// systems, or a random subset. In each file, the surviving unsynced writes are all, none, a random prefix, or
// a random subset of their sectors or pages.
func (m *Mem) CrashClone(rng *rand.Rand) *Mem {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := crash{rng: rng, survives: map[*nameChange]bool{}, copies: map[*memNode]*memNode{}}
	clone := NewMem()
	clone.capacity, clone.inodes, clone.copies, clone.now = m.capacity, m.inodes, m.copies, m.now
	clone.root = c.node(m.root)
	clone.used, clone.names = usedBy(clone.root), int64(len(c.copies)-1)
	return clone
}

// DurableClone returns what a machine would certainly find after a crash: only the synced data.
func (m *Mem) DurableClone() *Mem { return m.CrashClone(nil) }

// FlipBit inverts one bit of the byte at offset in the named file, to simulate silent corruption. No
// operation reports an error for it.
func (m *Mem) FlipBit(name string, offset int64, bit uint) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	node := m.lookup(name)
	if node == nil || node.isDir() {
		return pathError("flip", name, syscall.EISDIR)
	}
	for _, c := range []*memContent{&node.content, &node.durableContent} {
		if offset >= c.size {
			continue
		}
		var b [1]byte
		c.read(b[:], offset)
		b[0] ^= 1 << (bit % 8)
		c.write(offset, b[:])
	}
	return nil
}

// crash builds the tree that is left. A nil rng lets nothing survive that was not synced.
type crash struct {
	rng      *rand.Rand
	survives map[*nameChange]bool // one decision per change, also for renames between two directories
	copies   map[*memNode]*memNode
}

func (c *crash) node(old *memNode) *memNode {
	if copied := c.copies[old]; copied != nil {
		return copied
	}
	fresh := &memNode{modified: old.modified, links: 1}
	c.copies[old] = fresh
	if old.isDir() {
		c.directory(old, fresh)
	} else {
		fresh.content = c.content(old)
		fresh.durableContent = fresh.content.clone()
	}
	return fresh
}

func (c *crash) directory(old, fresh *memNode) {
	names := make(map[string]*memNode, len(old.durableNames))
	maps.Copy(names, old.durableNames)
	c.decide(old.changes)
	for _, change := range old.changes {
		if change.durable || !c.survives[change] {
			continue
		}
		for _, e := range change.edits {
			if e.dir == old {
				e.set(names)
			}
		}
	}
	fresh.names, fresh.durableNames = map[string]*memNode{}, map[string]*memNode{}
	for _, name := range sortedKeys(names) {
		copied := c.node(names[name])
		fresh.names[name], fresh.durableNames[name] = copied, copied
	}
}

func (c *crash) decide(changes []*nameChange) {
	if c.rng == nil || len(changes) == 0 {
		return
	}
	inOrder := c.rng.IntN(2) == 0
	until := c.rng.IntN(len(changes) + 1)
	for i, change := range changes {
		if _, decided := c.survives[change]; decided {
			continue
		}
		if inOrder {
			c.survives[change] = i < until
		} else {
			c.survives[change] = c.rng.IntN(2) == 0
		}
	}
}

func (c *crash) content(old *memNode) memContent {
	content := old.durableContent.clone()
	if c.rng == nil || len(old.writes) == 0 {
		return content
	}
	switch c.rng.IntN(5) {
	case 0: // nothing reached the disk
	case 1: // everything did
		for _, w := range old.writes {
			content.apply(w)
		}
	case 2: // in order, up to a random point in the middle of a write
		until := c.rng.IntN(len(old.writes))
		for _, w := range old.writes[:until] {
			content.apply(w)
		}
		c.torn(&content, old.writes[until], sectorSize)
	case 3:
		for _, w := range old.writes {
			c.torn(&content, w, sectorSize)
		}
	case 4:
		for _, w := range old.writes {
			c.torn(&content, w, kernelPageSize)
		}
	}
	return content
}

// torn applies the chunks of a write that the coin lets through; chunks are aligned to unit.
func (c *crash) torn(content *memContent, w contentChange, unit int64) {
	if w.data == nil {
		if c.rng.IntN(2) == 0 {
			content.apply(w)
		}
		return
	}
	bias := c.rng.IntN(4) // 0: few chunks survive ... 3: most do
	for from := int64(0); from < int64(len(w.data)); {
		to := min(int64(len(w.data)), from+unit-(w.offset+from)%unit)
		if c.rng.IntN(4) <= bias {
			content.write(w.offset+from, w.data[from:to])
		}
		from = to
	}
}

func sortedKeys(names map[string]*memNode) []string {
	keys := slices.AppendSeq(make([]string, 0, len(names)), maps.Keys(names))
	slices.Sort(keys)
	return keys
}

func usedBy(node *memNode) int64 {
	used := node.content.allocated()
	for _, child := range node.names {
		used += usedBy(child)
	}
	return used
}
