package acl

import (
	"iter"
	"slices"
	"strings"
)

// radix is a persistent radix tree: a map from strings in which a change copies only the path to its key.
// The nil pointer is the empty tree. Unlike the sorted maps of package immutable, it finds all keys that are
// prefixes of a string in one descent, and a tree of one key is one small node. ACLs need many such trees.
type radix[V any] struct {
	label    string      // The part of the key that this node adds to those of its parents.
	children []*radix[V] // In the order of the first bytes of their labels, which differ.
	value    V
	size     int32 // The number of keys that end at this node or below it.
	present  bool  // A key ends at this node. Otherwise the node has two children or more.
}

func (t *radix[V]) len() int {
	if t == nil {
		return 0
	}
	return int(t.size)
}

// child returns the child whose label begins with a byte, or nil, and the index at which it belongs.
func (t *radix[V]) child(first byte) (*radix[V], int) {
	at, found := slices.BinarySearchFunc(t.children, first, func(c *radix[V], first byte) int {
		return int(c.label[0]) - int(first)
	})
	if !found {
		return nil, at
	}
	return t.children[at], at
}

// get returns the value of a key, or the zero value.
func (t *radix[V]) get(key string) (none V) {
	for length, value := range t.prefixesOf(key) {
		if length == len(key) {
			return value
		}
	}
	return none
}

// prefixesOf iterates over the keys with which a text begins, shortest first. It yields their lengths and
// values.
func (t *radix[V]) prefixesOf(text string) iter.Seq2[int, V] {
	return func(yield func(int, V) bool) {
		for n, length := t, 0; n != nil && strings.HasPrefix(text[length:], n.label); n, _ = n.child(text[length]) {
			length += len(n.label)
			if n.present && !yield(length, n.value) || length == len(text) {
				return
			}
		}
	}
}

// values iterates over the values in the order of their keys.
func (t *radix[V]) values(yield func(V) bool) { t.walk(yield) }

func (t *radix[V]) walk(yield func(V) bool) bool {
	if t == nil {
		return true
	}
	if t.present && !yield(t.value) {
		return false
	}
	for _, child := range t.children {
		if !child.walk(yield) {
			return false
		}
	}
	return true
}

// put returns the tree with a value for a key, or without the key if present is false.
func (t *radix[V]) put(key string, value V, present bool) *radix[V] {
	if !present {
		value = *new(V)
	}
	if t == nil {
		return (&radix[V]{label: key, value: value, present: present}).compact()
	}
	next, common := *t, 0
	for common < min(len(key), len(t.label)) && key[common] == t.label[common] {
		common++
	}
	if common < len(t.label) {
		lower := *t
		lower.label = t.label[common:]
		next = radix[V]{label: t.label[:common], children: []*radix[V]{&lower}}
	}
	if common == len(key) {
		next.value, next.present = value, present
		return next.compact()
	}
	old, at := next.child(key[common])
	before, after := next.children[:at], next.children[at:]
	if old != nil {
		after = after[1:]
	}
	if changed := old.put(key[common:], value, present); changed != nil {
		next.children = slices.Concat(before, []*radix[V]{changed}, after)
	} else {
		next.children = slices.Concat(before, after)
	}
	return next.compact()
}

// compact restores the invariants of a node that is not shared yet, and returns what takes its place.
func (t *radix[V]) compact() *radix[V] {
	t.size = 0
	switch {
	case t.present:
		t.size = 1
	case len(t.children) == 0:
		return nil
	case len(t.children) == 1:
		merged := *t.children[0]
		merged.label = t.label + merged.label
		return &merged
	}
	for _, child := range t.children {
		t.size += child.size
	}
	return t
}
