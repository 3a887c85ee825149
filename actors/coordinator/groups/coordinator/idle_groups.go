package coordinator

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/capacity"
)

// The actor of a group without members retires, and leaves a groupactor.Idle. It loses only the history from
// which stuck groups are diagnosed.
//
//	the group                                          its actor
//	has not been used for idleAfter                    retires
//	has two commits, and a use within regularWithin    stays: its clients assign partitions themselves
//	is any other                                       retires, the oldest first, while there are more such
//	                                                   actors than Options.MaxEmpty
//
// While the node's account is overdrawn, only the minEmpty newest of all these actors stay.
//
// The coordinator sends Retire, and the group answers with its state. If the coordinator has sent the group
// anything that may change it in between, it ignores the answer, and a later sweep asks again.

const (
	idleAfter     = time.Hour
	regularWithin = time.Minute
	// minEmpty is the least Options.MaxEmpty. It is also the least number of new actors that start a sweep.
	minEmpty = 8
	// sweepEvery is the pause between two sweeps while there are too many actors, and deliverEvery that while
	// idle groups have messages.
	sweepEvery, deliverEvery = 10 * time.Second, 100 * time.Millisecond
)

// idleGroups are the groups without an actor.
type idleGroups struct {
	byID     map[string]idleGroup
	inboxes  map[string][]any // what the next actor of a group receives first
	queue    []string         // the groups with an inbox; they may have got an actor since
	spawned  int              // actors since the last sweep
	sweepNow bool
	timer    kit.Reminder
	ledger   *capacity.Ledger
}

type idleGroup struct {
	state     *groupactor.Idle
	committed bool // Its last actor has had a commit.
}

// usage is how the actor of a group has been used.
type usage struct {
	changes  uint64    // messages that may have changed the group; it is the token of Retire
	commits  int       // those of the last actor count as one
	lastUsed time.Time // the last request of a consumer; tools that inspect the group do not count
}

func (u *usage) note(now time.Time, body any) {
	u.changes++
	if _, commits := body.(groupactor.Commit); commits {
		u.commits++
	}
	if !groupactor.Inspects(body) {
		u.lastUsed = now
	}
}

// post keeps a message for the idle groups that it concerns. Sweeps give them actors, a few at a time.
func (g *idleGroups) post(message any, concerns func(string, *groupactor.Idle) bool) {
	first := len(g.queue)
	for id, idle := range g.byID {
		if concerns(id, idle.state) {
			g.inboxes[id], g.queue = append(g.inboxes[id], message), append(g.queue, id)
		}
	}
	slices.Sort(g.queue[first:])
	g.sweepNow = true
}

// restore adds a group that was read from the log.
func (a *Actor) restore(c *kit.Context, id string, state groupactor.State) {
	if idle := groupactor.IdleOf(id, a.options.Settings, state, c.Now()); idle != nil {
		a.keepIdle(c, idleGroup{state: idle}, nil)
	} else {
		a.spawn(c, id, state, nil).lastUsed = c.Now()
	}
}

// keepIdle adds an idle group. former is the listing of its last actor, or nil.
func (a *Actor) keepIdle(c *kit.Context, idle idleGroup, former *listing) {
	c.Advance()
	a.idle.byID[idle.state.Summary.Group] = idle
	groupactor.Footprint{}.Replace(a.idle.ledger, idle.state.Summary.Group, idle.state.Footprint())
	self := c.Self()
	c.Guard(func() { a.options.Settings.Metrics.AddIdleGroup(former, self, idle.state) })
}

// activate returns the handle of a group, after it has given an idle group an actor. It returns nil if the
// group does not exist.
func (a *Actor) activate(c *kit.Context, id string) *groupHandle {
	idle, isIdle := a.idle.byID[id]
	if !isIdle {
		return a.groups[id]
	}
	delete(a.idle.byID, id)
	idle.state.Footprint().Replace(a.idle.ledger, id, groupactor.Footprint{})
	handle := a.spawn(c, id, idle.state.State(), idle.state)
	if idle.committed {
		handle.commits = 1
	}
	for _, message := range a.idle.inboxes[id] {
		handle.address.Tell(message)
	}
	delete(a.idle.inboxes, id)
	return handle
}

func (a *Actor) onRetired(c *kit.Context, m groupactor.Retired) {
	handle := a.names[m.Group.Name()]
	if handle == nil || handle.changes != m.Token {
		return
	}
	a.dropActor(handle)
	a.keepIdle(c, idleGroup{state: m.Idle, committed: handle.commits > 0}, handle.listing)
	c.Stop(handle.address)
}

// maybeSweep asks actors to retire, and gives actors to the idle groups that have messages. The work of a
// sweep grows with the number of actors, so it waits for a part of that number of new ones.
func (a *Actor) maybeSweep(c *kit.Context) {
	if !a.idle.sweepNow && a.idle.spawned < max(minEmpty, len(a.groups)/4) {
		return
	}
	limit, within := max(a.options.MaxEmpty, minEmpty), regularWithin
	if a.options.Settings.Account.IsOverdrawn() {
		limit, within = minEmpty, 0
	}
	dispensable, regular := a.emptyGroups(c.Now().Add(-within))
	for at, handle := range dispensable {
		if len(dispensable)-at > limit || c.Now().Sub(handle.lastUsed) >= idleAfter {
			handle.address.Tell(groupactor.Retire{Token: handle.changes})
		}
	}
	for room := max(2*limit-len(dispensable), 1); room > 0 && len(a.idle.queue) > 0; {
		id := a.idle.queue[0]
		if a.idle.queue = a.idle.queue[1:]; a.idle.byID[id].state != nil {
			handle := a.activate(c, id)
			handle.address.Tell(groupactor.Retire{Token: handle.changes})
			room--
		}
	}
	a.idle.sweepNow, a.idle.spawned = false, 0
	switch {
	case len(a.idle.queue) > 0:
		a.idle.timer.Set(c, deliverEvery, sweep{})
	case len(dispensable)+regular > limit:
		a.idle.timer.Set(c, sweepEvery, sweep{})
	default:
		a.idle.queue = nil
		a.idle.timer.Stop()
	}
}

// emptyGroups returns the actors without members that may retire, the oldest first, and counts those that
// commit regularly and have been used since a time.
func (a *Actor) emptyGroups(since time.Time) (dispensable []*groupHandle, regular int) {
	for _, handle := range a.inOrder() {
		switch summary := handle.listing.Load(); {
		case summary != nil && (summary.Members > 0 || summary.Type == "share"):
		case handle.commits > 1 && handle.lastUsed.After(since):
			regular++
		default:
			dispensable = append(dispensable, handle)
		}
	}
	slices.SortStableFunc(dispensable, func(a, b *groupHandle) int { return a.lastUsed.Compare(b.lastUsed) })
	return dispensable, regular
}
