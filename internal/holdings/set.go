package holdings

import (
	"cmp"
	"sync"
)

// Set has the holdings of one owner. The zero value is empty. It is safe for concurrent use.
type Set struct {
	mu     sync.Mutex
	ring   Holding // the sentinel of a circular list
	closed bool
}

// Resource is something that must be freed once.
type Resource interface{ Free() }

// Holding is the entry of a Resource in a Set. A nil or zero Holding holds nothing.
type Holding struct {
	set            *Set
	resource       Resource
	previous, next *Holding // nil once it has left the set
}

type freeFunc func()

func (f freeFunc) Free() { f() }

// Hold adds a resource that the given function frees.
func (s *Set) Hold(free func()) *Holding {
	h := new(Holding)
	s.Add(h, freeFunc(free))
	return h
}

// Add is Hold without allocations. h must be unused. A closed Set frees the resource at once.
func (s *Set) Add(h *Holding, resource Resource) {
	h.set, h.resource = s, resource
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		resource.Free()
		return
	}
	h.previous, h.next = cmp.Or(s.ring.previous, &s.ring), &s.ring
	h.previous.next, s.ring.previous = h, h
	s.mu.Unlock()
}

// Close frees all resources, the oldest first.
func (s *Set) Close() {
	for {
		s.mu.Lock()
		s.closed = true
		oldest := s.ring.next
		s.mu.Unlock()
		if oldest == nil || oldest == &s.ring {
			return
		}
		oldest.Release()
	}
}

// Take makes the caller the owner of the resource. It returns false if that was taken or freed before.
func (h *Holding) Take() bool {
	if h == nil || h.set == nil {
		return false
	}
	h.set.mu.Lock()
	defer h.set.mu.Unlock()
	if h.next == nil {
		return false
	}
	h.previous.next, h.next.previous = h.next, h.previous
	h.previous, h.next = nil, nil
	return true
}

// Release frees the resource, unless it was taken or freed before.
func (h *Holding) Release() {
	if h.Take() {
		h.resource.Free()
	}
}
