package kit

import (
	"reflect"
	"sync/atomic"
	"time"
)

// The watchdog finds actors that take too long for a message, including those that will never finish. It
// checks from outside, since the turn itself may not end.
//
// Reading the clock twice for each message would cost more than handling most messages. So the watchdog
// counts ticks, and a turn records the tick and the type of its message only when they have changed:
// otherwise that costs two loads and two comparisons. The message is known exactly, and the time to within a
// tick.

// checksPerLimit is how often the watchdog checks the workers within SlowAfter.
const checksPerLimit = 8

// currentMessage describes the message that an actor is handling, for the watchdog and System.Tree.
type currentMessage struct {
	tick atomic.Uint64 // of the watchdog when that was noted
	kind atomic.Value  // reflect.Type of the message
	left atomic.Int64  // messages that the turn had taken and not begun
}

// note is called right before a message is handled.
func (h *currentMessage) note(tick uint64, message any, m *mailbox) {
	if b, ok := message.(Batch); ok && len(b.Messages) > 0 {
		message = b.Messages[0]
	}
	kind := reflect.TypeOf(message)
	if h.tick.Load() == tick && h.kind.Load() == any(kind) {
		return
	}
	h.tick.Store(tick)
	h.kind.Store(kind)
	h.left.Store(int64(len(m.current) - m.next))
}

// holding returns the type of the current message, "" before the first one.
func (h *currentMessage) holding() string {
	if kind, ok := h.kind.Load().(reflect.Type); ok {
		return kind.String()
	}
	return ""
}

// watchdog periodically checks the running actors. It has no timer while all actors are idle.
type watchdog struct {
	tick    atomic.Uint64
	system  *System
	workers *workers
	every   time.Duration

	// Under the lock of the workers.
	timer   Timer // nil while no worker is busy
	stopped bool
}

// observation is what the watchdog has seen of a worker's turn.
type observation struct {
	number uint64 // of the turn
	first  uint64 // tick at which it was seen first
	told   uint64 // tick of the message that was reported, plus one; 0: none
}

func newWatchdog(s *System, w *workers, after time.Duration) *watchdog {
	d := &watchdog{system: s, workers: w, every: max(after/checksPerLimit, time.Millisecond)}
	d.tick.Store(1)
	return d
}

// wake starts the ticks. The lock is held.
func (d *watchdog) wake() {
	if d.timer == nil && !d.stopped {
		d.timer = d.system.clock.AfterFunc(d.every, d.check)
	}
}

func (d *watchdog) stop() {
	d.stopped = true
	if d.timer != nil {
		d.timer.Stop()
	}
}

// slow is an actor that holds a message for too long.
type slow struct {
	cell *cell
	kind string
	held time.Duration
}

func (d *watchdog) check() {
	for _, one := range d.find(d.tick.Add(1)) {
		one.cell.kind.slow.Inc()
		one.cell.log.Warn().Str("actor", one.cell.path()).Str("holding", one.kind).Dur("for", one.held).
			Int("waiting", one.cell.mailbox.UserMessageCount()).Msg("actor is slow to handle a message")
	}
}

// find returns the actors that hold a message for too long and were not found before. It counts from where
// the turn was first seen, too: an actor that has just begun a turn after a long rest has noted nothing yet.
func (d *watchdog) find(now uint64) (found []slow) {
	d.workers.mu.Lock()
	defer d.workers.mu.Unlock()
	busy := false
	for w := range d.workers.all {
		c := w.who.cell()
		if c == nil {
			continue
		}
		busy = true
		if w.seen.number != w.number {
			w.seen = observation{number: w.number, first: now}
		}
		noted := c.currentMessage.tick.Load()
		since := now - max(noted, w.seen.first-1)
		if since >= checksPerLimit && w.seen.told != noted+1 {
			w.seen.told = noted + 1
			found = append(found, slow{c, c.currentMessage.holding(), time.Duration(since) * d.every})
		}
	}
	d.timer = nil
	if busy && !d.stopped {
		d.timer = d.system.clock.AfterFunc(d.every, d.check)
	}
	return found
}

// working returns the cells whose turn it is, and for how many ticks each has held its message.
func (d *watchdog) working() map[*cell]uint64 {
	working := make(map[*cell]uint64)
	d.workers.mu.Lock()
	defer d.workers.mu.Unlock()
	now := d.tick.Load()
	for w := range d.workers.all {
		if c := w.who.cell(); c != nil {
			working[c] = now - min(now, c.currentMessage.tick.Load())
		}
	}
	return working
}
