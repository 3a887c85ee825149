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
// Invariants: statics, active and replicas agree with members; epoch is never below targetEpoch; a group with
// members has a topology.
type Group struct {
	settings *Settings
	id       string
	state
	membership.Causes
	membership.Deadlines
	membership.Outbox
	known      map[string]*volatileState
	delayUntil time.Time // end of the initial rebalance delay
	assignedAt time.Time // when the last target was made
	undone     bool      // the last target failed; only a heartbeat, not a tick, retries it
	shutdown   string    // member that requested the application's shutdown, if any
	endpoints  int32     // endpoint information epoch
	latest     cachedPlan
	undo       *state // state that Settle restores on failure; nil if unchanged
}

// state is the part of a group that is stored in the log or derived from it. The values of its maps are
// immutable. saveUndo must precede every change.
type state struct {
	epoch       int32
	targetEpoch int32 // EmptyEpoch before the first target: until then members have nothing
	members     map[string]*member
	statics     map[string]string // instance id → member id
	target      map[string]records.Roles
	active      map[records.Task]string   // owner of each active task, until it is revoked
	replicas    map[records.Task][]string // owners of each standby or warm-up task, likewise
	topology    *records.Topology
	hash        int64             // hash of the topics at the start of the epoch
	validated   int32             // epoch of the topology, -1 while topics are missing or wrong
	configs     map[string]string // configs that the assignment depends on
	dead        bool
}

// New returns an empty group.
func New(id string, settings *Settings) *Group {
	return &Group{
		settings: settings, id: id, Outbox: membership.Outbox{Group: id}, known: map[string]*volatileState{},
		state: state{
			targetEpoch: membership.EmptyEpoch, validated: -1, members: map[string]*member{},
			statics: map[string]string{}, target: map[string]records.Roles{},
			active: map[records.Task]string{}, replicas: map[records.Task][]string{},
		},
	}
}

// SetSettings replaces the group's settings. Running deadlines are not adjusted.
func (g *Group) SetSettings(settings *Settings) { g.settings = settings }

// State returns the state of the group.
func (g *Group) State() State {
	switch {
	case g.dead:
		return Dead
	case len(g.members) == 0:
		return Empty
	case g.topology == nil || g.validated != g.topology.Epoch:
		return NotReady
	case g.epoch > g.targetEpoch:
		return Assigning
	}
	for _, m := range g.members {
		if !m.reconciledTo(g.targetEpoch) {
			return Reconciling
		}
	}
	return Stable
}

// Epoch returns the epoch of the group, 0 before its first member.
func (g *Group) Epoch() int32 { return g.epoch }

// Size returns the number of members.
func (g *Group) Size() int { return len(g.members) }

// Recorded reports whether the group has records in the log, counting uncommitted ones.
func (g *Group) Recorded() bool { return g.epoch > 0 || len(g.members) > 0 }

// put stores the new state of a member.
func (g *Group) put(m *member) {
	g.saveUndo()
	g.drop(m.id)
	g.members[m.id] = m
	if m.instance != "" {
		g.statics[m.instance] = m.id
	}
	for _, t := range m.active() {
		g.active[t] = m.id
	}
	for _, t := range m.replicas() {
		g.replicas[t] = append(slices.Clone(g.replicas[t]), m.id)
	}
}

// drop removes a member from the group and its indexes, but keeps its target assignment.
func (g *Group) drop(id string) {
	m := g.members[id]
	if m == nil {
		return
	}
	g.saveUndo()
	delete(g.members, id)
	if g.statics[m.instance] == id {
		delete(g.statics, m.instance)
	}
	for _, t := range m.active() {
		if g.active[t] == id {
			delete(g.active, t)
		}
	}
	for _, t := range m.replicas() {
		left := slices.DeleteFunc(slices.Clone(g.replicas[t]), func(one string) bool { return one == id })
		if g.replicas[t] = left; len(left) == 0 {
			delete(g.replicas, t)
		}
	}
}

// mayActivate reports whether a task may become active on a member: it is active on no other member, and no
// other thread of the same process has a replica.
func (g *Group) mayActivate(m *member, t records.Task) bool {
	owner, owned := g.active[t]
	return (!owned || owner == m.id) && !g.siblingHasReplica(m, t)
}

// mayReplicate reports whether a member may have a task as a standby or warm-up task: no other thread of its
// process has the task.
func (g *Group) mayReplicate(m *member, t records.Task) bool {
	owner := g.members[g.active[t]]
	return (owner == nil || owner.id == m.id || owner.process != m.process) && !g.siblingHasReplica(m, t)
}

func (g *Group) siblingHasReplica(m *member, t records.Task) bool {
	return slices.ContainsFunc(g.replicas[t], func(id string) bool {
		return id != m.id && g.members[id].process == m.process
	})
}
