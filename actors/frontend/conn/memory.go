package conn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/holdings"
)

// errNoMemory ends a connection whose half-read request got no memory in time.
var errNoMemory = errors.New("no memory for the rest of a request")

// spareAfter is how long a half-read request waits for the broker's budget before it asks for the spare.
const spareAfter = 250 * time.Millisecond

// memory is the set of budgets from which a reader reserves memory for requests.
//
// A large request reserves its memory in steps, so two half-read requests can deadlock, each waiting for
// what the other holds, until both time out. Producers with large requests would hit this whenever they
// exceed the budget together. So there is a spare budget of the size of one request. One half-read request
// at a time completes with it, and then also frees its part of the main budget.
//
// Large responses and large requests other than Produce use a separate pair of budgets. Clients that ask for
// much data therefore wait only for each other, and never delay producers.
type memory struct {
	broker  *kit.Budget // of all connections
	own     *kit.Budget // of this connection
	spare   *kit.Budget // taken whole
	stop    context.Context
	longest time.Duration // the maximum wait of a half-read request
	metrics *Metrics
}

// cost is the memory that one request holds. It has one owner at a time: the reader, the message on its way,
// the connection.
type cost struct {
	from   *memory
	broker int64
	own    int64
	spare  bool
	burst  int64 // if above 1, the divisor of the bytes that count against the connection's budget
	answer *cost // the reservation for a large response, or nil

	holding holdings.Holding
	shared  bool // holding decides who frees the memory.
}

// begin reserves the first n bytes of a request. It waits without a timeout, since it holds none of the
// broker's budget yet.
//
// The connection may hold burst times its budget in such requests, as long as half of the broker's budget
// stays free. So a few connections whose partitions have stalled cannot take the memory of all others.
func (m *memory) begin(n, burst int) (*cost, error) {
	c := &cost{from: m}
	bytes := int64(n)
	if m.broker.Used()+bytes <= m.broker.Total()/2 {
		c.burst = int64(burst)
	}
	own := c.ownPart(bytes)
	if !m.own.TryAcquire(own) {
		if err := m.wait(m.own, m.stop, own); err != nil {
			return nil, err
		}
	}
	c.own = own
	if !m.broker.TryAcquire(bytes) {
		if err := m.wait(m.broker, m.stop, bytes); err != nil {
			c.release()
			return nil, err
		}
	}
	c.broker = bytes
	return c, nil
}

// ownPart returns how much of the connection's budget further bytes of the request take.
func (c *cost) ownPart(bytes int64) int64 {
	return min(bytes/max(c.burst, 1), c.from.own.Total()-c.own)
}

// grow takes n more bytes. On an error the request keeps what it had. It does not wait for other requests of
// its own connection: the limit of a connection decides whether another request is begun, and one that has
// begun is read to its end.
func (c *cost) grow(n int) error {
	until, cancel := context.WithTimeout(c.from.stop, c.from.longest)
	defer cancel()
	bytes := int64(n)
	if own := c.ownPart(bytes); c.from.own.TryAcquire(own) {
		c.own += own
	}
	if c.spare {
		return nil
	}
	if c.from.broker.TryAcquire(bytes) {
		c.broker += bytes
		return nil
	}
	return c.growLate(until, bytes)
}

// growLate waits for the budget and, after a while, for the spare too, and takes whichever comes first. It
// keeps its place in the queue for the budget. The spare moves from one request to the next only as fast as
// requests arrive, and if many waited for that alone, they would time out while the budget is free again.
func (c *cost) growLate(until context.Context, bytes int64) error {
	either, cancel := context.WithCancel(until)
	defer cancel()
	spared := concurrently(func() bool {
		defer cancel()
		return c.from.awaitSpare(either)
	})
	err := c.from.wait(c.from.broker, either, bytes)
	if _, hopeless := errors.AsType[*kit.TooLargeError](err); !hopeless {
		cancel() // the spare has come first, or is not needed any more
	}
	c.spare = <-spared
	switch {
	case err == nil:
		c.broker += bytes
		c.releaseSpare()
	case !c.spare:
		return fmt.Errorf("%w: %w", errNoMemory, err)
	}
	return nil
}

// awaitSpare reports whether it has taken the spare.
func (m *memory) awaitSpare(until context.Context) bool {
	timeout := time.NewTimer(spareAfter)
	defer timeout.Stop()
	select {
	case <-timeout.C:
		return m.spare.Acquire(until, m.spare.Total()) == nil
	case <-until.Done():
		return false
	}
}

// wait acquires bytes from a budget, and records the wait in the metrics.
func (m *memory) wait(budget *kit.Budget, until context.Context, bytes int64) error {
	m.metrics.budgetWaits.Inc()
	begun := time.Now()
	err := budget.Acquire(until, bytes)
	m.metrics.budgetWaitSeconds.Add(time.Since(begun).Seconds())
	return err
}

// small is the size up to which responses, and requests other than Produce, do not count as large.
const small = 64 << 10

// expect reserves the memory for a response before it is built. A response that needs more than the whole
// budget gets all of it, and so runs alone.
func (c *cost) expect(bytes int64, large *memory) error {
	if bytes <= small {
		return nil
	}
	if c.from != large {
		c.answer = &cost{from: large}
		c = c.answer
	}
	return c.grow(int(min(bytes, large.broker.Total()-c.broker)))
}

// keep transfers the reservation of a large, encoded response to the caller, who holds it until the response
// is sent. It returns the number of bytes transferred. The rest of c must still be released.
func (c *cost) keep(bytes int64, large *kit.Budget) (kept int64) {
	if c.answer != nil {
		c = c.answer
	}
	if bytes > small && c.from.broker == large {
		kept = min(bytes, c.broker)
		c.broker -= kept
	}
	return kept
}

// release returns all reserved memory. It is idempotent.
func (c *cost) release() {
	if !c.shared || c.holding.Take() {
		c.Free()
	}
}

// addTo enters a complete request in the holdings of its connection. Any goroutine may then release it.
func (c *cost) addTo(set *holdings.Set) {
	c.shared = true
	set.Add(&c.holding, c)
}

// Free implements holdings.Resource.
func (c *cost) Free() {
	if c.answer != nil {
		c.answer.release()
		c.answer = nil
	}
	if c.own > 0 {
		c.from.own.Release(c.own)
		c.own = 0
	}
	if c.broker > 0 {
		c.from.broker.Release(c.broker)
		c.broker = 0
	}
	c.releaseSpare()
}

func (c *cost) releaseSpare() {
	if c.spare {
		c.from.spare.Release(c.from.spare.Total())
		c.spare = false
	}
}
