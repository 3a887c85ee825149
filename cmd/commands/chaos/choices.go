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

// choice is a fault that a step can inject. inject returns when the fault has fired, or with an error if it
// cannot fire now. So each step has one fault that has fired, unless no choice at all is possible.
type choice struct {
	name   string
	kind   string // is for --without
	weight int
	inject func(step) (*fault, error)
}

// ownKind is the kind of the faults of --fault.
const ownKind = "own"

// choices has weights that favour the faults which a program has to handle itself. The cluster hides most of
// the others from it. A change of a name or a weight gives the seeds another meaning.
var choices = []choice{
	{"kill after a fetch", "kills", 9, kill(afterFetch)},
	{"kill before a commit", "kills", 2, kill(beforeCommit)},
	{"kill after a commit", "kills", 6, kill(afterCommit)},
	{"kill before a write", "kills", 2, kill(beforeWrite)},
	{"kill after a write", "kills", 3, kill(afterWrite)},
	{"stop", "stops", 7, step.stopProgram},
	{"freeze", "freezes", 4, step.freezeProgram},
	{"expel", "rebalances", 3, step.expelProgram},
	{"rejoin", "rebalances", 1, step.rejoinGroup},
	{"request", "requests", 9, step.spoilRequest},
	{"refusal", "refusals", 4, step.refuseProduce},
	{"cut a program", "network", 3, step.cutProgram},
	{"delay a program", "network", 1, step.delayProgram},
	{"cut a node", "network", 1, step.cutNode},
	{"cut a link", "network", 1, step.cutLink},
	{"delay a link", "network", 1, step.delayLink},
	{"kill a node", "nodes", 2, step.killNode},
	{"kill all nodes", "nodes", 1, step.killCluster},
	{"restart a node", "nodes", 1, step.restartNode},
	{"freeze a node", "nodes", 1, step.freezeNode},
	{"crash", "actors", 2, step.crashActor},
	{"hang", "actors", 1, step.hangActor},
	{"own", ownKind, 9, step.runOwnFault},
}

func choicesWithout(without []string, hasOwn bool) (allowed []schedule.Choice[step], err error) {
	var kinds []string
	for _, c := range choices {
		if c.kind != ownKind && !slices.Contains(kinds, c.kind) {
			kinds = append(kinds, c.kind)
		}
	}
	excluded := map[string]bool{ownKind: !hasOwn}
	for _, kind := range without {
		if kind = schedule.Normalize(kind); !slices.Contains(kinds, kind) {
			return nil, fmt.Errorf("--without has %q; the kinds of fault are %q", kind, kinds)
		}
		excluded[kind] = true
	}
	for _, c := range choices {
		if !excluded[c.kind] {
			allowed = append(allowed, schedule.Choice[step]{Name: c.name, Weight: c.weight, Inject: c.try})
		}
	}
	if allowed == nil {
		return nil, errors.New("--without leaves no kind of fault")
	}
	return allowed, nil
}

func (c choice) try(s step) (schedule.Fault, time.Duration, error) {
	if s.ctx.Err() != nil || s.hasFinished() {
		return nil, 0, schedule.ErrNoTarget
	}
	fault, err := c.inject(s)
	if err != nil {
		return nil, 0, err
	}
	if c.kind == "nodes" || c.kind == "actors" {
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
		own, lasts, _ := choice{inject: step.runOwnFault}.try(step{r, choose}) // A missing fault is reported later.
		return own, lasts
	}
	return schedule.InjectFirst(choose, r.choices, step{r, choose})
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
