package resync

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Period is the time between two ticks of an actor on which clients depend.
const Period = time.Second

// Tick makes an actor look for lost messages.
type Tick struct{}

// IsDue reports whether to repeat a request that has been unanswered for so many ticks. The pauses double, so
// that requests do not pile up at a receiver that hangs.
func IsDue(ticks int) bool { return ticks > 1 && ticks&(ticks-1) == 0 }

// Timers are one-shot timers whose messages are sent again if they are lost. The messages must be comparable.
// Of several timers with equal messages, at least one is delivered.
type Timers struct {
	period  time.Duration
	elapsed time.Duration // counted in ticks, since the clock may jump
	started uint64
	types   []reflect.Type // of the timers' messages; any other message may not be comparable
	pending map[any]*timer
}

type timer struct {
	owner   *Timers
	inner   kit.Timer // nil for a message without a delay
	message any
	number  uint64
	due     time.Duration
}

// Start begins the ticks.
func (t *Timers) Start(c *kit.Context, period time.Duration) {
	t.period = period
	c.Every(period, Tick{})
}

// After is like kit.Context.After.
func (t *Timers) After(c *kit.Context, delay time.Duration, message any) kit.Timer {
	return t.add(c.After(delay, message), delay, message)
}

// Tell sends the actor a message without a delay.
func (t *Timers) Tell(c *kit.Context, message any) {
	t.add(nil, 0, message)
	c.Self().Tell(message)
}

// IsPending reports whether a timer with this message has been started, and neither stopped nor observed.
func (t *Timers) IsPending(message any) bool { return t.pending[message] != nil }

// Cancel stops the newest timer with this message, if there is one.
func (t *Timers) Cancel(message any) {
	if pending := t.pending[message]; pending != nil {
		pending.Stop()
	}
}

// Observe must be called before the actor handles a message.
func (t *Timers) Observe(c *kit.Context) {
	if _, ticks := c.Message().(Tick); ticks {
		t.repeatOverdue(c)
	} else if len(t.pending) > 0 && slices.Contains(t.types, reflect.TypeOf(c.Message())) {
		delete(t.pending, c.Message())
	}
}

func (t *Timers) add(inner kit.Timer, delay time.Duration, message any) *timer {
	if t.pending == nil {
		t.pending = make(map[any]*timer)
	}
	if kind := reflect.TypeOf(message); !slices.Contains(t.types, kind) {
		t.types = append(t.types, kind)
	}
	t.started++
	t.pending[message] = &timer{t, inner, message, t.started, t.elapsed + delay}
	return t.pending[message]
}

func (t *Timers) repeatOverdue(c *kit.Context) {
	t.elapsed += t.period
	var overdue []*timer
	for _, pending := range t.pending {
		if pending.due >= 0 && t.elapsed-pending.due >= 2*t.period { // A delay of centuries overflows.
			overdue = append(overdue, pending)
		}
	}
	slices.SortFunc(overdue, func(a, b *timer) int { return cmp.Compare(a.number, b.number) })
	for _, lost := range overdue {
		if lost.inner != nil {
			lost.inner.Stop()
		}
		lost.inner, lost.due = c.After(0, lost.message), t.elapsed
	}
}

// Stop implements kit.Timer.
func (t *timer) Stop() bool {
	if t.owner.pending[t.message] == t {
		delete(t.owner.pending, t.message)
	}
	return t.inner != nil && t.inner.Stop()
}
