package coordinator

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Options configure the group coordinator of one partition.
type Options struct {
	Replica         *partition.Replica
	Epoch           protocol.LeaderEpoch // leader epoch in which this coordinator runs; 0: any
	Settings        *groupactor.Settings
	CleanupInterval time.Duration                 // time between two checks for expired offsets and groups
	MaxEmpty        int                           // actors of groups without members; see idle_groups.go
	Low             func(*partition.Replica) bool // whether its disk is too full for writes
	Expressions     kit.Address                   // the expressions actor, by name
	Loaded          func()                        // called when the log has been read
	Log             zerolog.Logger
}

// maxBatch bounds the messages of one turn.
const maxBatch = 1024

// minTickInterval is the least time between two wake-ups of groups, so that many deadlines share one.
const minTickInterval = 10 * time.Millisecond

// Actor coordinates one partition. See the package comment for its card.
type Actor struct {
	options   Options
	groups    map[string]*groupHandle
	names     map[string]*groupHandle // by the name of the actor
	order     []*groupHandle          // cache, sorted by group id; nil after a group was added or removed
	spawned   uint64
	idle      idleGroups
	reloading map[string]bool // failed groups that are not reloaded yet; their requests must be retried
	restarts  kit.Restarts
	backoffs  map[string]*kit.Reminder // of failed groups
	waiting   []string                 // failed groups that the next load will read

	loader *loader // nil unless the log is being loaded
	loaded bool    // the initial load is complete

	pending   []groupactor.Write // writes collected in this turn
	proposals coordinatorkit.Proposals[[]groupactor.Write]
	check     kit.Alarm // sends coordinatorkit.Overdue
	markers   markers
	reads     reads

	wakes    kit.Pending[string, *groupHandle]
	timer    kit.Reminder
	timerFor time.Time
}

// groupHandle is the coordinator's handle of a group actor.
type groupHandle struct {
	group   string
	name    string
	address kit.Address
	sent    uint64 // number of requests forwarded to the actor
	listing *listing
	usage
}

// Spec returns how to spawn the coordinator of a partition.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, groups: map[string]*groupHandle{}, names: map[string]*groupHandle{},
				reloading: map[string]bool{}, markers: newMarkers(),
				idle:     idleGroups{byID: map[string]idleGroup{}, inboxes: map[string][]any{}},
				restarts: coordinatorkit.Restarts(), backoffs: map[string]*kit.Reminder{},
			}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     &options.Log,
		Hang:    kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case kit.Batch:
		a.reads.noteTurn(c.Now())
		for message := range m.All() {
			a.on(c, message)
		}
		a.flush(c)
		a.confirm(c)
		a.maybeSweep(c)
		coordinatorkit.CheckSoon(c, &a.check, a.loader != nil || a.reads.token != 0 || !a.markers.idle())
	case kit.ChildFailed:
		a.onGroupEnded(c, m.Who)
	case kit.Terminated:
		a.onGroupEnded(c, m.Who)
	case kit.Stopping:
		a.idle.ledger.Close()
		for _, one := range a.groups {
			a.options.Settings.Metrics.RemoveGroup(one.listing)
		}
		for _, idle := range a.idle.byID {
			a.options.Settings.Metrics.RemoveIdleGroup(idle.state)
		}
	}
}

func (a *Actor) on(c *kit.Context, message any) {
	switch m := message.(type) {
	case groupactor.Ask:
		a.onAsk(c, m)
	case groupactor.Write:
		a.pending = append(a.pending, m)
	case group.Proposed:
		a.onProposed(c, m)
	case groupactor.WakeAt:
		a.onWakeAt(c, m)
	case groupactor.Vacant:
		a.onVacant(c, m)
	case groupactor.Retired:
		a.onRetired(c, m)
	case groupactor.EndSessions:
		a.onEndSessions(m)
	case groupactor.Forget:
		a.onForget(m)
	case List:
		a.onList(m)
	case tick:
		a.onTick(c)
	case cleanup:
		a.onCleanup(c)
	case sweep:
		a.idle.sweepNow = true
	case coordinatorkit.ReadOn:
		a.onReadOn(c)
	case partition.Woken, followOn:
		a.onFollow(c, message)
	case heal:
		a.onHeal(c, m)
	case coordinatorkit.Overdue:
		a.onOverdue(c)
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	c.Every(a.options.CleanupInterval, cleanup{})
	metrics, self := a.options.Settings.Metrics, c.Self()
	c.OnReplace(func() { metrics.RemoveGroupsOf(self) })
	a.idle.ledger = a.options.Settings.Account.Open()
	c.OnReplace(a.idle.ledger.Close)
	a.read(c, nil)
}

func (a *Actor) onForget(m groupactor.Forget) {
	for _, handle := range a.inOrder() {
		handle.changes++
		handle.address.Tell(m)
	}
	a.idle.post(m, func(_ string, idle *groupactor.Idle) bool { return idle.MayUse(m.Topics) })
}

// onEndSessions leaves out the idle groups, which have no members.
func (a *Actor) onEndSessions(m groupactor.EndSessions) {
	for _, handle := range a.inOrder() {
		handle.changes++
		handle.address.Tell(m)
	}
}

func (a *Actor) onCleanup(c *kit.Context) {
	for _, handle := range a.inOrder() {
		handle.changes++
		handle.address.Tell(groupactor.Expire{})
	}
	now, retention := c.Now(), a.options.Settings.Retention()
	a.idle.post(groupactor.Expire{}, func(id string, idle *groupactor.Idle) bool {
		return idle.Expires(now, retention) && a.idle.inboxes[id] == nil
	})
}

// onOverdue repeats the steps that have failed.
func (a *Actor) onOverdue(c *kit.Context) {
	a.resumeLoad(c)
	a.markers.watched = false
	a.follow(c)
}

// onAsk forwards a request to its group. It spawns a missing group if the request is one that creates groups.
func (a *Actor) onAsk(c *kit.Context, m groupactor.Ask) {
	if !a.loaded || a.reloading[m.Group] {
		m.Answer(protocol.CoordinatorLoadInProgress, nil)
		return
	}
	if answer := groupactor.Invalid(m.Body, a.options.Settings); answer != nil {
		m.Answer(protocol.None, answer)
		return
	}
	if len(m.Group) > math.MaxInt16 { // no key in the log can hold it
		m.Answer(protocol.InvalidGroupID, nil)
		return
	}
	if a.reads.needsCheck(m.Body, c.Now()) {
		a.reads.wait(m)
		return
	}
	one := a.activate(c, m.Group)
	if one == nil {
		if !groupactor.Creates(m.Body) {
			m.Answer(groupactor.Missing(m.Body), nil)
			return
		}
		if !m.AdmitGroup(a.options.Settings) {
			return
		}
		one = a.spawn(c, m.Group, groupactor.State{}, nil)
	}
	one.forward(c.Now(), m)
}

// forward sends a request to the group's actor and counts it.
func (one *groupHandle) forward(now time.Time, m groupactor.Ask) {
	one.sent++
	one.note(now, m.Body)
	one.address.Forward(m, m.ReplyTo)
}

// inOrder returns the groups with an actor in the order of their names.
func (a *Actor) inOrder() []*groupHandle {
	if a.order == nil {
		a.order = make([]*groupHandle, 0, len(a.groups))
		for _, one := range kit.InOrder(a.groups) {
			a.order = append(a.order, one)
		}
	}
	return a.order
}

// onVacant removes a group that has never been stored or is gone, unless a request is on its way to it.
func (a *Actor) onVacant(c *kit.Context, m groupactor.Vacant) {
	one := a.names[m.Group.Name()]
	if one == nil || a.groups[one.group] != one || one.sent != m.Handled {
		return
	}
	a.drop(one)
	c.Stop(one.address)
}

// drop forgets a group.
func (a *Actor) drop(one *groupHandle) {
	a.options.Settings.Metrics.RemoveGroup(one.listing)
	a.dropActor(one)
}

func (a *Actor) dropActor(one *groupHandle) {
	a.order = nil
	delete(a.groups, one.group)
	delete(a.names, one.name)
	a.wakes.Take(one.name)
}

// onList answers with the summaries that the groups publish.
func (a *Actor) onList(m List) {
	if !a.loaded {
		m.ReplyTo.Tell(Listed{Token: m.Token, Code: protocol.CoordinatorLoadInProgress})
		return
	}
	answer := Listed{Token: m.Token, Groups: make([]*groupactor.Summary, 0, len(a.groups)+len(a.idle.byID))}
	for _, one := range a.inOrder() {
		if summary := one.listing.Load(); summary != nil && summary.State != "Dead" {
			answer.Groups = append(answer.Groups, summary)
		}
	}
	for _, idle := range a.idle.byID {
		answer.Groups = append(answer.Groups, &idle.state.Summary)
	}
	slices.SortFunc(answer.Groups, func(a, b *groupactor.Summary) int { return cmp.Compare(a.Group, b.Group) })
	m.ReplyTo.Tell(answer)
}

// onWakeAt notes a wake-up. There is one timer for all groups.
func (a *Actor) onWakeAt(c *kit.Context, m groupactor.WakeAt) {
	if one := a.names[m.Group.Name()]; one != nil {
		a.wakes.Add(one.name, one, m.At)
		a.arm(c)
	}
}

func (a *Actor) arm(c *kit.Context) {
	if a.wakes.Len() == 0 {
		return
	}
	next := a.wakes.Next()
	if a.timer.IsSet() && !next.Before(a.timerFor) {
		return
	}
	a.timerFor = next
	a.timer.Set(c, max(next.Sub(c.Now()), minTickInterval), tick{})
}

func (a *Actor) onTick(c *kit.Context) {
	a.timer.Stop()
	for _, one := range a.wakes.Expire(c.Now()) {
		one.address.Tell(groupactor.Tick{})
	}
	a.arm(c)
}
