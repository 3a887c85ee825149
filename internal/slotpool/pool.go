package slotpool

import (
	"container/list"
	"context"
	"slices"
	"sync"
	"time"
)

// Work is meant to take a few milliseconds of a CPU. The longer it holds its slot, the less that counts:
//
//	held for               it is taken to    and counts towards
//	less than computeTime  compute           half of the CPUs, and the slots in all
//	less than hangTime     wait for a disk   the slots in all
//	longer                 hang              nothing, so that it does not stop the others
const (
	computeTime = 10 * time.Millisecond
	hangTime    = time.Second
	minSlots    = 4
)

// Pool gives out slots. Clients take turns, and the tickets of one client keep their order. It is safe for
// concurrent use.
type Pool struct {
	maxComputing, maxHeld int

	mu      sync.Mutex
	held    []*Ticket // oldest first
	clients map[string]*client
	turns   list.List // of the clients that have a waiting ticket
	timer   *time.Timer
}

type client struct {
	name    string
	waiting list.List     // of tickets
	turn    *list.Element // in Pool.turns
}

// Ticket is a claim to a slot. It must be released, whether it was granted or not.
type Ticket struct {
	pool   *Pool
	notify func()
	client *client // nil unless the ticket waits
	place  *list.Element
	since  time.Time // zero until it is granted
}

// NewPool returns a pool for a process with so many CPUs.
func NewPool(cpus int) *Pool {
	return &Pool{maxComputing: max(cpus/2, 1), maxHeld: max(cpus, minSlots), clients: map[string]*client{}}
}

// TryAcquire returns a granted ticket, or nil if it would have to wait.
func (p *Pool) TryAcquire() *Ticket {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.turns.Len() > 0 || p.fullFor(now) > 0 {
		return nil
	}
	t := &Ticket{pool: p, since: now}
	p.held = append(p.held, t)
	return t
}

// Enqueue returns a ticket of the named client. When that is granted, any goroutine calls notify, possibly
// before Enqueue returns. notify must not block.
func (p *Pool) Enqueue(name string, notify func()) *Ticket {
	p.mu.Lock()
	c := p.clients[name]
	if c == nil {
		c = &client{name: name}
		p.clients[name], c.turn = c, p.turns.PushBack(c)
	}
	t := &Ticket{pool: p, notify: notify, client: c}
	t.place = c.waiting.PushBack(t)
	p.grantAndUnlock()
	return t
}

// Await returns a granted ticket, or the error of ctx.
func (p *Pool) Await(ctx context.Context, name string) (*Ticket, error) {
	if t := p.TryAcquire(); t != nil {
		return t, nil
	}
	granted := make(chan struct{})
	t := p.Enqueue(name, func() { close(granted) })
	select {
	case <-granted:
		return t, nil
	case <-ctx.Done():
		t.Release()
		return nil, ctx.Err()
	}
}

// IsContended reports whether a ticket waits.
func (p *Pool) IsContended() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.turns.Len() > 0
}

// IsGranted reports whether the ticket has got its slot.
func (t *Ticket) IsGranted() bool {
	t.pool.mu.Lock()
	defer t.pool.mu.Unlock()
	return !t.since.IsZero()
}

// Release frees the slot, or ends the wait for it. It is idempotent, and does nothing for a nil ticket.
func (t *Ticket) Release() {
	if t == nil {
		return
	}
	p := t.pool
	p.mu.Lock()
	if t.client != nil {
		p.dequeue(t)
	} else if at := slices.Index(p.held, t); at >= 0 {
		p.held = slices.Delete(p.held, at, at+1)
	}
	p.grantAndUnlock()
}

func (p *Pool) dequeue(t *Ticket) {
	c := t.client
	if c.waiting.Remove(t.place); c.waiting.Len() == 0 {
		p.turns.Remove(c.turn)
		delete(p.clients, c.name)
	}
	t.client, t.place = nil, nil
}

// fullFor returns how long it takes until a slot is free if none is released, or 0 if one is free.
func (p *Pool) fullFor(now time.Time) (wait time.Duration) {
	if at := len(p.held) - p.maxComputing; at >= 0 {
		wait = max(wait, computeTime-now.Sub(p.held[at].since))
	}
	if at := len(p.held) - p.maxHeld; at >= 0 {
		wait = max(wait, hangTime-now.Sub(p.held[at].since))
	}
	return wait
}

// grantAndUnlock grants the free slots, and notifies their holders without the lock.
func (p *Pool) grantAndUnlock() {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	var granted []*Ticket
	for p.turns.Len() > 0 {
		now := time.Now()
		if wait := p.fullFor(now); wait > 0 {
			p.timer = time.AfterFunc(wait, p.grant)
			break
		}
		next := p.turns.Front().Value.(*client)
		p.turns.MoveToBack(next.turn)
		t := next.waiting.Front().Value.(*Ticket)
		p.dequeue(t)
		t.since = now
		p.held, granted = append(p.held, t), append(granted, t)
	}
	p.mu.Unlock()
	for _, t := range granted {
		t.notify()
	}
}

func (p *Pool) grant() {
	p.mu.Lock()
	p.grantAndUnlock()
}
