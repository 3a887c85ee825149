package classic

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// State is the state of a group. The package comment describes the states.
type State uint8

// The states of a group.
const (
	Empty State = iota
	PreparingRebalance
	CompletingRebalance
	Stable
	Dead
)

// String returns Kafka's name of the state.
func (s State) String() string {
	return [...]string{"Empty", "PreparingRebalance", "CompletingRebalance", "Stable", "Dead"}[s]
}

// ConsumerType is the protocol type of groups whose members are Kafka consumers.
const ConsumerType = "consumer"

// newMemberTimeout replaces the session timeout of a new member until its first join completes. It applies
// even while the JoinGroup is pending, because the client may have closed its connection.
const newMemberTimeout = 5 * time.Minute

// Settings are the limits for members.
type Settings struct {
	MinSession, MaxSession time.Duration
	InitialDelay           time.Duration // how long an empty group waits for more members
	MaxSize                int           // maximum number of members
	NewID                  func() string // returns an unused id
}

// Client is the client that sends a request.
type Client struct {
	ID, Host string
	Access   TopicAccess // set with a ConsumerGroupHeartbeat only, and never written to the log
}

// TopicAccess authorizes one client against the current ACLs. Its values are comparable, and equal values
// give equal results.
type TopicAccess interface {
	MayDescribe(topic string) bool
}

// Ticket identifies a request that awaits its response. Zero means no request.
type Ticket uint64

// Reply is the response to the request with the given Ticket.
type Reply struct {
	Ticket   Ticket
	Response kmsg.Response
}

// Save asks the caller to write Value as the group's metadata record, and to report the result with
// Group.Saved.
type Save struct {
	ID    uint64
	Value []byte
}

// Effects are the results of a call, in order.
type Effects struct {
	Replies []Reply
	Saves   []Save
}

// Group is one group. Its methods take the present time, which does not go backwards.
//
// Invariants: index, statics and pending agree with members; joining counts the members whose join waits;
// outside of Empty and Dead there is a leader among the members once a generation was begun.
type Group struct {
	settings *Settings
	id       string

	state        State
	since        time.Time // when the group entered its state
	protocolType string    // "" for a group that only keeps offsets
	protocol     string    // chosen for this generation
	generation   int32
	leader       string
	topics       map[string]struct{} // subscribed topics; nil if unknown

	members  []*member // in the order in which they came
	index    map[string]*member
	statics  map[string]string    // instance id → member id
	pending  map[string]time.Time // expiry of the member ids that have not joined yet
	unsynced map[string]struct{}  // members of this generation whose sync has not come

	joinBy         time.Time     // when the rebalance under way ends; zero: when all have joined
	grace          time.Duration // how much longer the initial delay may be extended
	arrived        bool          // a member joined during the initial delay
	initial        bool          // the rebalance under way is an initial one
	syncBy         time.Time     // when members that have not synced are dropped; zero: not waiting
	rebalanceBy    time.Time     // when an unbalanced adopted group rebalances; zero: never
	saves          map[uint64]pendingSave
	lastSave       uint64
	left           bool // the current call has removed members
	needsRebalance bool // the members must rejoin; this is stored, see record

	out Effects
	membership.Causes
}

// member is one member of a group.
type member struct {
	id         string
	instance   *string
	client     Client
	session    time.Duration
	rebalance  time.Duration
	protocols  []kmsg.JoinGroupRequestProtocol
	assignment []byte

	join     Ticket // its pending JoinGroup, or 0
	sync     Ticket // its pending SyncGroup, or 0
	fresh    bool   // it has never finished a join
	deadline time.Time
}

// New returns an empty group.
func New(id string, settings *Settings, now time.Time) *Group {
	return &Group{settings: settings, id: id, since: now}
}

// State returns the state of the group.
func (g *Group) State() State { return g.state }

// Since returns when the group came into its state.
func (g *Group) Since() time.Time { return g.since }

// ProtocolType returns the protocol type of the members, "" if the group only keeps offsets.
func (g *Group) ProtocolType() string { return g.protocolType }

// Vacant reports whether the group has no members and nobody is about to join.
func (g *Group) Vacant() bool { return len(g.members) == 0 && len(g.pending) == 0 && len(g.saves) == 0 }

// MemberBytes returns the memory of the member that has the id or else the instance id, or 0 if none has.
func (g *Group) MemberBytes(id string, instance *string) int64 {
	m := g.index[id]
	if m == nil && instance != nil {
		m = g.index[g.statics[*instance]]
	}
	return capacity.SizeOf(m)
}

// Recorded reports whether the group has been written to the log, or is being written.
func (g *Group) Recorded() bool { return g.generation > 0 }

// Take returns the effects of the calls since the last Take.
func (g *Group) Take() Effects {
	out := g.out
	g.out = Effects{}
	return out
}

func (g *Group) reply(to Ticket, response kmsg.Response) {
	if to != 0 {
		g.out.Replies = append(g.out.Replies, Reply{to, response})
	}
}

func (g *Group) become(state State, now time.Time) { g.state, g.since = state, now }

// SubscribesTo reports whether a member may be consuming a topic. It is true of every topic if the
// subscriptions are unknown.
func (g *Group) SubscribesTo(topic string) bool {
	if g.topics == nil {
		return true
	}
	_, subscribed := g.topics[topic]
	return subscribed
}

// ConsumedTopics returns the topics that the members subscribe to or are assigned. Names may be repeated.
func (g *Group) ConsumedTopics() (names []string) {
	if g.ProtocolType() != ConsumerType {
		return nil
	}
	names = slices.AppendSeq(names, maps.Keys(g.topics))
	for _, m := range g.index {
		var assigned kmsg.ConsumerMemberAssignment
		if assigned.ReadFrom(m.assignment) == nil {
			for _, topic := range assigned.Topics {
				names = append(names, topic.Topic)
			}
		}
	}
	return names
}

// Subscriptions reports whether the subscriptions of the members are known.
func (g *Group) Subscriptions() bool { return g.topics != nil }

// check validates the member id of a request and, if present, its instance id.
func (g *Group) check(id string, instance *string) protocol.Code {
	if instance != nil {
		switch owner, known := g.statics[*instance]; {
		case !known:
			return protocol.UnknownMemberID
		case owner != id:
			return protocol.FencedInstanceID
		}
	}
	if g.index[id] == nil {
		return protocol.UnknownMemberID
	}
	return protocol.None
}

func (g *Group) add(m *member) {
	if g.index == nil {
		g.index, g.statics = map[string]*member{}, map[string]string{}
	}
	if len(g.members) == 0 {
		g.leader = m.id
	}
	g.members = append(g.members, m)
	g.index[m.id] = m
	if m.instance != nil {
		g.statics[*m.instance] = m.id
	}
	delete(g.pending, m.id)
}

// remove removes a member, and fails its pending JoinGroup and SyncGroup with code.
func (g *Group) remove(m *member, code protocol.Code) {
	g.endJoin(m, code)
	g.endSync(m, code)
	delete(g.index, m.id)
	delete(g.unsynced, m.id)
	if m.instance != nil && g.statics[*m.instance] == m.id {
		delete(g.statics, *m.instance)
	}
	kept := make([]*member, 0, len(g.members))
	for _, one := range g.members {
		if one != m {
			kept = append(kept, one)
		}
	}
	g.members = kept
	if g.leader == m.id {
		g.leader = ""
		if len(kept) > 0 {
			g.leader = kept[0].id
		}
	}
}

func (g *Group) endJoin(m *member, code protocol.Code) {
	g.reply(m.join, JoinRefused(code, m.id))
	m.join = 0
}

func (g *Group) endSync(m *member, code protocol.Code) {
	g.reply(m.sync, syncRefused(code))
	m.sync = 0
}

// joining counts the members with a pending JoinGroup.
func (g *Group) joining() int {
	count := 0
	for _, m := range g.members {
		if m.join != 0 {
			count++
		}
	}
	return count
}

// Awaited returns the members that have yet to rejoin, or the leader while it computes the assignment.
func (g *Group) Awaited() (awaited []evidence.Member) {
	for _, m := range g.members {
		if g.state == PreparingRebalance && m.join == 0 || g.state == CompletingRebalance && m.id == g.leader {
			awaited = append(awaited, m.identify())
		}
	}
	return awaited
}

func (m *member) identify() evidence.Member {
	return membership.Identify(m.id, records.OrEmpty(m.instance), m.client.ID, m.client.Host)
}

// renewSession restarts the session timeout of a member.
func (m *member) renewSession(now time.Time) { m.deadline = now.Add(m.session) }

// waits reports whether the member has a pending JoinGroup or SyncGroup, during which it cannot send
// heartbeats.
func (m *member) waits() bool { return m.join != 0 || m.sync != 0 }
