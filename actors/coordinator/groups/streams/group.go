package streams

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// State is the state of a group. The package comment describes the states.
type State uint8

// The states of a group.
const (
	Empty State = iota
	NotReady
	Assigning
	Reconciling
	Stable
	Dead
)

// String returns Kafka's name of the state.
func (s State) String() string {
	return [...]string{"Empty", "NotReady", "Assigning", "Reconciling", "Stable", "Dead"}[s]
}

// Settings are the configs that apply to a group.
type Settings struct {
	Session       time.Duration // session timeout
	Heartbeat     time.Duration // heartbeat interval that is sent to members
	Delay         time.Duration // initial rebalance delay of a new group
	Interval      time.Duration // minimum time between two target assignments
	OffsetsEvery  time.Duration // interval at which members report their task offsets
	MaxSize       int           // maximum number of members
	Standbys      int           // number of standby replicas of each stateful task
	Tags          []string      // client tag keys for rack-aware standby assignment
	Warmups       int           // warm-up tasks at a time; 0: tasks move at once
	AcceptableLag int64         // largest lag, in records, at which a replica may become active
}

// Topics is how a group looks up topics. Version grows with every change.
type Topics interface {
	Version() uint64
	// Topic returns a topic, false if there is none.
	Topic(name string) (records.Topic, bool)
}

// Group is one group. Its methods take the present time, which does not go backwards.
//
// Invariants: active and replicas agree with the members; a group with members has a topology.
type Group struct {
	base
	state
	settings *Settings
	settled  state                                    // as of the last Settle
	active   membership.Table[records.Task, string]   // owner of each active task, until it is revoked
	replicas membership.Table[records.Task, []string] // owners of each standby or warm-up task, likewise

	delayUntil time.Time // end of the initial rebalance delay
	assignedAt time.Time // when the last target was made
	undone     bool      // the last target failed; only a heartbeat, not a tick, retries it
	shutdown   string    // member that requested the application's shutdown, if any
	endpoints  int32     // endpoint information epoch
	latest     cachedPlan
}

type (
	base     = membership.Group[member, *member, records.Roles, reports]
	admitted = membership.Admitted[*member]
)

// state is the rest of what is stored in the log. Its values are immutable.
type state struct {
	topology  *records.Topology
	hash      int64             // hash of the topics at the start of the epoch
	validated int32             // epoch of the topology, -1 while topics are missing or wrong
	configs   map[string]string // configs that the assignment depends on
}

// New returns an empty group. Until its first target, whose epoch is above EmptyEpoch, members have nothing.
func New(id string, settings *Settings) *Group {
	g := &Group{settings: settings, state: state{validated: -1}}
	g.Init(id, &groupType, membership.EmptyEpoch, g.index)
	g.Settle(true)
	return g
}

// SetSettings replaces the group's settings. Running deadlines are not adjusted.
func (g *Group) SetSettings(settings *Settings) { g.settings = settings }

// State returns the state of the group.
func (g *Group) State() State {
	switch {
	case g.Removed:
		return Dead
	case g.Size() == 0:
		return Empty
	case g.topology == nil || g.validated != g.topology.Epoch:
		return NotReady
	case g.GroupEpoch > g.TargetEpoch:
		return Assigning
	case !g.Reconciled():
		return Reconciling
	}
	return Stable
}

// UnassignedTasks returns how many tasks of the topology are active on no member, or 0 if the group has no
// members.
func (g *Group) UnassignedTasks() (count int64) {
	if g.Size() == 0 || g.latest.plan == nil {
		return 0
	}
	for _, tasks := range g.latest.plan.tasks {
		count += int64(tasks)
	}
	return max(count-int64(g.active.Len()), 0)
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	if failed := g.base.Settle(committed); failed {
		g.undone = true
	}
	g.active.Settle(committed)
	g.replicas.Settle(committed)
	membership.SettleValue(&g.state, &g.settled, committed)
}

// index adds a member to the owners of its tasks, or removes it from them.
func (g *Group) index(m *member, present bool) {
	for _, t := range m.active() {
		if present {
			g.active.Set(t, m.ID)
		} else if g.active.Get(t) == m.ID {
			g.active.Delete(t)
		}
	}
	for _, t := range m.replicas() {
		owners := slices.DeleteFunc(slices.Clone(g.replicas.Get(t)), func(id string) bool { return id == m.ID })
		if present {
			owners = append(owners, m.ID)
		}
		if len(owners) > 0 {
			g.replicas.Set(t, owners)
		} else {
			g.replicas.Delete(t)
		}
	}
}

// mayActivate reports whether a task may become active on a member: it is active on no other member, and no
// other thread of the same process has a replica.
func (g *Group) mayActivate(m *member, t records.Task) bool {
	owner, owned := g.active.Lookup(t)
	return (!owned || owner == m.ID) && !g.siblingHasReplica(m, t)
}

// mayReplicate reports whether a member may have a task as a standby or warm-up task: no other thread of its
// process has the task.
func (g *Group) mayReplicate(m *member, t records.Task) bool {
	owner := g.Members.Get(g.active.Get(t))
	return (owner == nil || owner.ID == m.ID || owner.process != m.process) && !g.siblingHasReplica(m, t)
}

func (g *Group) siblingHasReplica(m *member, t records.Task) bool {
	return slices.ContainsFunc(g.replicas.Get(t), func(id string) bool {
		return id != m.ID && g.Members.Get(id).process == m.process
	})
}
