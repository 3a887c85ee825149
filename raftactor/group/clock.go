package group

import (
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
)

// Clock has the timers of all groups of a node. A group sets its timer without a message, and gets a Tick
// only when the timer is due. Time is counted in calls of Tick, so it stands still while no timer is set, and
// while the process is frozen. The zero value is ready for use.
type Clock struct {
	now atomic.Uint64

	mutex   sync.Mutex
	timers  []*timer // a list, since the order of a map changes
	running bool     // the host has been asked to call Tick

	spare []*timer // owned by Tick
}

// timer is the part of a Status that the Clock reads.
type timer struct {
	due    atomic.Uint64               // the first time at which the group wants a Tick; 0: never
	held   atomic.Pointer[Send]        // goes to the links at the next tick; see commitNotifier
	group  atomic.Pointer[kit.Address] // the newest incarnation
	listed atomic.Bool                 // it is in Clock.timers
}

func (t *timer) isSet() bool { return t.due.Load() != 0 || t.held.Load() != nil }

// watch adds a timer that is set to the list, and reports whether the host has to be sent Awake.
func (c *Clock) watch(t *timer) (start bool) {
	if !t.isSet() || t.listed.Load() || t.listed.Swap(true) {
		return false
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.timers = append(c.timers, t)
	start, c.running = !c.running, true
	return start
}

// Running reports whether Tick has to be called.
func (c *Clock) Running() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.running
}

// Tick advances the time, sends the held commit indexes to links, and a Tick to each group whose timer is
// due. It repeats that Tick until the group moves its timer. After Awake the host calls it every TickEvery,
// until it returns false.
func (c *Clock) Tick(links kit.Address) (running bool) {
	now := c.now.Add(1)
	c.mutex.Lock()
	timers := c.timers
	c.timers = c.spare
	c.mutex.Unlock()
	for _, t := range timers {
		t.listed.Store(false) // first, so that a group that sets its timer from here on adds it itself
		if held := t.held.Swap(nil); held != nil {
			links.Tell(*held)
		}
		if due := t.due.Load(); due != 0 && due <= now {
			t.group.Load().Tell(Tick{})
		}
		c.watch(t)
	}
	clear(timers)
	c.spare = timers[:0]
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.running = len(c.timers) > 0
	return c.running
}
