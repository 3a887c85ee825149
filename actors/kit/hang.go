package kit

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
)

// HangPolicy says how long an actor may take for one message, and what follows if it takes longer. It has an
// effect only with SystemConfig.HangAfter. The zero value sets no limit.
//
// Time in which the process did not run does not count, and time in which all CPUs are taken counts less,
// down to a quarter. The limit starts anew whenever the turn advances: at Context.Advance, Context.Spawn,
// each message of Batch.All, and each call to a file system of package vfs.
type HangPolicy struct {
	// After is the limit, if it is longer than SystemConfig.HangAfter.
	After time.Duration
	Then  Remedy
	// Affects tells the owner of the System how much depends on the actor.
	Affects Impact
	// Disk says that the actor's turns may wait for a disk. It is not fenced while System.SetDiskSlow is in
	// force.
	Disk bool
}

// Advance notes that a long turn has completed a step; see HangPolicy. A loop that may never end must not
// call it.
func (c *Context) Advance() {
	c.cell.endIfFenced()
	liveness.Advance()
}

// Remedy is what kit does about an actor that hangs. A goroutine cannot be stopped, so the remedies differ in
// what the turn could still do if it woke up.
type Remedy int8

const (
	// Report only lists the actor in System.LongTurns, and the actor continues if its turn ends. It is for
	// actors that cannot be restarted by themselves. The other remedies fall back to it for a turn that hangs
	// in Spec.New, Stopping, Stopped or Context.Guard.
	Report Remedy = iota + 1
	// Fence fails the actor with a *HangError: its messages are refused, and its parent receives ChildFailed.
	// If the turn wakes up, its messages are dropped, and its next use of the Context ends it. Only then does
	// the actor receive Stopping and terminate. So it never runs beside a successor, and may own files.
	Fence
	// Replace is like Fence, but the actor terminates at once, so that its parent can spawn a successor. The
	// functions of Context.OnReplace run in the place of Stopping and Stopped. The actor must have no effects
	// other than messages, except inside Context.Guard.
	Replace
)

// Impact says who waits while an actor hangs.
type Impact int8

const (
	// NoCaller is the impact of background work.
	NoCaller Impact = iota
	// OneCaller is the impact of an actor for one connection or request.
	OneCaller
	// SomeCallers is the impact of an actor for one of many entities, such as a partition or a group.
	SomeCallers
	// AllCallers is the impact of an actor without which the system cannot serve.
	AllCallers
)

// HangError is the ChildFailed.Reason of an actor that made no progress.
type HangError struct {
	Actor string        // its path
	Doing string        // "handling group.Propose" or "waiting for the applier"
	For   time.Duration // how long that has lasted
}

func (e *HangError) Error() string {
	return fmt.Sprintf("actor %s hangs: it has been %s for %v", e.Actor, e.Doing, e.For)
}

// LongTurn is an actor that has been handling one message for a quarter of a second or more.
type LongTurn struct {
	Path, Kind string
	Policy     HangPolicy
	Message    string // the Go type of the message
	For        time.Duration
	Hung       bool // The turn is past its limit.
}

// LongTurns returns the long turns of the actors with a HangPolicy, in the order of spawning. Replaced actors
// are left out. The result must not be changed.
func (s *System) LongTurns() []LongTurn {
	if s.watchdog == nil {
		return nil
	}
	return *s.watchdog.long.Load()
}

// FencedTurns returns the number of goroutines that are still in the turn of a fenced or replaced actor.
func (s *System) FencedTurns() int { return int(s.fencedTurns.Load()) }

// SetDiskSlow says whether the disk is known to be slow. A successor would wait for it just the same, so
// meanwhile no actor with HangPolicy.Disk is fenced, and no Waiter fails.
func (s *System) SetDiskSlow(slow bool) { s.diskSlow.Store(slow) }

// ProgressClock returns the clock by which to measure progress. That is the real one, because a test may
// advance SystemConfig.Clock by hours within one turn. With SystemConfig.Dispatcher it is the system's clock.
func (s *System) ProgressClock() Clock { return s.progressClock }

// Failure is a panic or a hang that has ended an actor.
type Failure struct {
	Path, Kind string
	Policy     HangPolicy
	Reason     string
	Hung       bool
}

// TakeFailures returns the failures of actors with a HangPolicy since its last call, oldest first and 256 at
// most.
func (s *System) TakeFailures() []Failure {
	s.failures.mu.Lock()
	defer s.failures.mu.Unlock()
	taken := s.failures.list
	s.failures.list = nil
	return taken
}

const maxKeptFailures = 256

type failureList struct {
	mu   sync.Mutex
	list []Failure
}

func (c *cell) recordFailure(reason any) {
	_, hung := reason.(*HangError)
	text, failures := fmt.Sprint(reason), &c.system.failures
	failure := Failure{
		Path: c.path(), Kind: kindOf(c.name()), Policy: c.hang, Hung: hung,
		Reason: text[:min(len(text), longestReason)],
	}
	if !isExplained(reason) {
		c.publish(failure)
	}
	if c.hang.Then == 0 {
		return
	}
	failures.mu.Lock()
	defer failures.mu.Unlock()
	if len(failures.list) == maxKeptFailures {
		failures.list = slices.Delete(failures.list, 0, 1)
	}
	failures.list = append(failures.list, failure)
}
