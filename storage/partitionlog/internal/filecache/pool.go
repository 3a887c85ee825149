package filecache

import (
	"sync"
	"sync/atomic"
)

// Slot is the place of one resource in a pool.
type Slot struct {
	Cost   int64
	place  int         // in the slots of the pool, from 1 on; 0 outside. The pool guards it.
	recent atomic.Bool // used since it was picked last
	costly atomic.Bool // dropping it costs an fsync
	Drop   func()      // releases the pool's reference; called once, without the pool's lock
}

// Touch notes a use. It reads before it writes, so that hot slots do not bounce between CPUs.
func (s *Slot) Touch() {
	if !s.recent.Load() {
		s.recent.Store(true)
	}
}

// Pool is a bounded set of resources. It evicts the best of a few random candidates. LRU would always evict
// the resource that is needed next when slightly more partitions than fit are written in turn.
type Pool struct {
	mu     sync.Mutex
	Limit  int64
	more   func() int64 // how far the limit may be exceeded now; nil: not at all
	used   int64
	slots  []*Slot
	random uint64 // state of a deterministic pseudo-random generator
}

// Borrow lets the pool exceed its limit by what more returns at each moment.
func (p *Pool) Borrow(more func() int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.more = more
}

// Total returns the cost of all resources in the pool.
func (p *Pool) Total() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used
}

// Add takes a resource in and drops others until the limit holds again. The newcomer stays, even alone
// above the limit: somebody is about to use it.
func (p *Pool) Add(s *Slot) {
	p.mu.Lock()
	s.recent.Store(true)
	p.slots = append(p.slots, s)
	s.place = len(p.slots)
	p.used += s.Cost
	p.evict(s)
}

// Fit drops resources until the limit holds again, which others have lowered.
func (p *Pool) Fit() {
	p.mu.Lock()
	p.evict(nil)
}

// evict drops what there is above the limit, other than keep. It releases the lock, which the caller holds.
func (p *Pool) evict(keep *Slot) {
	var victims []*Slot
	limit := p.Limit
	if p.more != nil {
		limit += p.more()
	}
	for p.used > limit && len(p.slots) > 1 {
		victim := p.next(keep)
		p.take(victim)
		victims = append(victims, victim)
	}
	p.mu.Unlock()
	for _, victim := range victims {
		victim.Drop()
	}
}

// next returns a slot other than keep, of which there is one: if it can, one that is cheap to drop, and that
// was not used since it was picked last.
func (p *Pool) next(keep *Slot) (best *Slot) {
	least := 4
	for n := 0; n < picks || best == nil; n++ {
		p.random = p.random*6364136223846793005 + 1442695040888963407
		s, penalty := p.slots[p.random>>33%uint64(len(p.slots))], 0
		if s == keep || s == best {
			continue
		}
		if s.recent.Swap(false) {
			penalty++
		}
		if s.costly.Load() {
			penalty += 2
		}
		if penalty < least {
			best, least = s, penalty
		}
	}
	return best
}

// take removes a slot. The caller holds the lock.
func (p *Pool) take(s *Slot) {
	last := len(p.slots) - 1
	p.slots[s.place-1] = p.slots[last]
	p.slots[last].place = s.place
	p.slots[last] = nil
	p.slots = p.slots[:last]
	s.place = 0
	p.used -= s.Cost
}

// Remove takes s out of the pool and drops it, unless the pool has done so before.
func (p *Pool) Remove(s *Slot) {
	p.mu.Lock()
	present := s.place > 0
	if present {
		p.take(s)
	}
	p.mu.Unlock()
	if present {
		s.Drop()
	}
}

// picks is how many resources are looked at for one that has to go.
const picks = 8
