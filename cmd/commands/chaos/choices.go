package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// choice is a fault that a step can inject. Inject returns when the fault has fired, or with an error if it
// cannot fire now. So each step has one fault that has fired, unless no choice at all is possible.
type choice = schedule.Choice[string, func(step) (*fault, error)]

// ownKind is the kind of the faults of --fault.
const ownKind = "own"

// choices has weights that favour the faults which a program has to handle itself. The cluster hides most of
// the others from it.
var choices = []choice{
	{Name: "kill after a fetch", Kind: "kills", Weight: 9, Inject: kill(afterFetch)},
	{Name: "kill before a commit", Kind: "kills", Weight: 2, Inject: kill(beforeCommit)},
	{Name: "kill after a commit", Kind: "kills", Weight: 6, Inject: kill(afterCommit)},
	{Name: "kill before a write", Kind: "kills", Weight: 2, Inject: kill(beforeWrite)},
	{Name: "kill after a write", Kind: "kills", Weight: 3, Inject: kill(afterWrite)},
	{Name: "stop", Kind: "stops", Weight: 7, Inject: step.stopProgram},
	{Name: "freeze", Kind: "freezes", Weight: 4, Inject: step.freezeProgram},
	{Name: "expel", Kind: "rebalances", Weight: 3, Inject: step.expelProgram},
	{Name: "rejoin", Kind: "rebalances", Weight: 1, Inject: step.rejoinGroup},
	{Name: "request", Kind: "requests", Weight: 9, Inject: step.spoilRequest},
	{Name: "refusal", Kind: "refusals", Weight: 4, Inject: step.refuseProduce},
	{Name: "cut a program", Kind: "network", Weight: 3, Inject: step.cutProgram},
	{Name: "delay a program", Kind: "network", Weight: 1, Inject: step.delayProgram},
	{Name: "cut a node", Kind: "network", Weight: 1, Inject: step.cutNode},
	{Name: "cut a link", Kind: "network", Weight: 1, Inject: step.cutLink},
	{Name: "delay a link", Kind: "network", Weight: 1, Inject: step.delayLink},
	{Name: "kill a node", Kind: "nodes", Weight: 2, Inject: step.killNode},
	{Name: "kill all nodes", Kind: "nodes", Weight: 1, Inject: step.killCluster},
	{Name: "restart a node", Kind: "nodes", Weight: 1, Inject: step.restartNode},
	{Name: "freeze a node", Kind: "nodes", Weight: 1, Inject: step.freezeNode},
	{Name: "crash", Kind: "actors", Weight: 2, Inject: step.crashActor},
	{Name: "hang", Kind: "actors", Weight: 1, Inject: step.hangActor},
	{Name: "own", Kind: ownKind, Weight: 9, Inject: step.runOwnFault},
}

func choicesWithout(without []string, hasOwn bool) ([]choice, error) {
	allowed := schedule.Without(choices, ownKind)
	kinds := schedule.Kinds(allowed)
	if hasOwn {
		allowed = choices
	}
	for _, kind := range without {
		if kind = schedule.Normalize(kind); !slices.Contains(kinds, kind) {
			return nil, fmt.Errorf("--without has %q; the kinds of fault are %q", kind, kinds)
		}
		allowed = schedule.Without(allowed, kind)
	}
	if len(allowed) == 0 {
		return nil, errors.New("--without leaves no kind of fault")
	}
	return allowed, nil
}

func (s step) try(c choice) (schedule.Fault, time.Duration, error) {
	if s.ctx.Err() != nil || s.hasFinished() {
		return nil, 0, schedule.ErrNoTarget
	}
	fault, err := c.Inject(s)
	if err != nil {
		return nil, 0, err
	}
	if c.Kind == "nodes" || c.Kind == "actors" {
		s.onCluster = append(s.onCluster, s.Step)
	}
	return fault, fault.lasts, nil
}

// step is one step of a schedule.
type step struct {
	*run
	schedule.Chooser
}

// inject begins with one step for each command of --fault, so that no seed passes without them.
func (r *run) inject(choose schedule.Chooser) (schedule.Fault, time.Duration) {
	if choose.Step <= len(r.Fault) {
		own, lasts, _ := step{r, choose}.try(choice{Inject: step.runOwnFault}) // A missing fault is reported later.
		return own, lasts
	}
	return schedule.InjectFirst(choose, r.choices, step{r, choose}.try)
}

// An outage outlasts the half second after which the cluster counts a node as dead. It need not outlast a
// session, which members.go ends early.
const minOutage, maxOutage = 500 * time.Millisecond, 2500 * time.Millisecond

// fault is a fault that has fired.
type fault struct {
	name  string
	lasts time.Duration // is 0 for a fault that ends by itself
	// halfway, if set, is called when half of the time is over. linger is how long a fault that ends by itself
	// stays armed, and undo ends it.
	halfway, undo func()
	linger        time.Duration
}

// outage notes a fault in the timeline that lasts until undo.
func (s step) outage(undo func(), format string, values ...any) *fault {
	f := &fault{name: fmt.Sprintf(format, values...), undo: undo}
	f.lasts = s.Duration("length", minOutage, maxOutage)
	s.timeline.Add("fault %d: %s", s.Step, schedule.Describe(f, f.lasts))
	return f
}

// brief notes a fault in the timeline that ends by itself.
func (s step) brief(format string, values ...any) *fault {
	f := &fault{name: fmt.Sprintf(format, values...), undo: func() {}}
	s.timeline.Add("fault %d: %s", s.Step, f)
	return f
}

func (f *fault) String() string { return f.name }

// HasFired implements schedule.Fault.
func (*fault) HasFired() bool { return true }

// Expire implements schedule.Fault.
func (f *fault) Expire(ctx context.Context, lasts time.Duration) {
	if backoff.Sleep(ctx, lasts/2) == nil && f.halfway != nil {
		f.halfway()
	}
	_ = backoff.Sleep(ctx, lasts/2+f.linger) // The fault ends either way.
	f.undo()
}
