package catalog

import (
	"iter"
	"math"
	"reflect"

	"github.com/cespare/xxhash/v2"
	"github.com/google/btree"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/schema"
)

// All collections are copy-on-write B-trees: a snapshot takes constant time, and the records between two
// snapshots are applied in place. A persistent map would copy a path for each record of the initial load.
//
// No field or method signature that Catalog reaches names a B-tree type, because Go would then compile the
// B-trees again in each package that reaches Catalog. See package internal/persistent.
const treeDegree = 16

// table is an ordered map from strings.
type table[V any] interface {
	Len() int
	size() int64 // in bytes
	clone() table[V]
	get(key string) (V, bool)
	set(key string, value V)
	remove(key string)
	from(key string) iter.Seq2[string, V] // in ascending order, beginning at key
	descending() iter.Seq[string]
}

type treeTable[V any] struct {
	*btree.BTreeG[row[V]]
	bytes int64
}

type row[V any] struct {
	key   string
	value V
}

func newTable[V any]() table[V] {
	return &treeTable[V]{BTreeG: btree.NewG(treeDegree, func(a, b row[V]) bool { return a.key < b.key })}
}

func (t *treeTable[V]) size() int64     { return t.bytes }
func (t *treeTable[V]) clone() table[V] { return &treeTable[V]{t.Clone(), t.bytes} }

func (t *treeTable[V]) set(key string, value V) {
	added := row[V]{key, value}
	if old, found := t.ReplaceOrInsert(added); found {
		t.bytes -= old.size()
	}
	t.bytes += added.size()
}

func (t *treeTable[V]) remove(key string) {
	if old, found := t.Delete(row[V]{key: key}); found {
		t.bytes -= old.size()
	}
}

// size returns the bytes of a row in a B-tree whose nodes are half full.
func (r row[V]) size() int64 {
	return int64(2*int(reflect.TypeFor[row[V]]().Size())+len(r.key)) + capacity.SizeOf(r.value)
}

func (t *treeTable[V]) get(key string) (V, bool) {
	r, found := t.Get(row[V]{key: key})
	return r.value, found
}

func (t *treeTable[V]) from(key string) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		t.AscendGreaterOrEqual(row[V]{key: key}, func(r row[V]) bool { return yield(r.key, r.value) })
	}
}

func (t *treeTable[V]) descending() iter.Seq[string] {
	return func(yield func(string) bool) { t.Descend(func(r row[V]) bool { return yield(r.key) }) }
}

// tree is a *btree.BTreeG[T].
type tree[T any] interface {
	Len() int
	Get(T) (T, bool)
	ReplaceOrInsert(T) (T, bool)
	Delete(T) (T, bool)
}

// concrete returns the B-tree itself. Scans use it, since a callback of an interface method is allocated.
func concrete[T any](t tree[T]) *btree.BTreeG[T] { return t.(*btree.BTreeG[T]) }

// versionSet holds versions in the order of subject and number.
type versionSet struct{ tree[*Version] }

func newVersionSet() versionSet {
	return versionSet{btree.NewG(treeDegree, func(a, b *Version) bool { return compareVersions(a, b) < 0 })}
}

func (s versionSet) clone() versionSet { return versionSet{concrete(s.tree).Clone()} }

// from yields all versions in order, beginning at subject.
func (s versionSet) from(subject string) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		concrete(s.tree).AscendGreaterOrEqual(&Version{Subject: subject}, yield)
	}
}

// newestFirst yields the versions of one subject.
func (s versionSet) newestFirst(subject string) iter.Seq[*Version] {
	return func(yield func(*Version) bool) {
		last := &Version{Subject: subject, Number: math.MaxInt32}
		concrete(s.tree).DescendLessOrEqual(last, func(v *Version) bool { return v.Subject == subject && yield(v) })
	}
}

// find returns a version, or nil. The number may be Latest.
func (s versionSet) find(subject string, number int32) *Version {
	if s.Len() == 0 {
		return nil
	}
	if number == Latest {
		return first(s.newestFirst(subject))
	}
	v, _ := s.Get(&Version{Subject: subject, Number: number})
	return v
}

func first(versions iter.Seq[*Version]) *Version {
	for v := range versions {
		return v
	}
	return nil
}

// index finds versions by a hash. Hashes can collide, so callers check each version that they get.
type index struct{ tree[indexEntry] }

type indexEntry struct {
	hash    uint64
	version *Version // nil only in a search, where it sorts first
}

func newIndex() index {
	return index{btree.NewG(treeDegree, func(a, b indexEntry) bool {
		if a.hash != b.hash {
			return a.hash < b.hash
		}
		return b.version != nil && (a.version == nil || compareVersions(a.version, b.version) < 0)
	})}
}

func (x index) clone() index { return index{concrete(x.tree).Clone()} }

// scan calls yield for the versions whose hash is between low and high inclusive, until it returns false.
func (x index) scan(low, high uint64, yield func(*Version) bool) {
	concrete(x.tree).AscendGreaterOrEqual(indexEntry{hash: low}, func(e indexEntry) bool {
		return e.hash <= high && yield(e.version)
	})
}

// subjectBits masks the part of a hash in Catalog.byID that depends on the subject. The hash has 16 bits for
// the context, 32 for the ID and 16 for the subject, so the versions of one ID are adjacent.
const subjectBits = 1<<16 - 1

func idHash(context string, id schema.ID) uint64 {
	return xxhash.Sum64String(context)<<48 | uint64(uint32(id))<<16
}

func subjectIDHash(subject string, id schema.ID) uint64 {
	return idHash(ContextOf(subject), id) | xxhash.Sum64String(subject)&subjectBits
}

func versionHash(subject string, number int32) uint64 {
	return xxhash.Sum64String(subject) + uint64(number)
}
