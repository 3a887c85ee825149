package chroniktest

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

// Fault is a fault that a test has injected. It is armed until it fires, as when a matching request arrives.
// The test fails if the fault never fires. It is safe for concurrent use.
type Fault struct {
	of    *Broker
	name  string
	want  int           // how often it is expected to fire
	delay time.Duration // is that of a delayed request, which ends early with the fault
	link  []*node       // the ends of a link that is cut

	fired     chan struct{} // is closed when it fires for the first time
	ended     chan struct{}
	restarted chan struct{} // is nil unless the fault hits an actor that has a successor

	mu       sync.Mutex
	count    int
	required bool   // The test has asked for it, and not Chaos.
	undo     func() // is nil before it is armed and after its end
}

// patience bounds each wait for something that should happen. It outlasts the minute after which a hung node
// exits, and the session timeouts and backoffs of clients.
const patience = 5 * time.Minute

// newFault returns a fault that is not armed yet.
func (b *Broker) newFault(format string, values ...any) *Fault {
	return &Fault{
		of: b, name: fmt.Sprintf(format, values...), want: 1,
		fired: make(chan struct{}), ended: make(chan struct{}),
	}
}

// require makes the test fail unless the fault fires, or at once if it could not be armed.
func (b *Broker) require(fault *Fault, err error) *Fault {
	b.t.Helper()
	if err != nil {
		b.t.Errorf("chroniktest: cannot %s: %v", fault, err)
		fault.end()
		return fault
	}
	fault.mu.Lock()
	defer fault.mu.Unlock()
	fault.required = true
	return fault
}

// arm registers a fault that undo ends.
func (f *Fault) arm(undo func()) {
	f.undo = undo
	f.of.faults.add(f)
}

// begin is like arm for a fault that has taken effect already.
func (f *Fault) begin(undo func()) *Fault {
	f.arm(undo)
	f.fire("")
	return f
}

// fire counts an effect of the fault. where says what it has hit, unless its name says that.
func (f *Fault) fire(where string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.count++; f.count == 1 {
		if where != "" {
			where = " (" + where + ")"
		}
		f.of.timeline.Add("%s%s", f.name, where)
		close(f.fired)
	}
}

// String describes the fault.
func (f *Fault) String() string { return f.name }

// Fired returns how often the fault has fired.
func (f *Fault) Fired() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.count
}

// AwaitFired returns when the fault has fired for the first time. It fails the test if the fault ends before
// that, or after five minutes.
func (f *Fault) AwaitFired() {
	f.of.t.Helper()
	f.awaitFired()
}

func (f *Fault) awaitFired() bool {
	f.of.t.Helper()
	select {
	case <-f.fired:
	case <-f.ended:
	case <-time.After(patience):
	}
	if f.Fired() == 0 {
		f.of.t.Errorf("chroniktest: the fault has not fired: %s", f)
	}
	return f.Fired() > 0
}

// AwaitRestart returns when a fault of Crash or Hang has fired, and the supervisor has started a successor of
// the actor. It fails the test after five minutes, or at once for an actor that gets no successor, such as a
// connection or a request.
//
// An actor that owns files is replaced only when its hang has ended, so call End first. A hang that ends
// within limits.hang_time, four seconds, causes no restart.
func (f *Fault) AwaitRestart() {
	t := f.of.t
	t.Helper()
	if f.restarted == nil {
		t.Errorf("chroniktest: no restart follows this fault, so use AwaitFired: %s", f)
		return
	}
	if !f.awaitFired() {
		return
	}
	select {
	case <-f.restarted:
	case <-time.After(patience):
		t.Errorf("chroniktest: no restart has followed within %v of the fault: %s", patience, f)
	}
}

// End disarms the fault and undoes what lasts: a hang ends, a link is repaired, a disk is fast again. A fault
// that has not fired by then fails the test. Calling End again has no effect.
func (f *Fault) End() {
	if f.end() && f.Fired() > 0 {
		f.of.timeline.Add("end of: %s", f)
	}
}

// end reports whether the fault was still armed.
func (f *Fault) end() bool {
	f.mu.Lock()
	undo, wasArmed := f.undo, !isClosed(f.ended)
	if f.undo = nil; wasArmed {
		close(f.ended)
	}
	f.mu.Unlock()
	if undo != nil {
		undo()
	}
	return wasArmed
}

func isClosed(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

// lastCall is how long the end of a test waits for a fault that is about to fire.
const lastCall = time.Second

// checkFaultsFired fails the test for each of its faults that has not fired, or less often than it should.
func (b *Broker) checkFaultsFired() {
	deadline := time.Now().Add(lastCall)
	for _, fault := range b.faults.list() {
		fault.mu.Lock()
		required := fault.required
		fault.mu.Unlock()
		if !required {
			continue
		}
		if b.t.Skipped() {
			return
		}
		select {
		case <-fault.fired:
		case <-time.After(time.Until(deadline)):
		}
		switch count := fault.Fired(); {
		case count == 0:
			b.t.Errorf("chroniktest: the fault has never fired: %s", fault)
		case count < fault.want && !isClosed(fault.ended):
			b.t.Errorf("chroniktest: the fault has fired only %d of %d times: %s", count, fault.want, fault)
		}
	}
}

// faultTable has the faults of a Broker, and maps the rules inside the nodes to them.
type faultTable struct {
	mu       sync.Mutex
	all      []*Fault
	requests map[int]*Fault
	actors   map[actorRule]*Fault
	fallen   []fallenActor
}

func (t *faultTable) add(fault *Fault) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all = append(t.all, fault)
}

func (t *faultTable) list() []*Fault {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.all)
}
