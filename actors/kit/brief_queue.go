package kit

import "runtime"

// A request for fifty partitions wakes fifty Raft cores, each for a few microseconds. A goroutine for each
// would cost about as much as its turn, and no more of them can run than there are CPUs. So once that many
// workers run Queued actors, further turns of such actors wait in a queue, which those workers work off.
//
// A Queued actor that hangs keeps its place only until the watchdog ticks. So, as with handoffs, there is no
// such queue without SystemConfig.HangAfter, or with a Dispatcher.

// yieldEvery is after how many queued turns a worker lets other goroutines run, such as those that the turns
// have woken.
const yieldEvery = 16

// briefQueue is guarded by the lock of the workers.
type briefQueue struct {
	most    int // workers that run Queued actors at once; 0: there is no queue
	waiting turns
	running int    // workers whose turn of a Queued actor has begun in this round
	round   uint64 // counts the ticks of the watchdog, from 1
	taken   uint   // turns that have left the queue
}

// newBriefQueue leaves half of the workers to other actors, whose turns the queued ones overtake.
func newBriefQueue(workers int) briefQueue {
	return briefQueue{most: min(runtime.GOMAXPROCS(0), workers/2), round: 1}
}

// maybePush queues a turn, and reports whether it did.
func (q *briefQueue) maybePush(next task) bool {
	if q.most == 0 || q.running < q.most || !next.who.cell().queued {
		return false
	}
	q.waiting.push(next)
	return true
}

func (q *briefQueue) begin(w *worker, who Address) {
	if q.most > 0 && who.cell().queued {
		w.briefRound = q.round
		q.running++
	}
}

func (q *briefQueue) end(w *worker) {
	if w.briefRound != 0 && w.briefRound == q.round {
		q.running--
	}
	w.briefRound = 0
}

// beginQueued begins the oldest queued turn if a place is free, and returns it, or nil. A worker that has
// left a place must call it, since no other may come. The lock is held.
func (p *workers) beginQueued(w *worker) (turn func()) {
	q := &p.brief
	if q.waiting.empty() || q.running >= q.most {
		return nil
	}
	next := q.waiting.pop()
	p.begin(w, next.who)
	q.taken++
	w.skipsYield = q.taken%yieldEvery != 0 // The actor has collected messages while it waited.
	p.release(w)
	w.holds = false
	return next.turn
}

// releaseQueued gives the queued turns to other workers, and frees all places. The lock is held.
func (p *workers) releaseQueued() {
	q := &p.brief
	for !q.waiting.empty() {
		next := q.waiting.pop()
		if w, fresh := p.assignWorker(next); w != nil {
			w.give(p, next.turn, fresh)
		}
	}
	q.round, q.running = q.round+1, 0
}
