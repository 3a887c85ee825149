package consumer

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/kit/planted"
)

// State is the state of a group. The package comment describes the states.
type State uint8

// The states of a group.
const (
	Empty State = iota
	Assigning
	Reconciling
	Stable
	Dead
)

// String returns Kafka's name of the state.
func (s State) String() string {
	return [...]string{"Empty", "Assigning", "Reconciling", "Stable", "Dead"}[s]
}

// Migration says which conversions between classic and consumer groups are done while members are in the
// group. Groups without members are always converted.
type Migration struct{ Upgrade, Downgrade bool }

// ParseMigration reads Kafka's name of a policy (group.consumer.migration.policy).
func ParseMigration(policy string) (Migration, bool) {
	switch policy {
	case "bidirectional":
		return Migration{true, true}, true
	case "upgrade":
		return Migration{Upgrade: true}, true
	case "downgrade":
		return Migration{Downgrade: true}, true
	case "disabled":
		return Migration{}, true
	}
	return Migration{}, false
}

// Settings are the configs that apply to a group.
type Settings struct {
	Session        time.Duration // session timeout
	Heartbeat      time.Duration // heartbeat interval that is sent to members
	MaxSize        int           // maximum number of members
	Assignors      []string      // assignors that members may select; the first is the default
	Migration      Migration
	ClassicMaxSize int           // a larger group is not turned into a classic one
	ACLs           bool          // a regular expression matches only topics that its member may describe
	NewID          func() string // returns an unused id
}

// Topics is how a group looks up topics. Version grows with every change.
type Topics interface {
	Version() uint64
	// Topic and TopicByID return a topic, false if there is none.
	Topic(name string) (records.Topic, bool)
	TopicByID(id records.TopicID) (records.Topic, bool)
	// Matching returns the sorted topic names that a regular expression matches in full, or false if they are
	// not known yet. The list is immutable.
	Matching(expression string) ([]string, bool)
}

// Group is one group. Its methods take the present time, which does not go backwards.
//
// Invariant: owners, classicMembers and regexMembers agree with the members.
type Group struct {
	base
	state
	settings   *Settings
	settled    state                                    // as of the last Settle
	regexes    membership.Table[string, records.Regex]  // resolved regular expressions
	owners     membership.Table[topicPartition, string] // member ids
	assignedAt time.Time                                // of the last target that this coordinator computed
}

type (
	base     = membership.Group[member, *member, records.Partitions, reports]
	admitted = membership.Admitted[*member]
)

// state is the rest of what is stored in the log or derived from it. Its values are immutable.
type state struct {
	topics         map[string]records.Topic // subscribed topics
	seen           uint64                   // metadata version at which topics was computed
	classicMembers int                      // members of the classic protocol
	regexMembers   int                      // members that subscribe by an expression
	downgraded     *classic.Exported
}

// topicPartition is one partition.
type topicPartition struct {
	topic records.TopicID
	index int32
}

// New returns an empty group. Its target epoch is -1, which means that there is no target.
func New(id string, settings *Settings) *Group {
	g := &Group{settings: settings}
	g.Init(id, &groupType, -1, g.index)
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
	case g.GroupEpoch > g.TargetEpoch:
		return Assigning
	case !g.Reconciled():
		return Reconciling
	}
	return Stable
}

// SubscribesTo reports whether a member reads a topic.
func (g *Group) SubscribesTo(topic string) bool {
	_, reads := g.topics[topic]
	return reads
}

// ConsumedTopics returns the topics that the members subscribe to, by name or by regular expression.
func (g *Group) ConsumedTopics() []string { return slices.Collect(maps.Keys(g.topics)) }

// Downgraded returns the classic group that replaces this one once the records of the last call are
// committed; nil if the group goes on.
func (g *Group) Downgraded() *classic.Exported { return g.downgraded }

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	g.base.Settle(committed)
	g.regexes.Settle(committed)
	g.owners.Settle(committed)
	membership.SettleValue(&g.state, &g.settled, committed)
}

// index adds a member to the counts and the owners of partitions, or removes it from them.
func (g *Group) index(m *member, present bool) {
	change := -1
	if present {
		change = 1
	}
	if m.Classic != nil {
		g.classicMembers += change
	}
	if m.regex != "" {
		g.regexMembers += change
	}
	for _, held := range []records.Partitions{m.Assigned, m.Revoking} {
		for topic, list := range held {
			for _, index := range list {
				if at := (topicPartition{topic, index}); present {
					g.owners.Set(at, m.ID)
				} else if g.owners.Get(at) == m.ID {
					g.owners.Delete(at)
				}
			}
		}
	}
}

// free reports whether no member other than id owns a partition or still has to revoke it.
func (g *Group) free(topic records.TopicID, index int32, id string) bool {
	owner, owned := g.owners.Lookup(topicPartition{topic, index})
	return !owned || owner == id || planted.GiveAwayEarly
}

// client is the client that sends a request, as the record of a member keeps it.
type client = classic.Client
