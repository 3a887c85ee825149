package persistent

import (
	"iter"

	"github.com/benbjohnson/immutable"
)

// Map is an immutable map. Set and Delete return a new map that shares most of its memory with the old one.
type Map[K, V any] interface {
	Get(key K) (V, bool)
	Set(key K, value V) Map[K, V]
	Delete(key K) Map[K, V]
}

// SortedMap is like Map, and iterates in the order of its keys.
type SortedMap[K, V any] interface {
	Len() int
	Get(key K) (V, bool)
	Set(key K, value V) SortedMap[K, V]
	Delete(key K) SortedMap[K, V]
	All() iter.Seq2[K, V]
	// ValuesFrom yields the values of the keys that are not before first.
	ValuesFrom(first K) iter.Seq[V]
}

// Hashed wraps a hash map.
func Hashed[K, V any](m *immutable.Map[K, V]) Map[K, V] { return hashed[K, V]{m} }

// Sorted wraps a sorted map.
func Sorted[K, V any](m *immutable.SortedMap[K, V]) SortedMap[K, V] { return sorted[K, V]{m} }

type hashed[K, V any] struct{ *immutable.Map[K, V] }

func (m hashed[K, V]) Set(key K, value V) Map[K, V] { return Hashed(m.Map.Set(key, value)) }
func (m hashed[K, V]) Delete(key K) Map[K, V]       { return Hashed(m.Map.Delete(key)) }

type sorted[K, V any] struct{ *immutable.SortedMap[K, V] }

func (m sorted[K, V]) Set(key K, value V) SortedMap[K, V] { return Sorted(m.SortedMap.Set(key, value)) }
func (m sorted[K, V]) Delete(key K) SortedMap[K, V]       { return Sorted(m.SortedMap.Delete(key)) }

func (m sorted[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for i := m.Iterator(); !i.Done(); {
			if key, value, _ := i.Next(); !yield(key, value) {
				return
			}
		}
	}
}

func (m sorted[K, V]) ValuesFrom(first K) iter.Seq[V] {
	return func(yield func(V) bool) {
		i := m.Iterator()
		for i.Seek(first); !i.Done(); {
			if _, value, _ := i.Next(); !yield(value) {
				return
			}
		}
	}
}
