package partition

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// maxWaiters bounds the waiting fetches of one replica. A further one is woken at once, which only makes
// its caller check the log again.
const maxWaiters = 100_000

// waiterKey names a waiter: its address, and its token.
type waiterKey struct {
	id    string
	token uint64
}

// waiter is one fetch that waits for the high watermark, or the last stable offset, to pass an offset.
type waiter struct {
	key     waiterKey
	offset  protocol.Offset
	stable  bool
	gone    bool // cancelled; the slot is freed at the next wake-up
	replyTo kit.Address
}

// waiters holds the waiting fetches of a replica, like Kafka's fetch purgatory. They are kept in arrival
// order, so that they are woken in a deterministic order without sorting. It is independent of the actor.
type waiters struct {
	queue []waiter
	index map[waiterKey]int // position in queue
}

// add registers a waiter, replacing an older one with the same key. It returns false at maxWaiters.
func (w *waiters) add(m Wait) bool {
	key := waiterKey{m.ReplyTo.ID(), m.Token}
	one := waiter{key: key, offset: m.Offset, stable: m.Stable, replyTo: m.ReplyTo}
	if place, known := w.index[key]; known {
		w.queue[place].replyTo.CancelCall()
		w.queue[place] = one
		return true
	}
	if len(w.index) >= maxWaiters {
		return false
	}
	if w.index == nil {
		w.index = make(map[waiterKey]int)
	}
	w.index[key] = len(w.queue)
	w.queue = append(w.queue, one)
	return true
}

// remove takes a waiter out; an unknown one is ignored, since its wake-up may be under way.
func (w *waiters) remove(m Unwait) {
	key := waiterKey{m.ReplyTo.ID(), m.Token}
	place, known := w.index[key]
	if !known {
		return
	}
	delete(w.index, key)
	w.queue[place].replyTo.CancelCall()
	w.queue[place] = waiter{gone: true}
	if len(w.queue) > 2*len(w.index)+slackWaiters {
		w.wakeIf(func(*waiter) bool { return false })
	}
}

// slackWaiters is how many cancelled slots the queue may keep, beyond one for each waiter.
const slackWaiters = 16

// passed removes and wakes all waiters whose offset is readable by now, in a log with that end and that last
// stable offset.
func (w *waiters) passed(end, stable protocol.Offset) {
	w.wakeIf(func(one *waiter) bool { return one.offset < stable || !one.stable && one.offset < end })
}

// wakeAll removes and wakes all waiters.
func (w *waiters) wakeAll() { w.wakeIf(func(*waiter) bool { return true }) }

// wakeIf wakes and removes the waiters for which due is true, and compacts the queue. The memory of an
// empty queue is released, since ten thousand idle replicas should cost nothing.
func (w *waiters) wakeIf(due func(*waiter) bool) {
	left := 0
	for i := range w.queue {
		one := &w.queue[i]
		switch {
		case one.gone:
		case due(one):
			delete(w.index, one.key)
			one.replyTo.Tell(Woken{Token: one.key.token, Offset: one.offset})
		case left == i:
			left++
		default:
			w.index[one.key] = left
			w.queue[left] = *one
			left++
		}
	}
	if left == 0 {
		w.queue, w.index = nil, nil
		return
	}
	clear(w.queue[left:])
	w.queue = w.queue[:left]
}

func (w *waiters) empty() bool { return len(w.index) == 0 }
