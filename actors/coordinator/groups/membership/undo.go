package membership

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// Table is a map whose changes can be rolled back. Its values must be immutable. The zero value is empty.
type Table[K comparable, V any] struct {
	entries map[K]V
	before  map[K]saved[V] // the entries that have changed since the last Settle, as they were then
}

type saved[V any] struct {
	value   V
	present bool
}

// Get returns the value of a key, or the zero value.
func (t *Table[K, V]) Get(key K) V { return t.entries[key] }

// Lookup returns the value of a key, and whether the table has it.
func (t *Table[K, V]) Lookup(key K) (V, bool) {
	value, present := t.entries[key]
	return value, present
}

// Len returns the number of entries.
func (t *Table[K, V]) Len() int { return len(t.entries) }

// All yields the entries in no particular order.
func (t *Table[K, V]) All() iter.Seq2[K, V] { return maps.All(t.entries) }

// SortedKeys returns the keys of a table in ascending order.
func SortedKeys[K cmp.Ordered, V any](t *Table[K, V]) []K { return slices.Sorted(maps.Keys(t.entries)) }

// Set adds or replaces an entry.
func (t *Table[K, V]) Set(key K, value V) {
	t.save(key)
	if t.entries == nil {
		t.entries = map[K]V{}
	}
	t.entries[key] = value
}

// Delete removes an entry, if there is one.
func (t *Table[K, V]) Delete(key K) {
	t.save(key)
	delete(t.entries, key)
}

func (t *Table[K, V]) save(key K) {
	if _, isSaved := t.before[key]; isSaved {
		return
	}
	if t.before == nil {
		t.before = map[K]saved[V]{}
	}
	value, present := t.entries[key]
	t.before[key] = saved[V]{value, present}
}

// Settle confirms the changes since the last Settle if they are committed, and rolls them back otherwise.
func (t *Table[K, V]) Settle(committed bool) {
	if !committed {
		for key, was := range t.before {
			if was.present {
				t.entries[key] = was.value
			} else {
				delete(t.entries, key)
			}
		}
	}
	t.before = nil
}

// SettleValue is Settle for a value that is cheap to copy. settled holds it as of the last call.
func SettleValue[T any](value, settled *T, committed bool) {
	if committed {
		*settled = *value
	} else {
		*value = *settled
	}
}
