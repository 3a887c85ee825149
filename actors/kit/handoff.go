package kit

import (
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/petermattis/goid"
)

// A request passes through half a dozen actors, each of which needs a few microseconds. Waking a thread for
// each of them takes longer than that. So while CPUs are free, an actor that is about to end its turn hands
// off: its worker holds the turns that it causes, and runs them next.
//
//	held turns go to other workers when      because
//	there are more than maxHeld              the work is worth several CPUs
//	the actor begins another message         its turn is not about to end
//	the worker begins a turn that is not     that turn may block
//	of a Brief actor
//	the watchdog ticks                       an actor that hangs must not hold up others
//
// So there are no handoffs without SystemConfig.HangAfter, or with a Dispatcher.

// maxHeld covers a response and the acknowledgement that goes with it.
const maxHeld = 2

// fewWorkers returns how many busy workers leave CPUs free. The other half is for I/O goroutines, which are
// not counted. Beyond that, actors gain more from collecting messages while they wait for a CPU.
func fewWorkers() int { return max(runtime.GOMAXPROCS(0)/2, 1) }

// HandOff promises that the actor needs only microseconds more for the current message. Actors that it wakes
// from now on may then run on its goroutine afterwards, which saves waking a thread.
func (c *Context) HandOff() {
	if w := c.cell.system.handoffs.current(); w != nil {
		w.holding = true
	}
}

// handoff is the state of a worker's handoffs. Only its own goroutine uses it, except for held.
type handoff struct {
	held       []task // under the lock of the workers
	holds      bool   // held may have turns
	holding    bool   // The current actor has called HandOff, or is Brief.
	handled    bool   // The current turn has begun a message.
	skipsYield bool   // At most fewWorkers were busy when the turn began, or it has waited in the briefQueue.
}

// workerTable finds the worker of a goroutine without a lock. Of two goroutines that share a slot, the one
// that began its turn earlier is not found, and makes no handoffs.
type workerTable [2 * maxBusy]atomic.Pointer[worker]

func (t *workerTable) slot(goroutine int64) *atomic.Pointer[worker] {
	return &t[uint64(goroutine)%uint64(len(t))]
}

// enter makes w the worker of its goroutine.
func (t *workerTable) enter(w *worker) {
	if t == nil {
		return
	}
	if slot := t.slot(w.goroutine.Load()); slot.Load() != w {
		slot.Store(w)
	}
}

// leave forgets a worker that ends.
func (t *workerTable) leave(w *worker) {
	if t != nil {
		t.slot(w.goroutine.Load()).CompareAndSwap(w, nil)
	}
}

// current returns the worker of the calling goroutine, or nil. A nil table has no workers.
func (t *workerTable) current() *worker {
	if t == nil {
		return nil
	}
	goroutine := goid.Get()
	if w := t.slot(goroutine).Load(); w != nil && w.goroutine.Load() == goroutine {
		return w
	}
	return nil
}

// maybeHold keeps a turn for the calling worker, and reports whether it did. The lock is held.
func (p *workers) maybeHold(next task) bool {
	w := p.table.current()
	if w == nil || !w.holding {
		return false
	}
	if len(w.held) == maxHeld || p.busy > p.few {
		w.holding = false
		p.release(w)
		return false
	}
	w.held, w.holds = append(w.held, next), true
	return true
}

// beginHeld begins the oldest turn that a worker holds, and returns it, or nil. The lock is held.
func (p *workers) beginHeld(w *worker) (turn func()) {
	if len(w.held) > 0 && p.busy < p.limit() && p.waiting.empty() {
		first := w.held[0]
		w.held = slices.Delete(w.held, 0, 1)
		p.begin(w, first.who)
		if turn = first.turn; first.who.cell().brief {
			return turn
		}
	}
	p.release(w)
	w.holds = false
	return turn
}

// release gives the turns that a worker holds to other workers. The lock is held.
func (p *workers) release(w *worker) {
	for _, next := range w.held {
		if other, fresh := p.assign(next); other != nil {
			other.give(p, next.turn, fresh)
		}
	}
	clear(w.held)
	w.held = w.held[:0]
}

// releaseAll is release for all workers, and releaseQueued.
func (p *workers) releaseAll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for w := range p.all {
		p.release(w)
	}
	p.releaseQueued()
}

// beginMessage is called before each message or batch of a turn, except for lifecycle messages.
func (w *worker) beginMessage(brief bool) {
	if w == nil {
		return
	}
	if w.handled && w.holds {
		w.pool.mu.Lock()
		w.pool.release(w)
		w.pool.mu.Unlock()
		w.holds = false
	}
	w.holding, w.handled = brief, true
}
