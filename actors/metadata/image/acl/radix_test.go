package acl

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestRadixFollowsAMap(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	r, model := rand.New(rand.NewPCG(seed, 0)), map[string]bool{}
	var tree *radix[string]
	var want []string
	for range 3000 {
		key, present, before := "", r.IntN(3) == 0, tree
		for range r.IntN(5) {
			key += []string{"a", "b", "\xff\x00"}[r.IntN(3)]
		}
		if tree, model[key] = tree.put(key, key, present), true; !present {
			delete(model, key)
		}
		if !slices.Equal(slices.Collect(before.values), want) {
			t.Fatal("an older tree has changed")
		}
		want = slices.Sorted(maps.Keys(model))
		if got := slices.Collect(tree.values); !slices.Equal(got, want) || tree.len() != len(want) {
			t.Fatalf("got %q and the length %d, want %q", got, tree.len(), want)
		}
		prefixes := slices.DeleteFunc(slices.Clone(want), func(one string) bool { return !strings.HasPrefix(key, one) })
		if got := slices.Sorted(maps.Values(maps.Collect(tree.prefixesOf(key)))); !slices.Equal(got, prefixes) {
			t.Fatalf("got the prefixes %q of %q, want %q", got, key, prefixes)
		}
	}
}
