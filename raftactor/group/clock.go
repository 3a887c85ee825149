package group

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
)

// Clock has the timers of all groups of a node. A group sets its timer without a message, and gets a Tick
// only when the timer is due. Time is counted in calls of Tick, so it stands still while no timer is set, and
// while the process is frozen. The zero value is ready for use.
type Clock struct {
	now     atomic.Uint64
	first   atomic.Pointer[timer] // of the list of timers that were set when they were last looked at
	running atomic.Bool           // the host has been asked to call Tick
}

// timer is the part of a Status that the Clock reads.
type timer struct {
	due    atomic.Uint64               // the first time at which the group wants a Tick; 0: never
	held   atomic.Pointer[Send]        // goes to the links at the next tick; see commitNotifier
	group  atomic.Pointer[kit.Address] // the newest incarnation
	listed atomic.Bool                 // it is in the list
	next   *timer                      // written by whoever has set listed, and by Tick
}

func (t *timer) isSet() bool { return t.due.Load() != 0 || t.held.Load() != nil }

// watch adds a timer that is set to the list, and reports whether the host has to be sent Awake.
func (c *Clock) watch(t *timer) (start bool) {
	if !t.isSet() || t.listed.Load() || t.listed.Swap(true) {
		return false
	}
	for t.next = c.first.Load(); !c.first.CompareAndSwap(t.next, t); {
		t.next = c.first.Load()
	}
	return !c.running.Load() && !c.running.Swap(true)
}

// Running reports whether Tick has to be called.
func (c *Clock) Running() bool { return c.running.Load() }

// Tick advances the time, sends the held commit indexes to links, and a Tick to each group whose timer is
// due. It repeats that Tick until the group moves its timer. After Awake the host calls it every TickEvery,
// until it returns false.
func (c *Clock) Tick(links kit.Address) (running bool) {
	now := c.now.Add(1)
	for rest := c.first.Swap(nil); rest != nil; {
		t := rest
		rest, t.next = t.next, nil
		t.listed.Store(false) // first, so that a group that sets its timer from here on adds it itself
		if held := t.held.Swap(nil); held != nil {
			links.Tell(*held)
		}
		if due := t.due.Load(); due != 0 && due <= now {
			t.group.Load().Tell(Tick{})
		}
		c.watch(t)
	}
	// A group that adds its timer meanwhile either finds the clock stopped, or its timer is found here.
	c.running.Store(false)
	if c.first.Load() != nil {
		c.running.Store(true)
	}
	return c.running.Load()
}
