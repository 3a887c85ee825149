package kit

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/petermattis/goid"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/liveness"
)

// phase is the lifecycle stage of a cell. It never goes back.
//
//	phase     user messages  lifecycle messages           left by
//	alive     handed over    all                          a panic; Stop
//	failed    wait           none                         Stop, which follows at once
//	stopping  refused        Stopped                      the end of the last child
//	gone      refused        none
type phase uint8

const (
	alive phase = iota
	failed
	stopping
	gone
)

// cell is the state of one incarnation of an actor. To protoactor it is the Actor and its SupervisorStrategy;
// to all others it is the target of an Address.
//
// Fields without a comment are set before the first turn and never change.
type cell struct {
	context Context
	system  *System
	parent  *cell // nil at the top
	pid     *actor.PID
	log     *zerolog.Logger
	kind    *kind
	number  uint64       // order of spawning within the system
	create  func() Actor // dropped at the start
	mailbox mailbox
	hang    HangPolicy
	owner   atomic.Int64 // see fence.go

	// Owned by the actor's turns.
	user     Actor
	inner    actor.Context
	phase    phase
	escalate bool
	brief    bool                     // never changes
	queued   bool                     // never changes
	replaced bool                     // A hung turn may still use user, context and failure.
	wait     *wait                    // nil unless the actor is a Waiter
	timers   *timer                   // those that are running, a doubly linked list
	watching map[recipient]*hostWatch // nil for actors of kit

	// mu guards the fields that others read: the table of children (written only in the actor's turns, which
	// therefore read without the lock), the watchers and the end.
	mu          sync.Mutex
	children    *childTable // nil for leaves
	watcherList *watcherList
	ended       bool

	// Rarely used fields come last, so that sender and receiver touch few cache lines.
	failure        *failureState // owned by the turns
	failedMessage  any           // the message at which the actor failed; owned by the turns
	onReplace      []func()      // owned by the turns
	followers      []*follower   // owned by the turns
	onPublished    atomic.Pointer[func(any)]
	spawnedAt      int64          // nanoseconds since the epoch
	currentMessage currentMessage // written by the turns, read by all
}

// watcherList holds those that wait for an actor to terminate. Most actors have none, because a parent is
// notified without watching.
type watcherList struct {
	watchers []*cell
	end      chan struct{} // made on demand
}

// failureState holds what is needed only when faults are injected.
type failureState struct {
	deferredFault       *deferredFault // nil unless a fault is due within this turn
	unmatchedGeneration uint64         // Faults.generation at which no rule matched this actor's path
}

// ensureFailure returns c.failure, allocating it on first use.
func (c *cell) ensureFailure() *failureState {
	if c.failure == nil {
		c.failure = new(failureState)
	}
	return c.failure
}

// spawner hands a new child's cell to protoactor, whose Props are built for kinds of actors and not for
// single ones. It is needed only while the child is being spawned, so a few serve all parents: one for each
// child would cost 300 bytes apiece.
type spawner struct {
	props *actor.Props
	child *cell
}

func newSpawner(options ...actor.PropsOption) *spawner {
	n := &spawner{}
	n.props = actor.PropsFromProducerWithActorSystem(
		func(*actor.ActorSystem) actor.Actor { return n.child },
		append(options,
			actor.WithMailbox(func() actor.Mailbox { return &n.child.mailbox }),
			actor.WithOnInit(func(inner actor.Context) {
				n.child.inner, n.child.pid = inner, inner.Self()
			}))...)
	return n
}

// spawn has protoactor start the child that newCell made.
func (n *spawner) spawn(child *cell, spawn func(*actor.Props) (*actor.PID, error)) {
	n.child = child
	defer func() { n.child = nil }()
	if _, err := spawn(n.props); err != nil {
		panic(fmt.Sprintf("BUG: got %v, want a name that is free", err))
	}
	child.kind.live.Inc()
}

func newCell(s *System, parent *cell, name string, spec Spec) *cell {
	if name == "" || strings.ContainsRune(name, '/') {
		panic(fmt.Sprintf("BUG: got the name %q, want one part of a path", name))
	}
	c := &cell{
		system: s, parent: parent, kind: s.metrics.kind(name), number: s.spawned.Add(1),
		spawnedAt: s.clock.Now().UnixNano(), create: spec.New, escalate: spec.Children == Escalate, log: &s.log,
	}
	c.context.cell, c.brief, c.queued = c, spec.Brief, spec.Brief && spec.Queued
	if s.hangAfter > 0 {
		c.hang = spec.Hang
	}
	if spec.Log != nil {
		c.log = spec.Log
	}
	c.mailbox.init(c, spec.Mailbox.limit)
	return c
}

// spawn makes a child in the actor's turn.
func (c *cell) spawn(name string, spec Spec) *cell {
	liveness.Advance()
	switch {
	case c.phase != alive:
		panic(fmt.Sprintf("BUG: got a spawn of %s in %s, which is stopping", name, c.path()))
	case c.children.find(name) != nil:
		panic(fmt.Sprintf("BUG: got a spawn of %s in %s, want a name that is free", name, c.path()))
	}
	child := newCell(c.system, c, name, spec)
	spawner := c.system.spawners.Get().(*spawner)
	spawner.spawn(child, func(props *actor.Props) (*actor.PID, error) {
		return c.inner.SpawnNamed(props, name)
	})
	c.system.spawners.Put(spawner)
	c.adopt(child)
	child.mailbox.begin()
	return child
}

// path returns the identity of the actor in logs; the last part of it is its name.
func (c *cell) path() string { return c.pid.Id }

func (c *cell) name() string {
	id := c.pid.Id
	return id[strings.LastIndexByte(id, '/')+1:]
}

// deliver implements recipient.
func (c *cell) deliver(message any) bool {
	if c.mailbox.post(message) {
		return true
	}
	c.undelivered(message)
	return false
}

// stopMessage tells protoactor to stop an actor. It is never changed.
var stopMessage = &actor.Stop{}

// Receive implements protoactor's Actor. It turns the library's lifecycle messages into ours and keeps the
// promises of the table at phase.
func (c *cell) Receive(inner actor.Context) {
	switch m := inner.Message().(type) {
	case *actor.Started:
		c.onStarted()
	case *actor.Stopping:
		c.onStopping()
	case *actor.Stopped:
		c.onStopped()
	case *actor.Terminated:
		c.onChildTerminated(m.Who)
	case terminated:
		c.onWatchedTerminated(m)
	default:
		c.handle(m)
	}
}

// handle hands one message to the actor. A panic passes through to the mailbox, which finds the message in
// the context.
func (c *cell) handle(message any) {
	if c.phase != alive {
		return
	}
	c.begin(message)
	if c.hang.Then >= Fence {
		c.release(goid.Get())
	}
	c.receive(message)
	c.hold()
	c.context.message = nil
	if c.wait != nil && c.wait.timer == nil {
		c.watchWait()
	}
}

// begin makes a message the current one.
func (c *cell) begin(message any) {
	c.context.message = message
	if c.system.watchdog != nil {
		c.currentMessage.note(c.system.watchdog.tick.Load(), message, &c.mailbox)
	}
}

func (c *cell) receive(message any) {
	if c.system.hooks != nil {
		c.system.hooks.handle(c, message)
	} else {
		c.user.Receive(&c.context)
	}
}

func (c *cell) onStarted() {
	c.begin(Started{})
	c.user = c.create()
	c.create = nil
	if waiter, is := c.user.(Waiter); is && c.hang.Then != 0 {
		c.wait = &wait{waiter: waiter}
	}
	c.handle(Started{})
}

// onStopping lets the actor handle Stopping and closes the mailbox. The answers that the actor itself sends
// in Stopping come before the refusals of queued messages, which keeps the order of the answers.
func (c *cell) onStopping() {
	c.phase = stopping
	if c.replaced {
		for _, free := range c.onReplace {
			c.freeReplaced(free)
		}
	} else {
		c.handleFinal(Stopping{})
	}
	c.stopTimers()
	c.mailbox.close()
}

func (c *cell) onStopped() {
	if !c.replaced {
		c.handleFinal(Stopped{})
		c.user = nil
	}
	c.phase = gone
	c.unwatchAll()
	c.inner, c.onReplace, c.wait = nil, nil, nil
	c.kind.live.Dec()
	if c.parent == nil {
		c.system.topLevel.remove(c)
	}
	c.announce()
}

// handleFinal delivers Stopping or Stopped and recovers from a panic in it. Protoactor ignores the Stop of an
// actor that is already stopping, so an actor that failed here would never terminate.
func (c *cell) handleFinal(message any) {
	defer func() {
		if reason := recover(); reason != nil {
			c.reportPanic(reason, message)
		}
		c.context.message = nil
	}()
	if c.user == nil {
		return // New failed
	}
	c.begin(message)
	c.receive(message)
}

// adopt enters a child in the table that Tree reads.
func (c *cell) adopt(child *cell) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.children == nil {
		c.children = new(childTable)
	}
	c.children.add(child)
}

// onChildTerminated frees the name and tells the actor. The name is compared with the incarnation because
// protoactor identifies actors by name alone.
func (c *cell) onChildTerminated(who *actor.PID) {
	if _, is := c.user.(*hostAdapter); is {
		c.mailbox.post(hostedEnded{})
		return
	}
	name := who.Id[len(c.pid.Id)+1:]
	child := c.children.find(name)
	if child == nil || child.pid != who {
		return
	}
	c.mu.Lock()
	c.children.remove(child)
	c.mu.Unlock()
	c.handle(Terminated{Who: Address{child}})
}
