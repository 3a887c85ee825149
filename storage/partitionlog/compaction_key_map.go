package partitionlog

import (
	"hash/maphash"
	"math/bits"

	"github.com/chronik-go/chronik/protocol"
)

// keyMap maps each key in a range of the log to the number of its last record in the pass. It grows with the
// keys up to a limit; a pass with more keys spills the map to a keyFile and continues with an empty map. It
// stores 128 bits of a keyed hash instead of the key. An accidental collision is too unlikely to matter, and
// since the seed is random for each process, nobody can craft colliding keys to make other records disappear.
type keyMap struct {
	slots []keySlot // a power of two
	limit int       // keys at which it is full
	count int
	most  int // slots up to which it grows
}

// keyMapGrowth is the factor by which a map grows. While it does, the old slots add a quarter to its memory.
const keyMapGrowth = 4

// keySlot is one key; next 0 is a free slot.
type keySlot struct {
	first, second uint64
	next          uint64 // number of the key's last record plus one
}

// keySlotBytes is the size of a keySlot.
const keySlotBytes = 24

// minKeys is how many keys the smallest map holds.
const minKeys = 1 << 10

var firstSeed, secondSeed = maphash.MakeSeed(), maphash.MakeSeed()

// newKeyMap returns a map for a number of keys, or for fewer if that would take more than maxBytes.
func newKeyMap(keys, maxBytes int64) *keyMap {
	slots := int64(2 * minKeys)
	for slots*3/4 < keys && 2*slots*keySlotBytes <= maxBytes {
		slots *= 2
	}
	first := slots
	for first >= keyMapGrowth*2*minKeys {
		first /= keyMapGrowth
	}
	return &keyMap{slots: make([]keySlot, first), limit: int(slots * 3 / 4), most: int(slots)}
}

func (m *keyMap) grow() {
	old := m.slots
	m.slots = make([]keySlot, keyMapGrowth*len(old))
	for _, s := range old {
		if s.next > 0 {
			*m.find(hashedKey{first: s.first, second: s.second}) = s
		}
	}
}

// clear forgets all keys.
func (m *keyMap) clear() {
	clear(m.slots)
	m.count = 0
}

// lend returns an empty map for up to the given number of keys that reuses the memory of m. m must be cleared
// before it is used again.
func (m *keyMap) lend(keys int) *keyMap {
	size := min(len(m.slots), 1<<bits.Len(uint(keys+keys/2)))
	lent := &keyMap{slots: m.slots[:size], limit: min(m.limit, size*3/4)}
	lent.clear()
	m.count = 0
	return lent
}

// hashedKey is a key as the map knows it, and which record it is of.
type hashedKey struct {
	first, second uint64
	number        uint64
	offset        protocol.Offset
}

func hashOf(key []byte) hashedKey {
	return hashedKey{first: maphash.Bytes(firstSeed, key), second: maphash.Bytes(secondSeed, key)}
}

// put notes a record of a key, which comes after those noted before, and marks the one that it supersedes. It
// returns false if the key is new and the map full.
func (m *keyMap) put(key hashedKey, superseded *bitset) bool {
	s := m.find(key)
	switch {
	case s.next > 0:
		superseded.add(s.next - 1)
	case m.count >= m.limit:
		return false
	default:
		m.count++
		s.first, s.second = key.first, key.second
	}
	s.next = key.number + 1
	if len(m.slots) < m.most && m.count > len(m.slots)*3/4 {
		m.grow()
	}
	return true
}

// has reports whether there is a record of a key.
func (m *keyMap) has(key hashedKey) bool { return m.count > 0 && m.find(key).next > 0 }

// find returns the slot of a key, or the free one where it would go.
func (m *keyMap) find(key hashedKey) *keySlot {
	mask := uint64(len(m.slots) - 1)
	for i := key.first & mask; ; i = (i + 1) & mask {
		s := &m.slots[i]
		if s.next == 0 || s.first == key.first && s.second == key.second {
			return s
		}
	}
}

// parts returns into how many parts the keys fall that eachOf goes through.
func (m *keyMap) parts() int { return min(len(m.slots), 64) }

// eachOf goes through the keys of one part. Which part a key is in depends on its hash alone.
func (m *keyMap) eachOf(part int, fn func(*keySlot)) {
	mask, size := len(m.slots)-1, len(m.slots)/m.parts()
	// A key that found its place taken lies further on, before the next free one.
	for i := part * size; i < (part+1)*size || m.slots[i&mask].next > 0; i++ {
		s := &m.slots[i&mask]
		if s.next > 0 && int(s.first)&mask/size == part {
			fn(s)
		}
	}
}

// bitset is a set of record numbers.
type bitset []uint64

func (m *bitset) add(number uint64) {
	if missing := int(number/64) + 1 - len(*m); missing > 0 {
		*m = append(*m, make([]uint64, missing)...)
	}
	(*m)[number/64] |= 1 << (number % 64)
}

// hasAll reports whether count numbers from first on are all in the set.
func (m bitset) hasAll(first, count uint64) bool {
	for number, end := first, first+count; number < end; number++ {
		if !m.has(number) {
			return false
		}
	}
	return true
}

func (m bitset) has(number uint64) bool {
	return number/64 < uint64(len(m)) && m[number/64]&(1<<(number%64)) != 0
}
