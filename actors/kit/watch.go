package kit

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"
)

// kit implements death watch itself. Protoactor answers a Watch of an actor that is still stopping at once,
// although its files may still be open. It also addresses both Watch and Terminated by name, so either may
// reach a later incarnation.

// terminated is sent by an actor that is gone to a watcher, as an urgent message. For a name that no actor
// had, a placeholder sends it.
type terminated struct{ who recipient }

// watch registers the actor with the target. Steps of the race with the target's end: either the target's
// announce sees the watcher in the list, or watch sees that it has ended; the lock allows no third order.
func (c *cell) watch(target *cell) {
	if target == c || target.parent == c || c.isWatching(target) {
		return
	}
	c.watches(target, nil)
	target.mu.Lock()
	ended := target.ended
	if !ended {
		waiting := target.waiting()
		waiting.watchers = append(waiting.watchers, c)
	}
	target.mu.Unlock()
	if ended {
		c.mailbox.PostSystemMessage(terminated{who: target})
	}
}

func (c *cell) watches(target recipient, by *hostWatch) {
	if c.watching == nil {
		c.watching = make(map[recipient]*hostWatch)
	}
	c.watching[target] = by
}

func (c *cell) isWatching(target recipient) bool {
	_, yes := c.watching[target]
	return yes
}

func (c *cell) unwatch(target recipient) {
	by, watched := c.watching[target]
	if !watched {
		return
	}
	delete(c.watching, target)
	if by != nil {
		by.end()
		return
	}
	target.(*cell).forget(c)
}

// forget removes a watcher.
func (c *cell) forget(watcher *cell) {
	c.mu.Lock()
	defer c.mu.Unlock()
	waiting := c.waiting()
	if i := slices.Index(waiting.watchers, watcher); i >= 0 {
		waiting.watchers = slices.Delete(waiting.watchers, i, i+1)
	}
}

// waiting returns the watchers of the actor. The lock is held.
func (c *cell) waiting() *watcherList {
	if c.watcherList == nil {
		c.watcherList = new(watcherList)
	}
	return c.watcherList
}

func (c *cell) unwatchAll() {
	for target := range c.watching {
		c.unwatch(target)
	}
	c.watching = nil
}

// announce tells all watchers that the actor has ended.
func (c *cell) announce() {
	c.mu.Lock()
	c.ended = true
	waiting := c.watcherList
	c.watcherList = nil
	c.mu.Unlock()
	if waiting == nil {
		return
	}
	for _, watcher := range waiting.watchers {
		watcher.mailbox.PostSystemMessage(terminated{who: c})
	}
	if waiting.end != nil {
		close(waiting.end)
	}
}

// done returns the channel that announce closes.
func (c *cell) done() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	waiting := c.waiting()
	if waiting.end == nil {
		waiting.end = make(chan struct{})
		if c.ended {
			close(waiting.end)
		}
	}
	return waiting.end
}

func (c *cell) onWatchedTerminated(m terminated) {
	if _, missing := m.who.(namedActor); !missing && !c.isWatching(m.who) {
		return // it was taken back while this was under way
	}
	c.unwatch(m.who)
	if !c.followSuccessor(m.who) {
		c.handle(Terminated{Who: Address{m.who}})
	}
}

// hostWatch lets an actor of kit watch an actor of the host. It is a process in the host's registry that
// protoactor notifies in place of the watcher, which may be in another system. Any message to it means that
// the watched actor has ended.
type hostWatch struct {
	watcher *cell
	target  hosted
	pid     *actor.PID    // its own
	process actor.Process // of the target, nil if that cannot be told to forget the watcher
}

// watchHosted registers the watcher with an actor of the host. A Future ends with its first message, and
// Watch would count as one; but a Future can pass on what it gets.
func (c *cell) watchHosted(target hosted) {
	if c.isWatching(target) {
		return
	}
	registry := target.host.ProcessRegistry
	v := &hostWatch{watcher: c, target: target}
	v.pid, _ = registry.Add(v, "watch"+registry.NextId()) // ids are never used twice
	c.watches(target, v)
	who := actor.NewPID(target.address, target.id)
	process, found := registry.Get(who)
	future, passes := process.(interface{ PipeTo(...*actor.PID) })
	switch {
	case !found:
		v.over()
	case passes:
		future.PipeTo(v.pid)
	default:
		v.process = process
		process.SendSystemMessage(who, &actor.Watch{Watcher: v.pid})
	}
}

func (v *hostWatch) over() { v.watcher.mailbox.PostSystemMessage(terminated{who: v.target}) }

// end takes the process out of the registry, and has the target forget it.
func (v *hostWatch) end() {
	v.target.host.ProcessRegistry.Remove(v.pid)
	if v.process != nil {
		v.process.SendSystemMessage(actor.NewPID(v.target.address, v.target.id), &actor.Unwatch{Watcher: v.pid})
	}
}

// SendUserMessage implements protoactor's Process.
func (v *hostWatch) SendUserMessage(*actor.PID, any) { v.over() }

// SendSystemMessage implements protoactor's Process.
func (v *hostWatch) SendSystemMessage(*actor.PID, any) { v.over() }

// Stop implements protoactor's Process.
func (v *hostWatch) Stop(*actor.PID) { v.over() }
