package kit

import (
	"bytes"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/petermattis/goid"
)

// Fencing takes a cell away from a turn that hangs. The atomic cell.owner says who may use the cell:
//
//	value   meaning
//	0       The turn runs code of kit or a guarded function, or there is no turn. It cannot be fenced.
//	id      The goroutine id runs the actor's own code, and touches the cell only after it has called hold.
//	-id     The watchdog has taken the cell from that goroutine.
//
// Address.Tell does not know its sender, so it looks the calling goroutine up in fencedGoroutines. The
// standard library reveals a goroutine's id only in a stack trace, which costs a hundred times a message.

// fencedGoroutines has the goroutines, of all systems, that are in a fenced turn.
var fencedGoroutines struct {
	count atomic.Int32
	ids   sync.Map // int64 → struct{}
}

// callerIsFenced costs one load unless a turn of the process is fenced.
func callerIsFenced() bool { return fencedGoroutines.count.Load() > 0 && isFenced(goid.Get()) }

func isFenced(goroutine int64) bool {
	_, fenced := fencedGoroutines.ids.Load(goroutine)
	return fenced
}

// knowsGoroutines reports whether package goid understands this Go runtime. If not, nothing is fenced.
func knowsGoroutines() bool {
	return bytes.HasPrefix(debug.Stack(), fmt.Appendf(nil, "goroutine %d ", goid.Get()))
}

// fencedTurn is the value of the panic that unwinds a fenced turn.
type fencedTurn struct{}

// Guard calls effect, unless the actor has been fenced, which ends the turn. The actor cannot be fenced
// during the call. An actor with the remedy Replace guards its writes to files and to shared memory, so that
// none can follow a write of its successor.
func (c *Context) Guard(effect func()) {
	held := c.cell.hold()
	effect()
	c.cell.release(held)
}

// OnReplace registers a function that frees what the actor holds, such as a socket, if the remedy Replace
// ends the actor. The hung turn may wake up meanwhile, so the function must not use the actor's fields or
// its Context.
func (c *Context) OnReplace(free func()) {
	held := c.cell.hold()
	c.cell.onReplace = append(c.cell.onReplace, free)
	c.cell.release(held)
}

// hold keeps the watchdog from taking the cell until release is called with the result. It ends a turn that
// has been fenced.
func (c *cell) hold() (goroutine int64) {
	if owner := c.owner.Load(); owner > 0 && c.owner.CompareAndSwap(owner, 0) {
		return owner
	}
	c.endIfFenced()
	return 0
}

func (c *cell) release(goroutine int64) {
	if goroutine != 0 {
		c.owner.Store(goroutine)
	}
}

func (c *cell) endIfFenced() {
	if owner := c.owner.Load(); owner < 0 && -owner == goid.Get() {
		panic(fencedTurn{})
	}
}

// fence fails an actor whose turn hangs on a goroutine, and reports whether that was possible. It runs on the
// watchdog's goroutine, which acts as the consumer of the mailbox until it returns.
func (c *cell) fence(goroutine int64, reason *HangError) bool {
	c.system.fencing.Lock()
	defer c.system.fencing.Unlock()
	if !c.owner.CompareAndSwap(goroutine, -goroutine) {
		return false
	}
	fencedGoroutines.ids.Store(goroutine, struct{}{})
	fencedGoroutines.count.Add(1)
	c.system.fencedTurns.Add(1)
	message, m := c.context.message, &c.mailbox
	if b, ok := message.(Batch); ok {
		message = b.unhandled()
	}
	c.phase, c.failedMessage = failed, message
	c.kind.failures.Inc()
	c.recordFailure(reason)
	c.refuseFailed(message)
	m.suspend(true)
	m.close()
	m.invoker.EscalateFailure(reason, message)
	m.PostSystemMessage(stopMessage)
	if c.hang.Then == Replace {
		c.replaced = true
		m.schedule()
	}
	return true
}

// leaveFence is called when a turn has been unwound by a panic. It reports whether the turn was fenced, and
// then lets the goroutine send again.
func (c *cell) leaveFence() bool {
	if owner := c.owner.Load(); owner == 0 || owner > 0 && c.owner.CompareAndSwap(owner, 0) {
		return false
	}
	goroutine := goid.Get()
	c.system.fencing.Lock() // The watchdog may not have finished with the cell yet.
	defer c.system.fencing.Unlock()
	if !c.owner.CompareAndSwap(-goroutine, 0) {
		return false
	}
	fencedGoroutines.ids.Delete(goroutine)
	fencedGoroutines.count.Add(-1)
	c.system.fencedTurns.Add(-1)
	return true
}

// freeReplaced calls a function of OnReplace.
func (c *cell) freeReplaced(free func()) {
	defer func() {
		if reason := recover(); reason != nil {
			c.reportPanic(reason, Stopping{})
		}
	}()
	free()
}
