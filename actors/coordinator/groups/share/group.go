package share

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// Settings are the configs that apply to a group.
type Settings struct {
	Session   time.Duration // session timeout
	Heartbeat time.Duration // heartbeat interval that is sent to members
	Interval  time.Duration // minimum time between two target assignments
	MaxSize   int           // maximum number of members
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
	membership.Causes
	membership.Deadlines
	membership.Outbox
	before     *state               // state that Settle restores on failure; nil if unchanged
	sessions   map[string]time.Time // session deadlines, by member id
	assignedAt time.Time            // when this coordinator last computed a non-empty target
	stateOps   stateOps
}

// state is the part of a group that is stored in the log. Its members and partition sets are immutable.
type state struct {
	epoch       int32
	hash        int64 // hash of the assignable partitions
	targetEpoch int32 // -1: there is no target
	members     map[string]*member
	target      map[string]records.Partitions
	shareState  records.ShareState
	seen        uint64 // metadata version that epoch reflects; 0 forces a refresh
	dead        bool
}

// New returns an empty group.
func New(id string, settings *Settings) *Group {
	return &Group{
		settings: settings, id: id, Outbox: membership.Outbox{Group: id}, sessions: map[string]time.Time{},
		state: state{
			targetEpoch: -1, members: map[string]*member{}, target: map[string]records.Partitions{},
		},
	}
}

// SetSettings replaces the group's settings.
func (g *Group) SetSettings(settings *Settings) { g.settings = settings }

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

// Recorded reports whether the group has records in the log, counting uncommitted ones.
func (g *Group) Recorded() bool { return g.epoch > 0 }

// saveUndo saves the state for a rollback, unless it was saved since the last Settle. It must precede every
// change of the state.
func (g *Group) saveUndo() {
	if g.before == nil {
		before := g.state
		before.members, before.target = maps.Clone(g.members), maps.Clone(g.target)
		g.before = &before
	}
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	if !committed && g.before != nil {
		g.state = *g.before
		g.seen = 0
	}
	g.before = nil
	g.stateOps.settle(committed)
	maps.DeleteFunc(g.sessions, func(id string, _ time.Time) bool { return g.members[id] == nil })
}

// renewSession restarts the session timeout of a member.
func (g *Group) renewSession(now time.Time, id string) {
	g.sessions[id] = g.SetDeadline(now.Add(g.settings.Session))
}

// Next returns the time at which Tick is next due, or zero if there is no deadline.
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

// ConsumedTopics returns the topics that the members subscribe to. Names may be repeated.
func (g *Group) ConsumedTopics() (names []string) {
	for _, m := range g.members {
		names = append(names, m.names...)
	}
	return names
}
