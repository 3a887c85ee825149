package kit

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/petermattis/goid"
)

// Dispatcher decides when and on which goroutine actors run. A turn is one run of an actor's mailbox.
type Dispatcher interface {
	// Schedule arranges for turn to run once, soon. It never blocks. Turns of one actor never overlap
	// because the next one is scheduled only when the one before has ended.
	Schedule(who Address, turn func())
	// Throughput returns how many messages (or batches) one turn may handle before it goes to the back of
	// the queue; at least 1.
	Throughput() int
}

// Driver is a Dispatcher that runs turns only during a call of Drive. Ask, StopAndWait and Shutdown call
// Drive before they wait.
type Driver interface{ Drive() }

// watchedDispatcher shows the turns of another Dispatcher to the watchdog, as those of workers.
type watchedDispatcher struct {
	Dispatcher
	workers *workers
}

// Schedule implements Dispatcher.
func (d watchedDispatcher) Schedule(who Address, turn func()) {
	d.Dispatcher.Schedule(who, func() {
		p, w := d.workers, new(worker)
		w.goroutine.Store(goid.Get())
		p.mu.Lock()
		p.begin(w, who)
		p.mu.Unlock()
		turn()
		p.mu.Lock()
		defer p.mu.Unlock()
		p.end(w)
		delete(p.all, w)
	})
}

// Drive implements Driver.
func (d watchedDispatcher) Drive() {
	if driver, ok := d.Dispatcher.(Driver); ok {
		driver.Drive()
	}
}

// workers is the default Dispatcher: a bounded pool of goroutines, one for each running actor. A new
// goroutine for each turn would start with a small stack and copy it two or three times before it reaches the
// actor. That costs 1.5 µs, five times as much as the turn itself.
//
// Idle workers are reused in LIFO order, so the unneeded ones collect at the bottom of the stack, where
// reapIdle ends them. An idle system has no goroutines and no timer.
type workers struct {
	most     int // SystemConfig.Workers
	mu       sync.Mutex
	busy     int   // workers with a turn, except those that are stuck in it
	waiting  turns // turns queued while maxBusy workers are busy
	free     []*worker
	least    int         // minimum length of free since the last reapIdle
	reaper   *time.Timer // nil while no worker is free
	keepsFew bool        // The reaper waits for spareTime, since no more than spareWorkers are free.
	finished bool
	stuck    stuckTurns
	table    *workerTable // nil without handoffs
	few      int          // see fewWorkers
	brief    briefQueue

	watchdog *watchdog            // nil: the check is off
	all      map[*worker]struct{} // maintained only for the watchdog
}

// worker waits for a turn. The channel holds one, so that handing it over never blocks; nil ends it.
type worker struct {
	handoff
	pool       *workers
	turns      chan func()
	goroutine  atomic.Int64
	round      uint64 // the round of stuckTurns in which its turn began
	briefRound uint64 // the same for briefQueue; 0 unless the actor is Queued

	// The fields that the watchdog reads, under the lock of the workers.
	who    Address // whose turn it is; zero while it is free
	number uint64  // of the turn
	seen   observation
}

// turns is a queue.
type turns struct {
	list []task
	head int
}

// task is a turn and whose it is.
type task struct {
	who  Address
	turn func()
}

func (q *turns) empty() bool { return q.head == len(q.list) }

func (q *turns) push(one task) { q.list = append(q.list, one) }

// pop returns the oldest, or one without a turn.
func (q *turns) pop() task {
	if q.empty() {
		return task{}
	}
	turn := q.list[q.head]
	q.list[q.head] = task{}
	if q.head++; q.head == len(q.list) || q.head >= 1024 && q.head > len(q.list)/2 {
		left := copy(q.list, q.list[q.head:])
		clear(q.list[left:])
		q.list, q.head = q.list[:left], 0
	}
	return turn
}

const (
	// maxBusy limits the actors that run at once, and so the goroutines that wait for a CPU. An actor that
	// talks to a peer or a client waits behind all of them, several times for one message; with thousands of
	// busy actors the peers would consider this node dead. The limit is higher than the number of requests
	// that a disk serves at once, since some actors block on the disk.
	maxBusy = 64
	// reapEvery is the interval at which idle workers are ended. An idle node wakes up that often anyway.
	reapEvery = hangCheckEvery
	// The last spareWorkers are ended only after spareTime. They run the periodic turns of an idle node.
	spareWorkers, spareTime = 2, 2 * time.Second
	// throughput limits how long a busy actor keeps its worker: long enough that switching costs nothing per
	// message, short enough that others run every few ten microseconds.
	throughput = 300
)

// limit returns maxBusy, or what is configured in its place.
func (p *workers) limit() int { return cmp.Or(p.most, maxBusy) }

// Schedule implements Dispatcher.
func (p *workers) Schedule(who Address, turn func()) {
	if w, fresh := p.take(task{who, turn}); w != nil {
		w.give(p, turn, fresh)
	}
}

// Throughput implements Dispatcher.
func (p *workers) Throughput() int { return throughput }

// take returns a free worker for a turn, or a fresh one that is to be started, or lets the turn wait and
// returns none.
func (p *workers) take(next task) (w *worker, fresh bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.maybeHold(next) {
		return nil, false
	}
	return p.assign(next)
}

// assign is take without a handoff. A turn that was held overtakes none that wait. The lock is held.
func (p *workers) assign(next task) (w *worker, fresh bool) {
	if p.brief.maybePush(next) {
		return nil, false
	}
	return p.assignWorker(next)
}

// assignWorker is assign without the briefQueue. The lock is held.
func (p *workers) assignWorker(next task) (w *worker, fresh bool) {
	if p.busy >= p.limit() || !p.waiting.empty() {
		p.waiting.push(next)
		p.watchStuck()
		return nil, false
	}
	return p.acquire(next.who)
}

// acquire returns a worker for the turn of an actor, and whether it is a fresh one. The lock is held.
func (p *workers) acquire(who Address) (w *worker, fresh bool) {
	last := len(p.free) - 1
	if last < 0 {
		w = &worker{pool: p, turns: make(chan func(), 1)}
		p.begin(w, who)
		return w, true
	}
	w = p.free[last]
	p.free[last] = nil
	p.free = p.free[:last]
	p.least = min(p.least, last)
	p.begin(w, who)
	return w, false
}

// give starts a turn on a worker that acquire returned.
func (w *worker) give(p *workers, turn func(), fresh bool) {
	if fresh {
		go w.run(p, turn)
	} else {
		w.turns <- turn
	}
}

// begin notes that a worker has a turn, and whose. The lock is held.
func (p *workers) begin(w *worker, who Address) {
	p.busy++
	w.round, w.skipsYield = p.stuck.round, p.busy <= p.few
	p.brief.begin(w, who)
	p.stuck.moved++
	if p.watchdog == nil {
		return
	}
	if p.all == nil {
		p.all = make(map[*worker]struct{})
	}
	if w.number == 0 {
		p.all[w] = struct{}{}
	}
	w.who = who
	w.number++
	p.watchdog.wake()
}

func (w *worker) run(p *workers, turn func()) {
	w.goroutine.Store(goid.Get())
	defer p.table.leave(w)
	for turn != nil {
		p.table.enter(w)
		turn()
		w.holding, w.handled = false, false
		next, wanted := p.next(w)
		switch {
		case next != nil:
			turn = next
		case wanted:
			turn = <-w.turns
		default:
			return
		}
	}
}

// next returns a turn from the briefQueue, one that the worker holds, or the one that has waited the
// longest. If there is none, the worker is free, or not wanted any more.
func (p *workers) next(w *worker) (turn func(), wanted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.end(w)
	if turn := p.beginQueued(w); turn != nil {
		return turn, true
	}
	if turn := p.beginHeld(w); turn != nil {
		return turn, true
	}
	if p.busy < p.limit() {
		if one := p.waiting.pop(); one.turn != nil {
			p.begin(w, one.who)
			return one.turn, true
		}
	}
	w.who = Address{}
	p.watchdog.rest()
	if wanted = p.keep(w); !wanted {
		delete(p.all, w)
	}
	return nil, wanted
}

// keep makes a worker free, or returns false if it is not wanted. The lock is held.
func (p *workers) keep(w *worker) bool {
	if p.finished {
		return false
	}
	p.free = append(p.free, w)
	if p.reaper == nil || p.keepsFew && len(p.free) > spareWorkers {
		p.armReaper()
	}
	return true
}

// armReaper schedules reapIdle for a moment at which an idle node wakes up anyway. The lock is held.
func (p *workers) armReaper() {
	p.least, p.keepsFew = len(p.free), len(p.free) <= spareWorkers
	wait := toTick(time.Now(), reapEvery)
	if p.keepsFew {
		wait = toBeat(time.Now(), spareTime)
	}
	if p.reaper == nil {
		p.reaper = time.AfterFunc(wait, p.reapIdle)
	} else {
		p.reaper.Reset(wait)
	}
}

// reapIdle ends the workers that have been idle since its previous run.
func (p *workers) reapIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return // finish ran while this call waited for the lock
	}
	if !p.keepsFew {
		p.least = min(p.least, max(len(p.free)-spareWorkers, 0))
	}
	if p.stopIdle(p.least); len(p.free) > 0 {
		p.armReaper()
	} else {
		p.reaper, p.least = nil, 0
	}
}

// stopIdle ends the n workers that have been free the longest. The lock is held.
func (p *workers) stopIdle(n int) {
	for _, w := range p.free[:n] {
		w.turns <- nil
		delete(p.all, w)
	}
	left := copy(p.free, p.free[n:])
	clear(p.free[left:])
	p.free = p.free[:left]
}

// finish ends the idle workers now, and each busy worker when it runs out of turns.
func (p *workers) finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished = true
	p.stopIdle(len(p.free))
	if p.reaper != nil {
		p.reaper.Stop()
	}
	if p.watchdog != nil {
		p.watchdog.stop()
	}
}

// stuckTurns finds turns that do not end, such as those of actors whose disk hangs, and lets others run in
// their place. Otherwise maxBusy of them would stop the whole system, deadlines included, while it still
// looks alive.
//
// While turns wait for a worker, time is divided into rounds. A turn that lasts a whole round may only be
// waiting for a CPU. But then each CPU has run ten other goroutines in that round, because the runtime
// preempts after 10 ms. So if no more workers than CPUs have begun a turn in a round, the other workers are
// stuck, and do not count towards maxBusy until their turns end.
type stuckTurns struct {
	timer *time.Timer // ends the round; nil while no turn waits
	round uint64
	moved int    // workers whose turn began in this round
	since uint64 // turns of earlier rounds are stuck
	count int    // workers whose turn is stuck
}

const (
	stuckRound = 100 * time.Millisecond
	// maxStuck bounds the workers that are exempt from maxBusy. Each worker that waits for a disk holds a
	// thread. A container may allow a few thousand threads and the runtime allows 10,000, and exceeding
	// either limit ends the process. At the bound, new turns wait until others end.
	maxStuck = 1024
)

// watchStuck begins the first round as soon as a turn waits, even when the workers have been told to end: the
// rest of a tree that is stopping may be stuck, and other actors have to stop before it. The lock is held.
func (p *workers) watchStuck() {
	if p.stuck.timer == nil {
		p.beginRound()
	}
}

func (p *workers) beginRound() {
	p.stuck.round++
	p.stuck.moved = 0
	p.stuck.timer = time.AfterFunc(stuckRound, p.endRound)
}

// endRound lets waiting turns run in place of those that are stuck.
func (p *workers) endRound() {
	p.mu.Lock()
	defer p.mu.Unlock()
	j := &p.stuck
	j.timer = nil
	if p.waiting.empty() {
		return
	}
	if j.moved <= runtime.GOMAXPROCS(0) && j.count < maxStuck {
		j.count += p.busy - j.moved
		p.busy = j.moved
		j.since = j.round
	}
	for p.busy < p.limit() && !p.waiting.empty() {
		one := p.waiting.pop()
		w, fresh := p.acquire(one.who)
		w.give(p, one.turn, fresh)
	}
	p.beginRound()
}

// end notes that the turn of a worker is over. The lock is held.
func (p *workers) end(w *worker) {
	p.brief.end(w)
	if w.round == p.stuck.round {
		p.stuck.moved--
	}
	if w.round < p.stuck.since {
		p.stuck.count--
	} else {
		p.busy--
	}
}
