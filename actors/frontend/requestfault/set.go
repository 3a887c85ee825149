package requestfault

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFaults limits the faults of a Set, including those that have fired for the last time.
const maxFaults = 4096

// Set holds faults and counts how often they fire. The zero value is empty and ready. It is safe for
// concurrent use. Several nodes may share one Set and keep it across restarts; Skip and Times then count the
// requests of them all.
type Set struct {
	// OnFired, if set, is called for each hit before the action is carried out. It runs in the actor of the
	// connection, so it must not block. It may call the methods of the Set. Set it before a node starts.
	OnFired func(Fired)
	// OnRequest, if set, is called in the same way for each request that a fault could hit, before the faults
	// are matched.
	OnRequest func(kmsg.Key)

	armed  atomic.Bool // Some fault can still fire.
	mutex  sync.Mutex
	last   int
	faults []*entry // oldest first
}

// Fired reports that a fault has hit a request.
type Fired struct {
	ID       int // from Set.Add
	Node     int32
	Key      kmsg.Key
	ClientID string
}

// Status is a fault of a Set with its counts.
type Status struct {
	ID    int
	Fault Fault
	Seen  int // requests that have matched, up to its last hit
	Fired int // requests that it has hit
}

type entry struct {
	Status  // The mutex of the Set guards the counts. The rest never changes.
	removed atomic.Bool
}

// canFire reports whether the fault has hits left.
func (e *entry) canFire() bool { return e.Fault.Times < 0 || e.Fired < max(e.Fault.Times, 1) }

// Add arms a fault and returns its id, which is positive. It returns an error for a fault that could never
// fire, for a name that is taken, and if the Set has 4096 faults.
func (s *Set) Add(f Fault) (id int, err error) {
	if err := f.check(); err != nil {
		return 0, err
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if len(s.faults) == maxFaults {
		return 0, fmt.Errorf("there are %d faults on requests already; remove some first", maxFaults)
	}
	if f.Name != "" && slices.ContainsFunc(s.faults, func(e *entry) bool { return e.Fault.Name == f.Name }) {
		return 0, fmt.Errorf("there is a fault named %q already; remove it first", f.Name)
	}
	s.last++
	s.faults = append(s.faults, &entry{Status: Status{ID: s.last, Fault: f.clone()}})
	s.armed.Store(true)
	return s.last, nil
}

// Remove removes a fault and reports whether the Set had it. The requests and responses that the fault still
// delays go on within a second.
func (s *Set) Remove(id int) bool {
	return s.remove(func(e *entry) bool { return e.ID == id })
}

// Clear removes all faults, as Remove does.
func (s *Set) Clear() { s.remove(func(*entry) bool { return true }) }

func (s *Set) remove(chosen func(*entry) bool) (found bool) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	before := len(s.faults)
	s.faults = slices.DeleteFunc(s.faults, func(e *entry) bool {
		e.removed.Store(chosen(e))
		return e.removed.Load()
	})
	s.armed.Store(slices.ContainsFunc(s.faults, (*entry).canFire))
	return len(s.faults) < before
}

// List returns the faults, oldest first. A fault stays in the list after its last hit, until it is removed.
func (s *Set) List() []Status {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	list := make([]Status, len(s.faults))
	for i, e := range s.faults {
		list[i] = e.Status
		list[i].Fault = e.Fault.clone()
	}
	return list
}

// candidates returns the faults that can still fire for an API.
func (s *Set) candidates(key kmsg.Key) (found []*entry) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, e := range s.faults {
		if e.Fault.Key == key && e.canFire() {
			found = append(found, e)
		}
	}
	return found
}

// count counts a request for each fault that it matches, and returns the one that fires, or nil.
func (s *Set) count(matches []*Hit) (fired *Hit) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, hit := range matches {
		e := hit.entry
		if e.removed.Load() || !e.canFire() { // That has changed since the call of candidates.
			continue
		}
		if e.Seen++; fired == nil && e.Seen > e.Fault.Skip {
			e.Fired++
			fired = hit
		}
	}
	s.armed.Store(slices.ContainsFunc(s.faults, (*entry).canFire))
	return fired
}
