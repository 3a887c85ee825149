package classic

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// Exported is the state of a classic consumer group during an upgrade to, or a downgrade from, the KIP-848
// protocol.
type Exported struct {
	Generation int32
	Members    []ExportedMember
	Rebalance  bool // the members have to join again, since some partition has no owner
	Uneven     bool // every partition has an owner, but the assignment may be unbalanced
}

// ExportedMember is a member of an Exported group. Subscription is its metadata for the group's selected
// protocol.
type ExportedMember struct {
	ID           string
	Instance     *string
	Client       Client
	Session      time.Duration
	Rebalance    time.Duration
	Protocols    []kmsg.JoinGroupRequestProtocol
	Subscription []byte
	Assignment   []byte
}

// Consumers reports whether the members are Kafka consumers, whose subscriptions and assignments can be read.
func (g *Group) Consumers() bool { return g.protocolType == ConsumerType }

// Size returns the number of members.
func (g *Group) Size() int { return len(g.members) }

// Generation returns the current generation id.
func (g *Group) Generation() int32 { return g.generation }

// Export returns the group's state for an upgrade to the KIP-848 protocol.
func (g *Group) Export() Exported {
	exported := Exported{Generation: g.generation}
	for _, m := range g.members {
		one := ExportedMember{
			ID: m.id, Instance: m.instance, Client: m.client, Session: m.session, Rebalance: m.rebalance,
			Protocols: m.protocols, Subscription: m.metadata(g.protocol), Assignment: m.assignment,
		}
		if g.protocol == "" { // its first rebalance is under way
			one.Subscription = m.protocols[0].Metadata
		}
		exported.Members = append(exported.Members, one)
	}
	return exported
}

// Interrupt fails all pending JoinGroup and SyncGroup requests with REBALANCE_IN_PROGRESS, so that the
// members rejoin.
func (g *Group) Interrupt() {
	for _, m := range g.members {
		g.endJoin(m, protocol.RebalanceInProgress)
		g.endSync(m, protocol.RebalanceInProgress)
	}
}

// maxUnbalancedTime is how long a downgraded group may keep an unbalanced assignment before it rebalances.
// Downgrades happen during a rolling restart of the members, in which static members rejoin without a
// rebalance.
const maxUnbalancedTime = 10 * time.Minute

// Adopt returns a group with the members and assignments given, and its record for the log. It is stable
// until Begin is called.
func Adopt(id string, from Exported, settings *Settings, now time.Time) (*Group, []byte) {
	g := New(id, settings, now)
	g.protocolType, g.generation = ConsumerType, from.Generation
	for i := range from.Members {
		one := &from.Members[i]
		m := &member{
			id: one.ID, instance: one.Instance, client: one.Client, session: one.Session, rebalance: one.Rebalance,
			protocols: one.Protocols, assignment: one.Assignment,
		}
		m.renewSession(now)
		g.add(m)
	}
	g.protocol = g.selectProtocol()
	g.topics = g.subscriptions()
	g.become(Stable, now)
	g.needsRebalance = from.Rebalance
	if from.Uneven {
		g.rebalanceBy = now.Add(maxUnbalancedTime)
	}
	return g, g.record(nil)
}

// Begin is called when the record of an adopted group is committed. It starts a rebalance if the group needs
// one.
func (g *Group) Begin(now time.Time) {
	if g.needsRebalance {
		g.prepareRebalance(now)
	}
}
