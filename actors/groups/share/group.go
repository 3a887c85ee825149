package share

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Settings are the rules for groups.
type Settings struct {
	Session   time.Duration // a member that is silent for longer is removed
	Heartbeat time.Duration // interval of heartbeats that members are told
	Interval  time.Duration // the least time between two assignments
	MaxSize   int           // members of a group
}

// Topics is how a group looks up topics. Version grows with every change.
type Topics interface {
	Version() uint64
	// Topic and TopicByID return a topic, false if there is none.
	Topic(name string) (records.Topic, bool)
	TopicByID(id records.TopicID) (records.Topic, bool)
}

// Group is one group. Its methods take the present time, which does not go backwards.
type Group struct {
	settings *Settings
	id       string
	state
	before    *state               // what Settle goes back to; nil: nothing was changed
	sessions  map[string]time.Time // when a member has been silent for too long
	deadlines membership.Deadlines
	aimed     time.Time // when a target with something in it was made; zero: by another coordinator
	errands   errands
	out       []batch.Record
}

// state is what the log knows too. Members and sets of partitions never change.
type state struct {
	epoch       int32
	hash        int64 // of what there is to assign
	targetEpoch int32 // -1: there is no target
	members     map[string]*member
	target      map[string]records.Partitions
	kept        records.ShareState
	seen        uint64 // version of the cluster that epoch is about; 0: it has to be looked at
	dead        bool
}

// New returns an empty group.
func New(id string, settings *Settings) *Group {
	return &Group{
		settings: settings, id: id, sessions: map[string]time.Time{},
		state: state{
			targetEpoch: -1, members: map[string]*member{}, target: map[string]records.Partitions{},
		},
	}
}

// Use has the group work by other rules from now on.
func (g *Group) Use(settings *Settings) { g.settings = settings }

// StateName returns Kafka's name of the state of the group.
func (g *Group) StateName() string {
	switch {
	case g.dead:
		return "Dead"
	case len(g.members) == 0:
		return "Empty"
	}
	return "Stable"
}

// Epoch returns the epoch of the group, 0 before its first member.
func (g *Group) Epoch() int32 { return g.epoch }

// Size returns the number of members.
func (g *Group) Size() int { return len(g.members) }

// Recorded tells whether the log has something of the group, or will have once it is written.
func (g *Group) Recorded() bool { return g.epoch > 0 }

// touch notes what the group is, before the first change since Settle.
func (g *Group) touch() {
	if g.before == nil {
		before := g.state
		before.members, before.target = maps.Clone(g.members), maps.Clone(g.target)
		g.before = &before
	}
}

// Take returns the records of the calls since the last Take. They belong together.
func (g *Group) Take() []batch.Record {
	out := g.out
	g.out = nil
	return out
}

// Settle says what became of the records since the last Settle: they are committed, or the group is as it was
// before.
func (g *Group) Settle(committed bool) {
	if !committed && g.before != nil {
		g.state = *g.before
		g.seen = 0
	}
	g.before = nil
	g.errands.settle(committed)
	for id := range g.sessions {
		if g.members[id] == nil {
			delete(g.sessions, id)
		}
	}
}

// write adds a record; a nil value removes what the key stands for.
func (g *Group) write(kind records.Kind, name string, value []byte) {
	g.out = append(g.out, records.ModernKey{Kind: kind, Group: g.id, Name: name}.Record(value))
}

// heard notes that a member lives.
func (g *Group) heard(now time.Time, id string) {
	g.sessions[id] = g.deadlines.Set(now.Add(g.settings.Session))
}

// Sooner returns the first of the deadlines that were set since the previous call, zero if there are none.
func (g *Group) Sooner() time.Time { return g.deadlines.Sooner() }

// Next returns when Tick has something to do, zero if never.
func (g *Group) Next() time.Time {
	var next time.Time
	for id, due := range g.sessions {
		if g.members[id] != nil {
			next = membership.First(next, due)
		}
	}
	return next
}

// client is the client that sends a request, as the record of a member keeps it.
type client = classic.Client
