package catalog

import (
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"
	"github.com/google/btree"

	"github.com/chronik-go/chronik/internal/schema"
)

// maxPendingRemovals bounds the deleted schemas that a contentIndex keeps in memory while nobody searches it.
const maxPendingRemovals = 1024

// contentIndex finds IDs by a hash of their schema. It hashes texts at the next search and not when their
// records are applied, which saves a quarter of the time to load the topic.
//
// All snapshots of a Builder share the index, so it can be newer than a snapshot. Callers check each ID in
// their snapshot. An ID is missing only if it has since been permanently deleted.
type contentIndex struct {
	keyOf func(*Version) contentKey

	keysMu sync.Mutex // taken before pendingMu
	keys   tree[contentKey]

	pendingMu sync.Mutex
	pending   []contentChange
	removals  int // in pending
}

type contentChange struct {
	version   *Version
	isRemoval bool
}

func newContentIndex(keyOf func(*Version) contentKey) *contentIndex {
	return &contentIndex{keyOf: keyOf, keys: btree.NewG(treeDegree, contentKey.less)}
}

func (x *contentIndex) enqueue(change contentChange) {
	x.pendingMu.Lock()
	if x.pending = append(x.pending, change); change.isRemoval {
		x.removals++
	}
	isFull := x.removals >= maxPendingRemovals
	x.pendingMu.Unlock()
	// The builder does not wait for a search. The next change tries again.
	if isFull && x.keysMu.TryLock() {
		defer x.keysMu.Unlock()
		x.applyPending()
	}
}

// applyPending needs keysMu.
func (x *contentIndex) applyPending() {
	x.pendingMu.Lock()
	pending := x.pending
	x.pending, x.removals = nil, 0
	x.pendingMu.Unlock()
	for _, change := range pending {
		if change.isRemoval {
			x.keys.Delete(x.keyOf(change.version))
		} else {
			x.keys.ReplaceOrInsert(x.keyOf(change.version))
		}
	}
}

// idsLike returns, in ascending order, the IDs whose text may have the same words as one of texts.
func (x *contentIndex) idsLike(context string, texts ...string) (ids []schema.ID) {
	for _, text := range texts {
		ids = append(ids, x.idsWith(contentHash(context, text))...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// idsWith returns the IDs that have a hash, in ascending order.
func (x *contentIndex) idsWith(hash uint64) (ids []schema.ID) {
	x.keysMu.Lock()
	defer x.keysMu.Unlock()
	x.applyPending()
	concrete(x.keys).AscendGreaterOrEqual(contentKey{hash: hash}, func(k contentKey) bool {
		if k.hash == hash {
			ids = append(ids, k.id)
		}
		return k.hash == hash
	})
	return ids
}

// contentKey says that an ID may have a text with some hash.
type contentKey struct {
	hash uint64
	id   schema.ID
}

// contentKeyOf avoids Version.Text, because the first search would then allocate a copy of every schema.
func contentKeyOf(v *Version) contentKey {
	var buffer [usualTextBytes]byte
	return contentKey{contentHash(v.context(), v.text.rebuild(buffer[:0])), v.ID}
}

func (k contentKey) less(other contentKey) bool {
	return k.hash < other.hash || k.hash == other.hash && k.id < other.id
}

// wordBytes marks the bytes that contentHash takes for parts of words.
var wordBytes = func() (marks [256]bool) {
	for _, c := range "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" {
		marks[c] = true
	}
	return marks
}()

// contentHash hashes the words of a schema regardless of their order. It needs no parser, and is still the
// same for texts that differ in white space or in the order of JSON keys, as those of other registries do.
func contentHash[T string | []byte](context string, text T) uint64 {
	const multiplier = 0x9e3779b97f4a7c15
	sum := xxhash.Sum64String(context)
	for i := 0; i < len(text); i++ {
		var word uint64
		for ; i < len(text) && wordBytes[text[i]]; i++ {
			word = word*257 + uint64(text[i])
		}
		word *= multiplier
		sum += word ^ word>>29
	}
	return sum
}
