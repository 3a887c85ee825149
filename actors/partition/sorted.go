package partition

import "sync/atomic"

// sorted keeps the entries of a concurrent map in order until the map changes. Some callers need all entries
// every few seconds, in an order that does not differ from run to run; the map changes rarely, and sorting
// ten thousand entries takes milliseconds.
type sorted[T any] struct {
	changes atomic.Uint64
	kept    atomic.Pointer[ordered[T]]
}

// ordered is an immutable sorted list of the entries.
type ordered[T any] struct {
	changes uint64 // the map's change count when the list was built
	all     []T
}

// changed must be called after each change of the map.
func (s *sorted[T]) changed() { s.changes.Add(1) }

// get returns the kept entries, or the result of build, which reads the map. If the map changes meanwhile,
// its count of changes differs the next time, and the result is not used again.
func (s *sorted[T]) get(build func() []T) []T {
	changes := s.changes.Load()
	if kept := s.kept.Load(); kept != nil && kept.changes == changes {
		return kept.all
	}
	fresh := &ordered[T]{changes: changes, all: build()}
	s.kept.Store(fresh)
	return fresh.all
}
