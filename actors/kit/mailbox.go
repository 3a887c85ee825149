package kit

import (
	"iter"
	"runtime"
	"runtime/pprof"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/internal/liveness"
)

// Mailbox selects how messages are delivered to an actor. The zero value is OneByOne.
type Mailbox struct{ limit int }

// OneByOne delivers one message per call of Receive.
var OneByOne = Mailbox{}

// Batched returns a Mailbox that delivers the queued messages, up to limit, as one Batch per call of Receive.
// Lifecycle messages are delivered singly.
func Batched(limit int) Mailbox { return Mailbox{limit: max(limit, 1)} }

// poison stops an actor when it reaches the head of its queue.
type poison struct{}

// The largest buffers, in messages, that an idle and a busy mailbox keep for reuse. A buffer that has grown
// beyond that in a burst is released.
const (
	maxIdleBuffer = 32
	maxBusyBuffer = 4096
)

// mailbox implements protoactor's Mailbox: first in first out, system messages first.
//
// Producers append to a slice under a lock; the consumer takes the slice whole and works it off without the
// lock. That is one short lock per message and no memory per message, against one allocation in the
// lock-free list that protoactor uses for system messages, and it makes the end of the mailbox simple:
//
// Every user message ends in exactly one of three ways. It is delivered; or close removes it from the queue
// and it is refused; or post finds the mailbox closed and its sender refuses it. The lock decides.
//
// Only the consumer changes suspended and closed, so it may read them without the lock.
type mailbox struct {
	cell    *cell
	invoker actor.MessageInvoker
	turn    func() // run, bound once

	mu        sync.Mutex
	incoming  []any
	system    []any
	first     int // of system
	scheduled bool
	suspended bool
	closed    bool
	taken     uint64     // messages that turns have taken out of incoming
	calls     *openCalls // nil before the first Call; it does not change once the mailbox is closed

	urgent atomic.Bool // system is not empty; lets the consumer look without the lock

	// Owned by the consumer.
	current []any // the messages of this turn
	next    int   // of current
	batch   *batch
}

func (m *mailbox) init(c *cell, limit int) {
	m.cell = c
	m.turn = m.run
	m.scheduled = true // until begin
	if limit > 0 {
		m.batch = &batch{limit: limit}
	}
}

// RegisterHandlers implements protoactor's Mailbox. The library's dispatcher is not used; ours also needs to
// know whose turn it is.
func (m *mailbox) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	m.invoker = invoker
}

// Start implements protoactor's Mailbox. The first turn waits for begin.
func (m *mailbox) Start() {}

// begin allows the first turn, which handles Started. It comes after the actor has been entered in its
// parent's table, because a dispatcher may run the turn at once.
func (m *mailbox) begin() { m.schedule() }

func (m *mailbox) schedule() { m.cell.system.dispatcher.Schedule(Address{m.cell}, m.turn) }

// UserMessageCount implements protoactor's Mailbox: how many messages wait, not counting those that the turn
// under way has taken.
func (m *mailbox) UserMessageCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.incoming)
}

// PostUserMessage implements protoactor's Mailbox for a host application that sends by PID.
func (m *mailbox) PostUserMessage(message any) {
	_, message, _ = actor.UnwrapEnvelope(message)
	if _, ok := message.(*actor.PoisonPill); ok {
		message = poison{}
	}
	m.cell.deliver(message)
}

// post queues a message, or returns false if the mailbox is closed: the caller refuses it then.
func (m *mailbox) post(message any) bool {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return false
	}
	if callerIsFenced() { // Under the lock, so that no message of a fenced turn follows one of its successor.
		m.mu.Unlock()
		return true
	}
	m.queueAndUnlock(message)
	return true
}

func (m *mailbox) queueAndUnlock(message any) {
	m.incoming = append(m.incoming, message)
	wake := !m.scheduled && !m.suspended
	m.scheduled = m.scheduled || wake
	m.mu.Unlock()
	if wake {
		m.schedule()
	}
}

// PostSystemMessage implements protoactor's Mailbox. It works after close too: an actor that is stopping
// waits for its children that way.
func (m *mailbox) PostSystemMessage(message any) {
	m.mu.Lock()
	m.system = append(m.system, message)
	m.urgent.Store(true)
	wake := !m.scheduled
	m.scheduled = true
	m.mu.Unlock()
	if wake {
		m.schedule()
	}
}

// run is one turn. At most one is scheduled or running. Before a batch is taken, actors that are ready to run
// go first: their messages join the batch, so a batch that is worth an fsync or a write to a socket grows
// with the load. While CPUs are free, none is ready, and yielding would only wake a thread.
func (m *mailbox) run() {
	pprof.SetGoroutineLabels(m.cell.kind.labels)
	w := m.cell.system.handoffs.current()
	if m.batch != nil && (w == nil || !w.skipsYield) {
		runtime.Gosched()
	}
	budget := m.cell.system.dispatcher.Throughput()
	for m.work(w, &budget) {
	}
}

// work handles messages until there are none, the budget is used up, or one of them panics. Only after a
// panic it returns true: then the turn has more to do.
func (m *mailbox) work(w *worker, budget *int) (more bool) {
	defer func() {
		switch reason := recover(); {
		case reason == nil:
		case m.cell.leaveFence():
			more = m.cell.hang.Then == Fence // After Replace, the mailbox belongs to other turns.
		default:
			m.fail(reason)
			more = true
		}
	}()
	for {
		urgent := m.urgent.Load()
		if !urgent && (m.suspended || m.next == len(m.current)) {
			if !m.refill() {
				return false
			}
			continue
		}
		if *budget == 0 {
			m.schedule()
			return false
		}
		*budget--
		if urgent {
			m.handleSystem()
		} else {
			w.beginMessage(m.cell.brief)
			m.handleUser()
		}
	}
}

// refill takes the new messages, or ends the turn and returns false. After that the mailbox may already be
// running on another goroutine.
func (m *mailbox) refill() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.system) > m.first {
		return true
	}
	if m.suspended || len(m.incoming) == 0 {
		m.scheduled = false
		if !m.suspended {
			m.current, m.incoming, m.next = kept(m.current, maxIdleBuffer), kept(m.incoming, maxIdleBuffer), 0
		}
		return false
	}
	m.current, m.incoming, m.next = m.incoming, kept(m.current, maxBusyBuffer), 0
	m.taken += uint64(len(m.current))
	return true
}

// kept empties a buffer whose messages have all been taken out, and drops it if it is larger than limit.
func kept(buffer []any, limit int) []any {
	if cap(buffer) > limit {
		return nil
	}
	return buffer[:0]
}

func (m *mailbox) handleSystem() {
	switch message := m.takeSystem(); message.(type) {
	case *actor.SuspendMailbox:
		m.suspend(true)
	case *actor.ResumeMailbox:
		m.suspend(false)
	case *follower:
		message.(*follower).ask()
	case checkWait:
		m.cell.onCheckWait()
	case terminated:
		m.invoker.InvokeUserMessage(message)
	default:
		m.invoker.InvokeSystemMessage(message)
	}
}

func (m *mailbox) takeSystem() any {
	m.mu.Lock()
	defer m.mu.Unlock()
	message := m.system[m.first]
	m.system[m.first] = nil
	m.first++
	if m.first == len(m.system) {
		m.system, m.first = kept(m.system, maxIdleBuffer), 0
		m.urgent.Store(false)
	}
	return message
}

func (m *mailbox) suspend(yes bool) {
	m.mu.Lock()
	m.suspended = yes
	m.mu.Unlock()
}

func (m *mailbox) handleUser() {
	if m.batch != nil {
		m.handleBatch()
		return
	}
	message := m.current[m.next]
	m.current[m.next] = nil
	m.next++
	if message = m.open(message); message != nil {
		m.invoker.InvokeUserMessage(message)
	}
}

// open returns the message that the actor gets for a queued one, nil for none.
func (m *mailbox) open(message any) any {
	switch message := message.(type) {
	case *timer:
		return message.unwrap()
	case *Call:
		return message.open()
	case poison:
		m.PostSystemMessage(stopMessage)
		return nil
	}
	return message
}

// fail ends a turn whose message made the actor panic. The failed actor handles nothing more: the supervisor
// is told, and the actor stops, which closes the mailbox. It does not wait for the supervisor, whose turn may
// be long, since its callers would wait as well. The outcome of the message itself is unknown.
func (m *mailbox) fail(reason any) {
	c := m.cell
	message := c.context.message
	c.context.message = nil
	if b, ok := message.(Batch); ok {
		message = b.unhandled()
		m.endBatch()
	}
	c.phase, c.failedMessage = max(c.phase, failed), message
	c.reportPanic(reason, message)
	c.recordFailure(reason)
	c.refuseFailed(message)
	m.suspend(true)
	m.invoker.EscalateFailure(reason, message)
	m.PostSystemMessage(stopMessage)
}

// close fails the open calls, and refuses the queued messages and everything that arrives later.
func (m *mailbox) close() {
	m.mu.Lock()
	m.closed = true
	late := m.incoming
	m.incoming = nil
	m.mu.Unlock()
	early := m.current[m.next:]
	m.current, m.next = nil, 0
	m.failDelivered()
	for _, message := range early {
		m.cell.undelivered(message)
	}
	for _, message := range late {
		m.cell.undelivered(message)
	}
}

// Batch is the message that an actor with a Batched mailbox receives. Its field Messages []any holds the
// queued messages, oldest first. A Batch is valid only until Receive returns.
//
// If the actor panics while it ranges over All, kit refuses the current message and all later ones. If the
// actor ranges over Messages instead, a panic refuses the whole batch. That suits actors that respond only at
// the end of the turn, or whose requests are Calls.
type Batch struct {
	*batch // one pointer, so that putting a Batch into an interface costs no memory
}

type batch struct {
	Messages      []any
	limit         int
	handled       atomic.Int32 // messages that All has passed
	deferredFault *deferredFault
	faultAt       int // index of the message at which the deferred fault fires
}

// BatchOf returns a Batch of the messages, for tests of code that takes one.
func BatchOf(messages ...any) Batch { return Batch{&batch{Messages: messages}} }

// All iterates over the messages in order. A message counts as handled once the loop has advanced past it.
func (b Batch) All() iter.Seq[any] {
	return func(yield func(any) bool) {
		for at := int(b.handled.Load()); at < len(b.Messages); at = int(b.handled.Add(1)) {
			if b.deferredFault != nil && at == b.faultAt && at > 0 {
				b.deferredFault.fire()
			}
			if callerIsFenced() {
				panic(fencedTurn{})
			}
			if liveness.Advance(); !yield(b.Messages[at]) {
				return
			}
		}
	}
}

// unhandled returns a copy of what All has not passed.
func (b Batch) unhandled() Batch {
	return BatchOf(append([]any(nil), b.Messages[b.handled.Load():]...)...)
}

// handleBatch delivers queued messages as one Batch, up to the batch limit or to a poison message. It unwraps
// timers and leaves out messages that are not for the actor.
func (m *mailbox) handleBatch() {
	b := m.batch
	start, end := m.next, m.next
	for m.next < len(m.current) && end-start < b.limit {
		message := m.current[m.next]
		if _, ok := message.(poison); ok && end > start {
			break // the poison gets a turn of its own
		}
		m.next++
		if message = m.open(message); message != nil {
			m.current[end] = message
			end++
		} else if m.urgent.Load() {
			break
		}
	}
	clear(m.current[end:m.next])
	if end == start {
		return
	}
	b.Messages = m.current[start:end:end]
	b.handled.Store(0)
	m.invoker.InvokeUserMessage(Batch{b})
	m.endBatch()
}

// endBatch drops the references to the batch's messages, so that they can be garbage collected.
func (m *mailbox) endBatch() {
	clear(m.batch.Messages)
	m.batch.Messages, m.batch.deferredFault = nil, nil
}
