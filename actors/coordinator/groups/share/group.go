package share

import (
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
	base
	state
	settings   *Settings
	settled    state     // as of the last Settle
	assignedAt time.Time // when this coordinator last computed a non-empty target
	stateOps   stateOps
}

// base has no use for the reports of members, which never have to revoke a partition.
type base = membership.Group[member, *member, records.Partitions, struct{}]

// state is the rest of what is stored in the log. Its values are immutable.
type state struct {
	hash       int64 // hash of the assignable partitions
	shareState records.ShareState
	seen       uint64 // metadata version that the group epoch reflects; 0 forces a refresh
}

// New returns an empty group. Its target epoch is -1, which means that there is no target.
func New(id string, settings *Settings) *Group {
	g := &Group{settings: settings}
	g.Init(id, &groupType, -1, nil)
	return g
}

// SetSettings replaces the group's settings.
func (g *Group) SetSettings(settings *Settings) { g.settings = settings }

// StateName returns Kafka's name of the state of the group.
func (g *Group) StateName() string {
	switch {
	case g.Removed:
		return "Dead"
	case g.Size() == 0:
		return "Empty"
	}
	return "Stable"
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	g.base.Settle(committed)
	if membership.SettleValue(&g.state, &g.settled, committed); !committed {
		g.seen = 0
	}
	g.stateOps.settle(committed)
}

// client is the client that sends a request, as the record of a member keeps it.
type client = classic.Client

// ConsumedTopics returns the topics that the members subscribe to. Names may be repeated.
func (g *Group) ConsumedTopics() (names []string) {
	for _, m := range g.Members.All() {
		names = append(names, m.names...)
	}
	return names
}
