package kit

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Point is the moment in the handling of a message at which a fault fires.
type Point string

// A fault fires before, in the middle of, or after the call of Receive. With a Batched mailbox that is the
// call for the Batch that holds the matching message, and Middle also fires when Batch.All reaches that
// message.
const (
	Before Point = "before"
	Middle Point = "middle" // at the Step-th use of the Context; at the end if there are fewer
	After  Point = "after"
)

// Effect is what a fault does to the actor when it fires.
type Effect string

// The effects of a fault. Panic makes the actor panic with an *Injected.
const (
	Panic Effect = "panic"
	// Stall blocks the actor and its worker goroutine for Fault.For, or until the fault is removed.
	Stall Effect = "stall"
	// Drop keeps the actor from handling the matching message or, with After, the next one. The actor fails
	// like one that panics, since a live actor never loses a message. Lifecycle messages are exempt.
	Drop Effect = "drop"
)

// Fault is a fault injection rule: which actors and messages it matches, when it fires, and what it does. The
// zero values of Nth, Times and Step mean 1.
type Fault struct {
	// Path is a pattern for the actor's path. Each element is matched with path.Match, and ** matches any
	// number of elements: broker/raft/group-*/applier, broker/listener-*/**. In an embedded tree the pattern
	// may begin at the root of that tree, or with the host's actors above it.
	Path string
	// Message is a path.Match pattern for the Go type of the message, such as group.Propose. The empty string
	// matches every message except lifecycle messages such as kit.Started.
	Message string
	// Nth is the first matching message, counted from 1, at which the fault can fire.
	Nth int
	// OneIn makes the fault fire with probability 1/OneIn from the Nth message on. 0 and 1 mean always.
	OneIn int
	// Seed seeds the random choice of OneIn.
	Seed uint64
	// Times is how often the fault fires at most. -1 means no limit.
	Times int
	// Point is when the fault fires. The default is Before.
	Point Point
	// Step is the use of the Context, counted from 1, at which a fault with Point Middle fires.
	Step int
	// Do is the effect. The default is Panic.
	Do Effect
	// For is the duration of a Stall. Zero stalls until the fault is removed.
	For time.Duration
}

// Injected is the value with which an actor panics when a Panic fault fires.
type Injected struct {
	Fault uint64 // the ID that Faults.Add returned
	Point Point
	Where string // type of the message
}

func (e *Injected) Error() string {
	return fmt.Sprintf("injected fault %d: panic %s %s", e.Fault, e.Point, e.Where)
}

// Struck describes a fault that is about to take effect. It is passed to Faults.OnStruck.
type Struck struct {
	Fault   uint64
	Actor   string // path of the actor
	Message string // Go type of the message
	Point   Point
	Do      Effect
}

// Faults is a set of fault injection rules, for tests. A System without SystemConfig.Faults cannot have
// faults injected. The zero value is ready to use, and the methods are safe for concurrent use.
type Faults struct {
	// OnStruck, if not nil, is called in the actor's turn whenever a fault fires. Set it before first use.
	OnStruck func(Struck)

	// generation increases with each change of the rules. An actor whose path matches no rule caches it and
	// takes no lock until the next change, so faults in other actors cost it two loads per message.
	generation atomic.Uint64
	armed      atomic.Bool // there are rules
	mu         sync.Mutex
	last       uint64
	rules      []*rule
}

// rule is a fault that is armed.
type rule struct {
	Fault
	id       uint64
	random   *rand.Rand
	known    map[comparedPath]bool // at most knownPaths
	seen     int
	strikes  int
	dropNext *cell         // the actor whose next non-lifecycle message is dropped
	over     chan struct{} // closed when the rule is removed
}

// comparedPath is the path of an actor, with the SystemConfig.FaultRoot of its system.
type comparedPath struct{ path, root string }

// knownPaths limits how many paths a rule remembers.
const knownPaths = 10_000

// FaultStatus describes a fault that was added, and how often it has matched (Seen) and fired (Strikes).
type FaultStatus struct {
	ID      uint64
	Fault   Fault
	Seen    int // messages that matched
	Strikes int
}

// Add activates a fault and returns its ID. It returns an error if a pattern, the Point or the Effect is
// invalid.
func (f *Faults) Add(fault Fault) (uint64, error) {
	fault.complete()
	if err := fault.check(); err != nil {
		return 0, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last++
	f.rules = append(f.rules, &rule{
		Fault: fault, id: f.last, random: rand.New(rand.NewPCG(fault.Seed, f.last)),
		known: make(map[comparedPath]bool), over: make(chan struct{}),
	})
	f.generation.Add(1)
	f.armed.Store(true)
	return f.last, nil
}

func (f *Fault) complete() {
	f.Nth, f.OneIn, f.Step = max(f.Nth, 1), max(f.OneIn, 1), max(f.Step, 1)
	if f.Times == 0 {
		f.Times = 1
	}
	if f.Point == "" {
		f.Point = Before
	}
	if f.Do == "" {
		f.Do = Panic
	}
}

func (f *Fault) check() error {
	for _, part := range append(strings.Split(f.Path, "/"), f.Message) {
		if _, err := path.Match(part, ""); err != nil {
			return fmt.Errorf("pattern %q: %w", part, err)
		}
	}
	switch {
	case f.Path == "":
		return errors.New("a fault needs a path")
	case f.Point != Before && f.Point != Middle && f.Point != After:
		return fmt.Errorf("point %q is not before, middle or after", f.Point)
	case f.Do != Panic && f.Do != Stall && f.Do != Drop:
		return fmt.Errorf("effect %q is not panic, stall or drop", f.Do)
	case f.Do == Drop && f.Point == Middle:
		return errors.New("a message cannot be dropped in the middle")
	}
	return nil
}

// Remove deletes the fault with the given ID and releases the actors that it stalls. It reports whether the
// fault existed.
func (f *Faults) Remove(id uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	at := slices.IndexFunc(f.rules, func(r *rule) bool { return r.id == id })
	if at < 0 {
		return false
	}
	close(f.rules[at].over)
	f.rules = slices.Delete(f.rules, at, at+1)
	f.armed.Store(len(f.rules) > 0)
	f.generation.Add(1)
	return true
}

// Clear removes all faults.
func (f *Faults) Clear() {
	for _, one := range f.List() {
		f.Remove(one.ID)
	}
}

// List describes the faults in the order they were added.
func (f *Faults) List() []FaultStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := make([]FaultStatus, len(f.rules))
	for i, r := range f.rules {
		list[i] = FaultStatus{ID: r.id, Fault: r.Fault, Seen: r.seen, Strikes: r.strikes}
	}
	return list
}

// next returns the fault for a message, nil if there is none.
func (f *Faults) next(c *cell, message any) *injectedFault {
	if !f.armed.Load() || c.ensureFailure().unmatchedGeneration == f.generation.Load() {
		return nil
	}
	messages := []any{message}
	if b, ok := message.(Batch); ok {
		messages = b.Messages
	}
	one := f.find(c, messages)
	if one != nil && f.OnStruck != nil {
		f.OnStruck(Struck{one.rule.id, c.path(), typeOf(messages[one.at]), one.rule.Point, one.rule.Do})
	}
	return one
}

// find matches the messages against the rules and returns the first fault that fires. Later messages are not
// counted, since a panic keeps them from being handled.
func (f *Faults) find(c *cell, messages []any) *injectedFault {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.anyRuleMatches(c) {
		c.ensureFailure().unmatchedGeneration = f.generation.Load() // it changes under the lock only
		return nil
	}
	for at, message := range messages {
		for _, r := range f.rules {
			if r.dropNext == c && !isLifecycle(message) {
				r.dropNext = nil
				return &injectedFault{faults: f, rule: r, at: at, drop: true}
			}
			if r.matches(c, message) && r.due() {
				return &injectedFault{faults: f, rule: r, at: at}
			}
		}
	}
	return nil
}

// anyRuleMatches reports whether the path of c matches at least one rule.
func (f *Faults) anyRuleMatches(c *cell) bool {
	return slices.ContainsFunc(f.rules, func(r *rule) bool { return r.matchesActor(c) })
}

// dropNext arranges for the next message of c to be dropped.
func (f *Faults) dropNext(r *rule, c *cell) {
	f.mu.Lock()
	defer f.mu.Unlock()
	r.dropNext = c
}

func (r *rule) matches(c *cell, message any) bool {
	if r.Times >= 0 && r.strikes >= r.Times {
		return false
	}
	if r.Message == "" && isLifecycle(message) {
		return false
	}
	if r.Message != "" && r.Message != "*" {
		if fits, _ := path.Match(r.Message, typeOf(message)); !fits { // Add has checked the pattern.
			return false
		}
	}
	return r.matchesActor(c)
}

// matchesActor reports whether the rule's path pattern matches c.
func (r *rule) matchesActor(c *cell) bool {
	where := comparedPath{c.path(), c.system.hooks.root}
	fits, known := r.known[where]
	if !known {
		pattern := strings.Split(r.Path, "/")
		fits = slices.ContainsFunc(c.faultPaths(), func(parts []string) bool { return fitsPath(pattern, parts) })
		if len(r.known) < knownPaths {
			r.known[where] = fits
		}
	}
	return fits
}

// faultPaths returns the elements of each path under which a fault can name c: its whole path, the path from
// the root of its tree, and that path with SystemConfig.FaultRoot as the name of the root.
func (c *cell) faultPaths() [][]string {
	whole := strings.Split(c.path(), "/")
	root := len(whole) - 1
	for above := c.parent; above != nil; above = above.parent {
		root--
	}
	paths := [][]string{whole, whole[root:]}
	if name := c.system.hooks.root; name != "" {
		paths = append(paths, append([]string{name}, whole[root+1:]...))
	}
	return paths
}

// due counts a matching message and reports whether the fault fires at it.
func (r *rule) due() bool {
	r.seen++
	if r.seen < r.Nth || r.OneIn > 1 && r.random.IntN(r.OneIn) != 0 {
		return false
	}
	r.strikes++
	return true
}

// fitsPath compares a path with a pattern part by part.
func fitsPath(pattern, parts []string) bool {
	switch {
	case len(pattern) == 0:
		return len(parts) == 0
	case pattern[0] == "**":
		return fitsPath(pattern[1:], parts) || len(parts) > 0 && fitsPath(pattern, parts[1:])
	case len(parts) == 0:
		return false
	}
	fits, _ := path.Match(pattern[0], parts[0]) // the pattern was checked
	return fits && fitsPath(pattern[1:], parts[1:])
}

func isLifecycle(message any) bool {
	switch message.(type) {
	case Started, Stopping, Stopped, Terminated, ChildFailed:
		return true
	}
	return false
}

func typeOf(message any) string { return reflect.TypeOf(message).String() }

// hooks run between the arrival of a message and its handling, if there are any.
type hooks struct {
	trace  func(who Address, message any)
	faults *Faults
	root   string // SystemConfig.FaultRoot
}

// newHooks returns nil where there is nothing to call.
func newHooks(config *SystemConfig) *hooks {
	if config.Trace == nil && config.Faults == nil {
		return nil
	}
	return &hooks{trace: config.Trace, faults: config.Faults, root: config.FaultRoot}
}

func (h *hooks) handle(c *cell, message any) {
	if h.trace != nil {
		h.trace(Address{c}, message)
	}
	if h.faults != nil {
		if one := h.faults.next(c, message); one != nil {
			one.handle(c, message)
			return
		}
	}
	c.user.Receive(&c.context)
}

// injectedFault is one fault at one message. It runs in the turn of the actor that it hits.
type injectedFault struct {
	faults *Faults
	rule   *rule
	at     int  // of the message in its Batch
	drop   bool // The message follows one at which a Drop with After has fired.
}

func (s *injectedFault) handle(c *cell, message any) {
	switch {
	case s.drop, s.rule.Point == Before:
		s.hit(typeIn(message, s.at))
		c.user.Receive(&c.context)
	case s.rule.Point == Middle:
		s.within(c, message)
	default:
		what := typeIn(message, s.at)
		c.user.Receive(&c.context)
		if s.rule.Do == Drop {
			s.faults.dropNext(s.rule, c)
		} else {
			s.passed(c, message)
			s.hit(what)
		}
	}
}

// passed keeps a message that has been handled from being refused when the actor fails. A Batch keeps account
// of its messages itself.
func (s *injectedFault) passed(c *cell, message any) {
	if _, batched := message.(Batch); !batched && s.rule.Do == Panic {
		c.context.message = nil
	}
}

// hit panics or stalls.
func (s *injectedFault) hit(what string) {
	if s.rule.Do == Stall {
		s.stall()
		return
	}
	panic(&Injected{Fault: s.rule.id, Point: s.rule.Point, Where: what})
}

// stall blocks the turn. It is the only place where a turn waits for nothing, on purpose.
func (s *injectedFault) stall() {
	var end <-chan time.Time
	if s.rule.For > 0 {
		timer := time.NewTimer(s.rule.For)
		defer timer.Stop()
		end = timer.C
	}
	select {
	case <-end:
	case <-s.rule.over:
	}
}

// within runs Receive with a deferred fault armed, and fires the fault afterwards if Receive did not reach
// it.
func (s *injectedFault) within(c *cell, message any) {
	t := &deferredFault{injectedFault: s, left: s.rule.Step, what: typeIn(message, s.at)}
	c.ensureFailure().deferredFault = t
	defer func() { c.failure.deferredFault = nil }()
	if b, ok := message.(Batch); ok {
		b.deferredFault, b.faultAt = t, s.at
	}
	c.user.Receive(&c.context)
	if !t.fired {
		s.passed(c, message)
		t.fire()
	}
}

// typeIn returns the type of a message, or of the one at a place in a Batch.
func typeIn(message any, at int) string {
	if b, ok := message.(Batch); ok {
		message = b.Messages[at]
	}
	return typeOf(message)
}

// deferredFault is a fault with Point Middle that is armed for the current turn.
type deferredFault struct {
	*injectedFault
	left  int
	what  string
	fired bool
}

// step counts a use of the Context.
func (t *deferredFault) step() {
	if t.left--; t.left <= 0 {
		t.fire()
	}
}

func (t *deferredFault) fire() {
	if !t.fired {
		t.fired = true
		t.hit(t.what)
	}
}
