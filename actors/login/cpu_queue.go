package login

import (
	"context"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	// Authentication may use a tenth of the machine's CPU time, and an eighth of its cores at once.
	cpuShare   = 10
	coresShare = 8

	// burst is the capacity of the token bucket: the CPU time that is available after an idle period.
	burst = 200 * time.Millisecond

	// shortestPause is added to each pause, so that the bucket has refilled in spite of rounding errors.
	shortestPause = 100 * time.Microsecond

	// maxWaiting bounds the number of waiting authentications, and maxWait the wait of each. A client that
	// is expected to wait longer is rejected at once, since its connection would hold memory meanwhile. The
	// first waiter of an address is always admitted, so that other addresses cannot lock it out.
	maxWaiting = 10_000
	maxWait    = 10 * time.Second
)

// Queue limits the CPU time of authentication with a token bucket, so that a flood of attempts cannot slow
// down the clients that have authenticated.
//
// Each client address has its own FIFO queue, and the queues are served round-robin. An address that sends a
// thousand wrong passwords waits for a thousand turns, and another address for one.
type Queue struct {
	concurrency int     // maximum number of concurrent computations
	rate        float64 // refill rate, in CPU seconds per second
	clock       func() time.Duration

	handshakes *Queue // the separate Queue for TLS handshakes; nil in that Queue

	mu      sync.Mutex
	queues  map[netip.Prefix][]chan struct{}
	order   []netip.Prefix // the non-empty queues, in round-robin order
	waiting int
	running int
	cost    time.Duration // moving average of the CPU time of one authentication
	balance time.Duration // available CPU time; negative after an overdraft
	counted time.Time     // when the balance was last refilled
	timer   *time.Timer   // set while waiters need a refill
}

// NewQueue returns a queue for all listeners of a node.
func NewQueue() *Queue {
	q := newQueue()
	q.handshakes = newQueue()
	return q
}

func newQueue() *Queue {
	cores := runtime.GOMAXPROCS(0)
	return &Queue{
		concurrency: max(1, cores/coresShare),
		rate:        float64(cores) / cpuShare,
		clock:       threadTime,
		queues:      map[netip.Prefix][]chan struct{}{},
		balance:     burst,
		counted:     time.Now(),
	}
}

// do runs work when it is the caller's turn, and charges its CPU time. It returns false if ctx ends first or
// too many callers are waiting. work should call yield every few microseconds.
func (q *Queue) do(ctx context.Context, from netip.Addr, work func(yield func())) bool {
	return q.inTurn(ctx, from, func() {
		slicer := timeSlicer{queue: q}
		slicer.begin()
		defer slicer.end()
		work(slicer.yield)
	})
}

// inTurn is like do, for work that charges its own CPU time.
func (q *Queue) inTurn(ctx context.Context, from netip.Addr, work func()) bool {
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	source := sourcePrefix(from)
	turn := make(chan struct{})
	if !q.enqueue(source, turn) {
		return false
	}
	select {
	case <-turn:
	case <-ctx.Done():
		if q.dequeue(source, turn) {
			return false
		}
		<-turn // it came at the same moment
	}
	defer q.end()
	if ctx.Err() != nil {
		return false
	}
	work()
	return true
}

// sourcePrefix returns the key of a client's queue: its IPv4 address, or its IPv6 /64, within which a client
// can choose addresses freely.
func sourcePrefix(from netip.Addr) netip.Prefix {
	from = from.Unmap()
	bits := from.BitLen()
	if from.Is6() {
		bits = 64
	}
	source, _ := from.Prefix(bits) // clients without an address share the zero prefix
	return source
}

func (q *Queue) enqueue(source netip.Prefix, turn chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.queues[source]) > 0 && (q.waiting >= maxWaiting || q.wait(source) > maxWait) {
		return false
	}
	q.waiting++
	if len(q.queues[source]) == 0 {
		q.order = append(q.order, source)
	}
	q.queues[source] = append(q.queues[source], turn)
	q.dispatch()
	return true
}

// wait estimates the wait of a new entry in the queue of source. The caller holds the lock.
func (q *Queue) wait(source netip.Prefix) time.Duration {
	ahead := min(q.waiting, len(q.queues[source])*len(q.queues))
	return time.Duration(float64(ahead) * float64(q.cost) / q.rate)
}

// dequeue removes a waiter. It returns false if the waiter's turn has come already.
func (q *Queue) dequeue(source netip.Prefix, turn chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	index := slices.Index(q.queues[source], turn)
	if index < 0 {
		return false
	}
	q.remove(source, index)
	if len(q.queues[source]) == 0 {
		q.order = slices.DeleteFunc(q.order, func(other netip.Prefix) bool { return other == source })
	}
	return true
}

func (q *Queue) remove(source netip.Prefix, index int) {
	q.waiting--
	q.queues[source] = slices.Delete(q.queues[source], index, index+1)
	if len(q.queues[source]) == 0 {
		delete(q.queues, source)
	}
}

// end finishes a turn and admits the next waiter.
func (q *Queue) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	q.dispatch()
}

// spend charges CPU time, and returns how long it takes until the balance is positive again.
func (q *Queue) spend(used time.Duration) (pause time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.balance -= used
	return q.refill()
}

// refund returns charged CPU time to the bucket, and admits the waiters that needed it.
func (q *Queue) refund(counted time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.balance += counted
	q.dispatch()
}

// observe updates the moving average of the cost.
func (q *Queue) observe(cost time.Duration) {
	const memory = 16
	q.mu.Lock()
	defer q.mu.Unlock()
	q.cost += (cost - q.cost) / memory
}

// refill adds the CPU time that has accrued, and returns how long it takes until the balance is positive.
// The caller holds the lock.
func (q *Queue) refill() (pause time.Duration) {
	now := time.Now()
	q.balance = min(burst, q.balance+time.Duration(float64(now.Sub(q.counted))*q.rate))
	q.counted = now
	if q.balance > 0 {
		return 0
	}
	return time.Duration(float64(-q.balance)/q.rate) + shortestPause
}

// dispatch admits waiters while the concurrency limit and the balance allow it. The caller holds the lock.
func (q *Queue) dispatch() {
	pause := q.refill()
	for q.running < q.concurrency && len(q.order) > 0 {
		if pause > 0 {
			q.dispatchLater(pause)
			return
		}
		source := q.order[0]
		q.order = q.order[1:]
		turn := q.queues[source][0]
		q.remove(source, 0)
		if len(q.queues[source]) > 0 {
			q.order = append(q.order, source)
		}
		q.running++
		close(turn)
	}
}

// dispatchLater calls dispatch after pause.
func (q *Queue) dispatchLater(pause time.Duration) {
	if q.timer != nil {
		return
	}
	q.timer = time.AfterFunc(pause, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.timer = nil
		q.dispatch()
	})
}
