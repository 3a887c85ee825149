package kit

import (
	"cmp"
	crand "crypto/rand"
	"encoding/binary"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
)

// InOrder iterates over a map in ascending key order. Use it where the order of iteration is observable, as
// when entries are sent, written or spawned: Go's random map order would make cluster simulations
// irreproducible. Entries that are deleted during the iteration are skipped.
func InOrder[K cmp.Ordered, V any](m map[K]V) iter.Seq2[K, V] {
	return inOrder(m, func() []K { return slices.Sorted(maps.Keys(m)) })
}

// InOrderOf is like InOrder, but orders the keys with compare.
func InOrderOf[K comparable, V any](m map[K]V, compare func(a, b K) int) iter.Seq2[K, V] {
	return inOrder(m, func() []K { return slices.SortedFunc(maps.Keys(m), compare) })
}

func inOrder[K comparable, V any](m map[K]V, sorted func() []K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		if len(m) < 2 {
			maps.All(m)(yield)
			return
		}
		for _, key := range sorted() {
			if value, is := m[key]; is && !yield(key, value) {
				return
			}
		}
	}
}

// Random is the random number generator for code that needs no seed of its own. It is safe for concurrent
// use. It reads from crypto/rand, which testing/cryptotest can make deterministic. The global functions of
// math/rand/v2 are faster but cannot be seeded, so they would make cluster simulations irreproducible.
var Random = rand.New(systemSource{})

// systemSource is a rand.Source without a state.
type systemSource struct{}

// Uint64 implements rand.Source.
func (systemSource) Uint64() uint64 {
	var b [8]byte
	_, _ = crand.Read(b[:]) // documented never to fail
	return binary.LittleEndian.Uint64(b[:])
}
