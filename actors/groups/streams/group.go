package streams

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/protocol/batch"
)

// State is how far a group is with its assignment; the package comment has the table.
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

// Settings are the rules for groups.
type Settings struct {
	Session       time.Duration // a member that is silent for longer is removed
	Heartbeat     time.Duration // interval of heartbeats that members are told
	Delay         time.Duration // from the first member of a group to its first assignment
	Interval      time.Duration // shortest time between two assignments
	OffsetsEvery  time.Duration // how often members report how far their copies are
	MaxSize       int           // members of a group
	Standbys      int           // copies of each task that has a state
	Tags          []string      // keys of the client tags by which copies are spread
	Warmups       int           // warm-up tasks at a time; 0: tasks move at once
	AcceptableLag int64         // of a copy that may become active, in records
}

// Topics is how a group looks up topics. Version grows with every change.
type Topics interface {
	Version() uint64
	// Topic returns a topic, false if there is none.
	Topic(name string) (records.Topic, bool)
}

// Group is one group. Its methods take the present time, which does not go backwards.
//
// Invariants: statics, active and copies agree with members; epoch is never below targetEpoch; a group with
// members has a topology.
type Group struct {
	settings *Settings
	id       string
	state
	known     map[string]*memory
	begins    time.Time // a new group makes its first target then
	aimed     time.Time // when the last target was made
	undone    bool      // the last target: no tick tries again to make one, but a heartbeat does
	deadlines membership.Deadlines
	shutdown  string // the member that asked all to end, empty: none has
	endpoints int32  // epoch of what members are told about endpoints
	latest    planned
	undo      *state // what Settle goes back to; nil: nothing was changed

	out []batch.Record
}

// state is what the log knows too. What its maps hold is immutable. It changes after touch alone.
type state struct {
	epoch       int32
	targetEpoch int32 // emptyEpoch before the first target: until then members have nothing
	members     map[string]*member
	statics     map[string]string // instance id → member id
	target      map[string]records.Roles
	active      map[records.Task]string   // who has it, or has to give it back
	copies      map[records.Task][]string // who has one as a standby or warm-up task, or has to give it back
	topology    *records.Topology
	hash        int64             // of the topics when the epoch began
	validated   int32             // epoch of the topology, -1 while topics are missing or wrong
	configs     map[string]string // by which the epoch assigns tasks
	dead        bool
}

// New returns an empty group.
func New(id string, settings *Settings) *Group {
	return &Group{
		settings: settings, id: id, known: map[string]*memory{},
		state: state{
			targetEpoch: emptyEpoch, validated: -1, members: map[string]*member{}, statics: map[string]string{},
			target: map[string]records.Roles{}, active: map[records.Task]string{},
			copies: map[records.Task][]string{},
		},
	}
}

// Use has the group work by other rules from now on. Deadlines that run stay as they are.
func (g *Group) Use(settings *Settings) { g.settings = settings }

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

// Recorded tells whether the log has something of the group, or will have once it is written.
func (g *Group) Recorded() bool { return g.epoch > 0 || len(g.members) > 0 }

// Take returns the records of the calls since the last Take. They belong together.
func (g *Group) Take() []batch.Record {
	out := g.out
	g.out = nil
	return out
}

// write adds a record; a nil value removes what the key stands for.
func (g *Group) write(kind records.Kind, name string, value []byte) {
	g.out = append(g.out, records.ModernKey{Kind: kind, Group: g.id, Name: name}.Record(value))
}

// put stores the new state of a member.
func (g *Group) put(m *member) {
	g.touch()
	g.drop(m.id)
	g.members[m.id] = m
	if m.instance != "" {
		g.statics[m.instance] = m.id
	}
	for _, t := range m.active() {
		g.active[t] = m.id
	}
	for _, t := range m.copies() {
		g.copies[t] = append(slices.Clone(g.copies[t]), m.id)
	}
}

// drop takes a member out of all tables but that of targets.
func (g *Group) drop(id string) {
	m := g.members[id]
	if m == nil {
		return
	}
	g.touch()
	delete(g.members, id)
	if g.statics[m.instance] == id {
		delete(g.statics, m.instance)
	}
	for _, t := range m.active() {
		if g.active[t] == id {
			delete(g.active, t)
		}
	}
	for _, t := range m.copies() {
		left := slices.DeleteFunc(slices.Clone(g.copies[t]), func(one string) bool { return one == id })
		if g.copies[t] = left; len(left) == 0 {
			delete(g.copies, t)
		}
	}
}

// mayWork tells whether a member may have a task active: nobody else does, and no other thread of its process
// has a copy.
func (g *Group) mayWork(m *member, t records.Task) bool {
	owner, owned := g.active[t]
	return (!owned || owner == m.id) && !g.copiedBeside(m, t)
}

// mayCopy tells whether a member may have a copy of a task: no other thread of its process has the task.
func (g *Group) mayCopy(m *member, t records.Task) bool {
	owner := g.members[g.active[t]]
	return (owner == nil || owner.id == m.id || owner.process != m.process) && !g.copiedBeside(m, t)
}

func (g *Group) copiedBeside(m *member, t records.Task) bool {
	return slices.ContainsFunc(g.copies[t], func(id string) bool {
		return id != m.id && g.members[id].process == m.process
	})
}
