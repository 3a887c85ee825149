package kit

import (
	"cmp"
	"reflect"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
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
	tick      atomic.Uint64
	long      atomic.Pointer[[]LongTurn]
	behind    atomic.Bool // Turns are queued, or a turn that callers wait for is long but not hung.
	system    *System
	workers   *workers
	every     time.Duration
	slowAfter time.Duration // 0: slow turns are not logged

	// Only check uses these, and two checks never overlap.
	watchers map[*liveness.Watcher]uint64 // of the long turns, with the tick at which each was last seen
	cpuWait  time.Duration                // how long the last check has waited for a CPU

	// Under the lock of the workers.
	timer    Timer // nil while no worker is busy
	armedAt  time.Time
	burstEnd time.Time // A timer that is armed before it belongs to the first turns after an idle time.
	stopped  bool
}

const (
	// hangCheckEvery is the longest interval between two checks of a system with SystemConfig.HangAfter.
	hangCheckEvery = 125 * time.Millisecond
	// longAfter is the least LongTurn.For.
	longAfter = 2 * hangCheckEvery
	// idleTicks is how many ticks a system has left out when it counts as idle.
	idleTicks = 4
	// timeSlice is how long the runtime lets a goroutine compute while others wait for its CPU.
	timeSlice = 10 * time.Millisecond
)

// observation is what the watchdog has seen of a worker's message. Only the watchdog uses it.
type observation struct {
	number  uint64            // of the turn
	noted   uint64            // currentMessage.tick
	first   uint64            // the tick before the message was first seen
	watcher *liveness.Watcher // nil until the turn is long
	still   time.Duration     // for how long the turn has had a CPU without advancing
	slow    bool
	hung    bool
	fenced  bool
}

// newWatchdog returns nil if there is nothing to check.
func newWatchdog(s *System, w *workers, slowAfter time.Duration) *watchdog {
	if slowAfter <= 0 && s.hangAfter <= 0 {
		return nil
	}
	d := &watchdog{system: s, workers: w, every: max(slowAfter/checksPerLimit, time.Millisecond)}
	if slowAfter > 0 {
		d.slowAfter = d.every * checksPerLimit
	}
	if s.hangAfter > 0 && (slowAfter <= 0 || d.every > hangCheckEvery) {
		d.every = hangCheckEvery
	}
	d.watchers = make(map[*liveness.Watcher]uint64)
	d.tick.Store(1)
	d.long.Store(new([]LongTurn))
	w.watchdog = d
	return d
}

// wake starts the ticks. They are aligned to Beat, so that an idle node does not wake up for them. The lock
// is held.
func (d *watchdog) wake() {
	if d.timer == nil && !d.stopped {
		now := d.system.progressClock.Now()
		if now.Sub(d.armedAt) > idleTicks*d.every {
			d.burstEnd = now.Add(timeSlice)
		}
		d.timer, d.armedAt = d.system.progressClock.AfterFunc(toTick(now, d.every), d.check), now
	}
}

// rest moves the next tick to now if an idle system has ended a burst of turns, so that the process does not
// wake up for that tick. The runtime would still wake up for a stopped timer. The lock is held.
func (d *watchdog) rest() {
	if d == nil || d.workers.busy+d.workers.stuck.count > 0 || !d.armedAt.Before(d.burstEnd) {
		return
	}
	if timer, isReal := d.timer.(*time.Timer); isReal && timer.Stop() {
		timer.Reset(0)
	}
}

func (d *watchdog) stop() {
	d.stopped = true
	if d.timer != nil && d.timer.Stop() { // Otherwise a check is running, and stops the watchers.
		d.stopWatchers(0)
	}
}

// runningTurn is a turn as one check has found it.
type runningTurn struct {
	*observation
	cell      *cell
	goroutine int64
	message   string
	held      time.Duration
}

// check is one tick. It logs after it has scheduled the next one, since the log may be what hangs.
func (d *watchdog) check() {
	d.workers.releaseAll()
	tick := d.tick.Add(1)
	turns, behind := d.running(tick)
	var long []LongTurn
	var lines []func()
	stacks, credit := new(stacks), d.credit()
	for _, t := range turns {
		c := t.cell
		if d.slowAfter > 0 && t.held >= d.slowAfter && !t.slow {
			t.slow = true
			c.kind.slow.Inc()
			lines = append(lines, t.logSlow)
		}
		if c.hang.Then == 0 || t.held < longAfter {
			continue
		}
		if log := d.examine(t, credit, stacks); log != nil {
			lines = append(lines, log)
		}
		if t.watcher != nil {
			d.watchers[t.watcher] = tick
		}
		if d.maybeFence(t); !t.fenced || c.hang.Then != Replace {
			behind = behind || c.hang.Affects != NoCaller && !t.hung
			long = append(long, LongTurn{c.path(), kindOf(c.name()), c.hang, t.message, t.held, t.hung})
		}
	}
	d.long.Store(&long)
	d.behind.Store(behind)
	if d.cpuWait = 0; len(turns) > 0 {
		begun := d.system.progressClock.Now()
		runtime.Gosched() // Without free CPUs, a tick lasts until the waiting goroutines have run.
		d.cpuWait = d.system.progressClock.Now().Sub(begun)
	}
	d.workers.mu.Lock()
	d.stopWatchers(tick)
	if d.timer = nil; behind || len(long)+len(d.watchers) > 0 || d.anyBusy() {
		d.wake()
	}
	d.workers.mu.Unlock()
	for _, log := range lines {
		log()
	}
}

// credit returns for how long a turn that computes has run during the last tick: for one time slice in each
// round through the goroutines that wait for a CPU. A turn that is blocked needs no CPU, so a quarter of the
// tick always counts.
func (d *watchdog) credit() time.Duration {
	if d.cpuWait <= timeSlice {
		return d.every
	}
	return max(d.every*timeSlice/d.cpuWait, d.every/4)
}

// stopWatchers stops watching the turns that were not seen at a tick, or all turns after stop. The lock is
// held.
func (d *watchdog) stopWatchers(tick uint64) {
	for watcher, seen := range d.watchers {
		if seen != tick || d.stopped {
			watcher.Stop()
			delete(d.watchers, watcher)
		}
	}
}

func (t runningTurn) logSlow() {
	t.cell.log.Warn().Str("actor", t.cell.path()).Str("holding", t.message).Dur("for", t.held).
		Int("waiting", t.cell.mailbox.UserMessageCount()).Msg("actor is slow to handle a message")
}

func (t runningTurn) logHang(stack string) {
	t.cell.log.Error().Str("actor", t.cell.path()).Str("holding", t.message).Dur("for", t.held).
		Str("stack", stack).Msg("actor hangs")
}

// watched returns the actor whose turn the worker runs, unless that actor has been replaced. The lock is
// held.
func (w *worker) watched() *cell {
	c := w.who.cell()
	if c != nil && w.seen.number == w.number && w.seen.fenced && c.hang.Then == Replace {
		return nil
	}
	return c
}

func (d *watchdog) anyBusy() bool {
	for w := range d.workers.all {
		if w.watched() != nil {
			return true
		}
	}
	return false
}

// running returns the running turns in the order of spawning, and whether others wait for a worker.
func (d *watchdog) running(now uint64) (turns []runningTurn, queued bool) {
	d.workers.mu.Lock()
	defer d.workers.mu.Unlock()
	for w := range d.workers.all {
		c := w.watched()
		if c == nil {
			continue
		}
		if noted := c.currentMessage.tick.Load(); w.seen.number != w.number || w.seen.noted != noted {
			w.seen = observation{number: w.number, noted: noted, first: now - 1}
		}
		held := time.Duration(now-w.seen.first) * d.every
		turns = append(turns, runningTurn{&w.seen, c, w.goroutine.Load(), c.currentMessage.holding(), held})
	}
	slices.SortFunc(turns, func(a, b runningTurn) int { return cmp.Compare(a.cell.number, b.cell.number) })
	return turns, !d.workers.waiting.empty()
}

// examine decides whether a turn hangs, and returns the function that logs a new hang, or nil. credit is how
// much of the last tick counts against the turn.
func (d *watchdog) examine(t runningTurn, credit time.Duration, stacks *stacks) (log func()) {
	switch {
	case t.watcher == nil:
		t.watcher, t.still = liveness.Watch(t.goroutine), t.held
	case t.watcher.Advanced():
		t.still, t.hung = 0, t.fenced
	default:
		t.still += credit
	}
	if t.hung || t.still < t.cell.hangLimit() || t.hasEnded() {
		return nil
	}
	t.hung = true
	t.cell.kind.hangs.Inc()
	return func() { t.logHang(stacks.ofKind(kindOf(t.cell.name()))) }
}

// hasEnded reports whether the actor has begun another message since the check has found the turn.
func (t runningTurn) hasEnded() bool { return t.cell.currentMessage.tick.Load() != t.noted }

func (d *watchdog) maybeFence(t runningTurn) {
	c := t.cell
	if !t.hung || t.fenced || c.hang.Then == Report || c.hang.Disk && d.system.diskSlow.Load() {
		return
	}
	if !t.hasEnded() && knowsGoroutines() {
		t.fenced = c.fence(t.goroutine, &HangError{c.path(), "handling " + t.message, t.held})
	}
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
