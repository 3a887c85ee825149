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
	// Logins may use a tenth of the machine's processor time, and an eighth of its cores at once.
	processorShare = 10
	coresShare     = 8

	// burst is the processor time that logins may use in one go after a quiet time.
	burst = 200 * time.Millisecond

	// shortestPause is for the processor time of at least one rounding error to come together.
	shortestPause = 100 * time.Microsecond

	// mostWaiting bounds how many logins wait for their turn, and patience how long each of them does. One
	// that would wait for longer is turned away at once, since its connection takes memory meanwhile. One from
	// an address that has none there may always wait, so that no other address can keep it out.
	mostWaiting = 10_000
	patience    = 10 * time.Second
)

// Queue is where logins wait for processor time. What clients can make a node compute is bounded in this one
// place, so that any number of logins leaves alone the clients that are in.
//
// Each address that logins come from has a line of its own, and the first of every line has its turn
// before the second of any. Who sends a thousand wrong passwords waits for a thousand turns, others for
// one.
type Queue struct {
	places int     // how many may compute at once
	rate   float64 // processor time for each unit of time
	clock  func() time.Duration

	handshakes *Queue // where those of TLS wait, see Book.AwaitHandshake; nil in that one

	mu      sync.Mutex
	lines   map[netip.Prefix][]chan struct{}
	order   []netip.Prefix // of the lines that are not empty; the first is next
	waiting int
	running int
	cost    time.Duration // processor time of a login, the mean of late
	saved   time.Duration // processor time that may be used now; less than none after too much of it
	counted time.Time     // up to when saved is right
	alarm   *time.Timer   // set while there is nothing saved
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
		places:  max(1, cores/coresShare),
		rate:    float64(cores) / processorShare,
		clock:   threadTime,
		lines:   map[netip.Prefix][]chan struct{}{},
		saved:   burst,
		counted: time.Now(),
	}
}

// do runs work when it is the caller's turn, and returns false if ctx ended before, or if too many wait. The
// work should call rest every few microseconds.
func (q *Queue) do(ctx context.Context, from netip.Addr, work func(rest func())) bool {
	return q.inTurn(ctx, from, func() {
		mine := shift{queue: q}
		mine.begin()
		defer mine.end()
		work(mine.rest)
	})
}

// inTurn is do for work that counts its processor time by itself.
func (q *Queue) inTurn(ctx context.Context, from netip.Addr, work func()) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	line := lineOf(from)
	turn := make(chan struct{})
	if !q.enter(line, turn) {
		return false
	}
	select {
	case <-turn:
	case <-ctx.Done():
		if q.leave(line, turn) {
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

// lineOf returns the network that one client can use freely: for IPv6 that is half of the address.
func lineOf(from netip.Addr) netip.Prefix {
	from = from.Unmap()
	bits := from.BitLen()
	if from.Is6() {
		bits = 64
	}
	line, _ := from.Prefix(bits) // clients without an address share the zero line
	return line
}

func (q *Queue) enter(line netip.Prefix, turn chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lines[line]) > 0 && (q.waiting >= mostWaiting || q.wait(line) > patience) {
		return false
	}
	q.waiting++
	if len(q.lines[line]) == 0 {
		q.order = append(q.order, line)
	}
	q.lines[line] = append(q.lines[line], turn)
	q.callNext()
	return true
}

// wait returns how long the next one in a line will wait if logins go on to cost what they do. The caller
// holds the lock.
func (q *Queue) wait(line netip.Prefix) time.Duration {
	ahead := min(q.waiting, len(q.lines[line])*len(q.lines))
	return time.Duration(float64(ahead) * float64(q.cost) / q.rate)
}

// leave returns false if the turn has come.
func (q *Queue) leave(line netip.Prefix, turn chan struct{}) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	place := slices.Index(q.lines[line], turn)
	if place < 0 {
		return false
	}
	q.remove(line, place)
	if len(q.lines[line]) == 0 {
		q.order = slices.DeleteFunc(q.order, func(other netip.Prefix) bool { return other == line })
	}
	return true
}

func (q *Queue) remove(line netip.Prefix, place int) {
	q.waiting--
	q.lines[line] = slices.Delete(q.lines[line], place, place+1)
	if len(q.lines[line]) == 0 {
		delete(q.lines, line)
	}
}

// end gives the place of one that is done to the next.
func (q *Queue) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	q.callNext()
}

// spend counts processor time, and returns how long logins have to pause until there is more.
func (q *Queue) spend(used time.Duration) (pause time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.saved -= used
	return q.save()
}

// repay gives back processor time that was counted, and lets those go on that have waited for it.
func (q *Queue) repay(counted time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.saved += counted
	q.callNext()
}

// note keeps the mean of what the last logins have cost.
func (q *Queue) note(cost time.Duration) {
	const memory = 16
	q.mu.Lock()
	defer q.mu.Unlock()
	q.cost += (cost - q.cost) / memory
}

// save adds what has come together, and returns how long it takes until there is something. The caller holds
// the lock.
func (q *Queue) save() (pause time.Duration) {
	now := time.Now()
	q.saved = min(burst, q.saved+time.Duration(float64(now.Sub(q.counted))*q.rate))
	q.counted = now
	if q.saved > 0 {
		return 0
	}
	return time.Duration(float64(-q.saved)/q.rate) + shortestPause
}

// callNext lets the next ones compute if there are places and processor time. The caller holds the lock.
func (q *Queue) callNext() {
	pause := q.save()
	for q.running < q.places && len(q.order) > 0 {
		if pause > 0 {
			q.callLater(pause)
			return
		}
		line := q.order[0]
		q.order = q.order[1:]
		turn := q.lines[line][0]
		q.remove(line, 0)
		if len(q.lines[line]) > 0 {
			q.order = append(q.order, line)
		}
		q.running++
		close(turn)
	}
}

// callLater calls callNext when there is processor time again.
func (q *Queue) callLater(pause time.Duration) {
	if q.alarm != nil {
		return
	}
	q.alarm = time.AfterFunc(pause, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.alarm = nil
		q.callNext()
	})
}
