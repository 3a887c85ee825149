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
// Invariants: statics, owners, classicMembers, regexMembers and stableByEpoch agree with members; target has
// an entry for each member that was in the group when it was made; epoch is never below targetEpoch.
type Group struct {
	settings *Settings
	id       string
	state
	membership.Causes
	membership.Deadlines
	membership.Outbox
	timers     map[string]*timers
	assignedAt time.Time // when this coordinator last computed a target; zero if it has not
	undo       *undo     // state that Settle restores on failure; nil if unchanged
	downgraded *classic.Exported
}

// state is the part of a group that is stored in the log or derived from it. The values of its maps are
// immutable, except those of owners. Only put, drop, setTarget and setOwner change members, statics, target
// and owners, because they record the changes for a rollback.
type state struct {
	epoch          int32
	targetEpoch    int32 // -1: there is no target
	members        map[string]*member
	statics        map[string]string // instance id → member id
	target         map[string]records.Partitions
	topics         map[string]records.Topic // subscribed topics
	regexes        map[string]records.Regex // resolved regular expressions
	owners         map[records.TopicID]map[int32]string
	seen           uint64        // metadata version at which topics was computed
	classicMembers int           // members of the classic protocol
	regexMembers   int           // members that subscribe by an expression
	stableByEpoch  map[int32]int // stable members, by epoch
	dead           bool
}

// timers are the deadlines of a member, zero for none, and other state that is not in the log.
type timers struct {
	session   time.Time
	rebalance time.Time // deadline for revoking partitions
	join      time.Time // deadline for a classic member's JoinGroup
	sync      time.Time // deadline for a classic member's SyncGroup

	acked      records.Partitions // assigned partitions that the member has reported as owned
	unreported bool               // the member was loaded from the log and has not reported since
	assumed    bool               // acked is a guess, until the requested report arrives
	resend     bool               // the member may have missed its assignment, so responses repeat it
}

// New returns an empty group.
func New(id string, settings *Settings) *Group {
	return &Group{
		settings: settings, id: id, Outbox: membership.Outbox{Group: id}, timers: map[string]*timers{},
		state: state{
			targetEpoch: -1, members: map[string]*member{}, statics: map[string]string{},
			target: map[string]records.Partitions{}, topics: map[string]records.Topic{},
			regexes: map[string]records.Regex{}, owners: map[records.TopicID]map[int32]string{},
			stableByEpoch: map[int32]int{},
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
	case g.epoch > g.targetEpoch:
		return Assigning
	case g.stableByEpoch[g.targetEpoch] < len(g.members):
		return Reconciling
	}
	return Stable
}

// Epoch returns the epoch of the group, 0 before its first member.
func (g *Group) Epoch() int32 { return g.epoch }

// Size returns the number of members.
func (g *Group) Size() int { return len(g.members) }

// Recorded reports whether the group has records in the log, counting uncommitted ones.
func (g *Group) Recorded() bool { return g.epoch > 0 || len(g.members) > 0 }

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

// put stores the new state of a member.
func (g *Group) put(m *member) {
	g.saveUndo()
	g.drop(m.id)
	g.undo.members.note(g.members, m.id)
	g.members[m.id] = m
	if m.instance != "" {
		g.undo.statics.note(g.statics, m.instance)
		g.statics[m.instance] = m.id
	}
	if m.classic != nil {
		g.classicMembers++
	}
	if m.regex != "" {
		g.regexMembers++
	}
	if m.state == membership.Stable {
		g.stableByEpoch[m.epoch]++
	}
	for _, held := range []records.Partitions{m.assigned, m.revoking} {
		for topic, list := range held {
			for _, index := range list {
				g.setOwner(topic, index, m.id)
			}
		}
	}
}

// drop removes a member from the group and its indexes, but keeps its target assignment.
func (g *Group) drop(id string) {
	m := g.members[id]
	if m == nil {
		return
	}
	g.saveUndo()
	g.undo.members.note(g.members, id)
	delete(g.members, id)
	if g.statics[m.instance] == id {
		g.undo.statics.note(g.statics, m.instance)
		delete(g.statics, m.instance)
	}
	if m.classic != nil {
		g.classicMembers--
	}
	if m.regex != "" {
		g.regexMembers--
	}
	if m.state == membership.Stable {
		if g.stableByEpoch[m.epoch]--; g.stableByEpoch[m.epoch] == 0 {
			delete(g.stableByEpoch, m.epoch)
		}
	}
	for _, held := range []records.Partitions{m.assigned, m.revoking} {
		for topic, list := range held {
			for _, index := range list {
				if g.owners[topic][index] == id {
					g.setOwner(topic, index, "")
				}
			}
		}
	}
}

// free reports whether no member other than id owns a partition or still has to revoke it.
func (g *Group) free(topic records.TopicID, index int32, id string) bool {
	owner, owned := g.owners[topic][index]
	return !owned || owner == id || planted.GiveAwayEarly
}

// timersOf returns the deadlines of a member.
func (g *Group) timersOf(id string) *timers {
	t := g.timers[id]
	if t == nil {
		t = &timers{}
		g.timers[id] = t
	}
	return t
}

// renewSession restarts the session timeout of a member.
func (g *Group) renewSession(now time.Time, m *member) {
	g.timersOf(m.id).session = g.SetDeadline(now.Add(m.sessionTime(g.settings)))
}

// client is the client that sends a request, as the record of a member keeps it.
type client = classic.Client
