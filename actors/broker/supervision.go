package broker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// start spawns those children of a stage that have not been started yet.
func (a *Actor) start(c *kit.Context, now stage) {
	a.spawn(c, a.children.filter(func(child *child) bool {
		return child.start == now && !child.started && (child.only == nil || child.only())
	})...)
}

// spawn starts or restarts children, and then subscribes to their events.
func (a *Actor) spawn(c *kit.Context, due ...*child) {
	for _, child := range due {
		if child.started = true; child.spec != nil {
			c.Spawn(child.name, child.spec())
			continue
		}
		spec, err := child.trySpec()
		if err != nil {
			a.onFatal(c, err)
			return
		}
		c.Spawn(child.name, spec)
	}
	children(due).subscribe(c)
}

// subscribe asks the children for their events. They answer each time with their current state.
func (table children) subscribe(c *kit.Context) {
	for _, child := range table {
		if child.subscribe != nil {
			c.Self().Child(child.name).Tell(child.subscribe)
		}
	}
}

// onChildFailed stops the parts that cannot go on without the failed child; onTerminated rebuilds them.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	switch child := a.children.named(m.Who.Name()); {
	case child == nil: // The next Send replaces the producer.
	case child.restart == never:
		a.onFatal(c, fmt.Errorf("%s failed: %v", child.name, m.Reason))
	case child.name == nameRaft: // the Raft groups are gone, and their owners have to start them again
		a.raftDown = true
		for _, owner := range a.children.inStopOrder() {
			if owner.restart == withRaft {
				c.Stop(c.Self().Child(owner.name))
			}
		}
	}
}

// onTerminated schedules the restart of a child that has ended unexpectedly, or takes the next step of a
// shutdown. Subscribers are checked first, because a subscriber may have the same name as a child.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if a.unsubscribe(m.Who) || a.application.onTerminated(c, m.Who) {
		return
	}
	name := m.Who.Name()
	if name == nameRaft {
		a.raftDown = false // alive is accurate again
	}
	switch child := a.children.named(name); {
	case a.phase == stopping, a.phase == failed:
		a.maybeStopped(c)
	case child == nil: // Only the children of the table are restarted.
	case !child.started: // The policy has closed this listener, and may allow it again by now.
		a.applyPolicy(c)
	case child.restart == never:
		a.onFatal(c, fmt.Errorf("%s stopped", name))
	default:
		child.restarts = cmp.Or(child.restarts,
			&kit.Restarts{Limit: 10, Within: time.Minute, Min: 10 * time.Millisecond, Max: 5 * time.Second})
		if wait, ok := child.restarts.Failed(c.Now()); ok {
			child.backoff.Set(c, wait, rebuild{name})
		} else {
			a.onFatal(c, fmt.Errorf("%s keeps failing", name))
		}
	}
}

// onRebuild spawns a failed child again. The owners of Raft groups wait until the Raft host has been
// restarted: the failed host may take longer to terminate than they did, and would refuse to start groups.
func (a *Actor) onRebuild(c *kit.Context, m rebuild) {
	child := a.children.named(m.name)
	child.backoff.Stop()
	if a.phase != joining && a.phase != serving {
		return
	}
	if !child.started || a.alive(c, m.name) { // The policy has closed or opened this listener meanwhile.
		return
	}
	if child.restart == withRaft && (a.raftDown || !a.alive(c, nameRaft)) {
		child.backoff.Set(c, rebuildAgain, m)
		return
	}
	a.spawn(c, child)
}

// rebuildAgain is the interval at which onRebuild checks whether the Raft host is back.
const rebuildAgain = 10 * time.Millisecond

func (a *Actor) alive(c *kit.Context, name string) bool {
	want := c.Self().Child(name)
	return slices.ContainsFunc(c.Children(), func(child kit.Address) bool { return child.Equal(want) })
}
