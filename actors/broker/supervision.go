package broker

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
)

// dueAt returns those children of a stage that have not been started yet.
func (table children) dueAt(now stage) children {
	return table.filter(func(child *child) bool {
		return child.start == now && !child.started && (child.only == nil || child.only())
	})
}

// spawn starts or restarts children, and then subscribes to their events. An error is fatal to the node.
func (table children) spawn(c *kit.Context) error {
	for _, child := range table {
		if child.started = true; child.spec != nil {
			c.Spawn(child.name, child.spec())
			continue
		}
		spec, err := child.trySpec()
		if err != nil {
			return err
		}
		c.Spawn(child.name, spec)
	}
	table.subscribe(c)
	return nil
}

// subscribe asks the children for their events. They answer each time with their current state.
func (table children) subscribe(c *kit.Context) {
	for _, child := range table {
		if child.subscribe != nil {
			c.Self().Child(child.name).Tell(child.subscribe)
		}
	}
}

// onFailed stops the parts that cannot go on without the failed child; onTerminated rebuilds them. An error
// is fatal to the node.
func (table children) onFailed(c *kit.Context, m kit.ChildFailed) error {
	switch child := table.named(m.Who.Name()); {
	case child == nil: // The next Send replaces the producer.
	case child.restart == never:
		return fmt.Errorf("%s failed: %v", child.name, m.Reason)
	case child.name == nameRaft: // the Raft groups are gone, and their owners have to start them again
		child.failing = true
		for _, owner := range table.inStopOrder() {
			if owner.restart == withRaft {
				c.Stop(c.Self().Child(owner.name))
			}
		}
	}
	return nil
}

// onTerminated schedules the restart of a child that has ended unexpectedly, or takes the next step of a
// shutdown. Subscribers are checked first, because a subscriber may have the same name as a child.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if a.callers.unsubscribe(m.Who) || a.application.onTerminated(c, m.Who) {
		return
	}
	switch child := a.children.named(m.Who.Name()); {
	case a.phase > serving:
		a.maybeStopped(c)
	case child == nil: // Only the children of the table are restarted.
	case !child.started: // The policy has closed this listener, and may allow it again by now.
		a.applyPolicy(c)
	default:
		a.maybeFail(c, child.scheduleRestart(c))
	}
}

// scheduleRestart sets the backoff of a child that has terminated. An error is fatal to the node.
func (ch *child) scheduleRestart(c *kit.Context) error {
	ch.failing = false
	if ch.restart == never {
		return fmt.Errorf("%s stopped", ch.name)
	}
	ch.restarts = cmp.Or(ch.restarts,
		&kit.Restarts{Limit: 10, Within: time.Minute, Min: 10 * time.Millisecond, Max: 5 * time.Second})
	wait, ok := ch.restarts.Failed(c.Now())
	if !ok {
		return fmt.Errorf("%s keeps failing", ch.name)
	}
	ch.backoff.Set(c, wait, rebuild{ch.name})
	return nil
}

// onRebuild spawns a failed child again, if the node is active. The owners of Raft groups wait until the Raft
// host has been restarted: the failed host may take longer to terminate than they did, and would refuse to
// start groups.
func (table children) onRebuild(c *kit.Context, m rebuild, isActive bool) error {
	child := table.named(m.name)
	child.backoff.Stop()
	switch {
	case !isActive:
	case !child.started || isAlive(c, m.name): // The policy has closed or opened this listener meanwhile.
	case child.restart == withRaft && (table.named(nameRaft).failing || !isAlive(c, nameRaft)):
		child.backoff.Set(c, rebuildAgain, m)
	default:
		return children{child}.spawn(c)
	}
	return nil
}

// rebuildAgain is the interval at which onRebuild checks whether the Raft host is back.
const rebuildAgain = 10 * time.Millisecond

// openListeners lets the Kafka listeners that the policy allows accept connections.
func (table children) openListeners(c *kit.Context) {
	for _, child := range table {
		if child.kafka && child.started {
			c.Self().Child(child.name).Tell(listener.Open{})
		}
	}
}

// stopListeners stops all Kafka listeners, which closes their connections.
func (table children) stopListeners(c *kit.Context) {
	for _, child := range table {
		if child.kafka {
			c.Stop(c.Self().Child(child.name))
		}
	}
}

// stopNext stops the live child that is next in the order, and reports whether there was one.
func (table children) stopNext(c *kit.Context) bool {
	for _, child := range table.inStopOrder() {
		switch {
		case !isAlive(c, child.name):
			continue
		case child.poison:
			c.Poison(c.Self().Child(child.name))
		default:
			c.Stop(c.Self().Child(child.name))
		}
		return true
	}
	return false
}

// isAlive reports whether the actor has a child of this name that has not terminated.
func isAlive(c *kit.Context, name string) bool {
	child := c.Self().Child(name)
	return slices.ContainsFunc(c.Children(), func(other kit.Address) bool { return other.Equal(child) })
}
