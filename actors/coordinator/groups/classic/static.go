package classic

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// rejoinStatic replaces a static member with its successor, which has the same instance id and a new member
// id (KIP-345). The previous member id is fenced. The members keep the current assignment unless it no longer
// fits. One case does not trigger a rebalance, as in Kafka: a topic that only the successor subscribes to is
// read by nobody until something else does.
func (g *Group) rejoinStatic(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket, m *member,
	id string,
) {
	before := *m
	wasLeader := g.leader == m.id
	g.rename(m, id)
	m.set(client, r)
	m.renewSession(now)
	switch {
	case g.state == Stable && g.selectProtocol() == g.protocol && maps.Equal(g.subscriptions(), g.topics) &&
		!g.awaitsRevocation(&before):
		response := g.staticRejoinResponse(m, r.Version, wasLeader, before.id)
		g.save(pendingSave{kind: savesStaticRejoin, ticket: t, response: response, now: id, before: &before})
	case g.state == Stable, g.state == CompletingRebalance:
		m.join = t
		g.NoteCause(g.generation, m.identify(), evidence.Rejoined, r.Reason)
		g.prepareRebalance(now)
	default:
		m.join = t
		g.maybeCompleteJoin(now)
	}
}

// awaitsRevocation reports whether m owned a partition, when it last joined, that is now assigned to nobody.
// In a cooperative rebalance (KIP-429), m revokes that partition and rejoins, and only this second rebalance
// assigns the partition. A restarted member has nothing to revoke, so it would never rejoin.
func (g *Group) awaitsRevocation(m *member) bool {
	var subscription kmsg.ConsumerMemberMetadata
	if g.protocolType != ConsumerType || subscription.ReadFrom(m.metadata(g.protocol)) != nil {
		return false
	}
	type partition struct {
		topic string
		index int32
	}
	unassigned := map[partition]bool{}
	for _, owned := range subscription.OwnedPartitions {
		for _, index := range owned.Partitions {
			unassigned[partition{owned.Topic, index}] = true
		}
	}
	// Usually m has kept all its partitions, and no other assignment has to be decoded.
	for _, other := range append([]*member{m}, g.members...) {
		var assignment kmsg.ConsumerMemberAssignment
		if len(unassigned) == 0 || assignment.ReadFrom(other.assignment) != nil {
			continue
		}
		for _, assigned := range assignment.Topics {
			for _, index := range assigned.Partitions {
				delete(unassigned, partition{assigned.Topic, index})
			}
		}
	}
	return len(unassigned) > 0
}

// rename gives a member another id. Requests that wait under the old one are fenced.
func (g *Group) rename(m *member, id string) {
	g.endJoin(m, protocol.FencedInstanceID)
	g.endSync(m, protocol.FencedInstanceID)
	delete(g.index, m.id)
	if _, missing := g.unsynced[m.id]; missing {
		delete(g.unsynced, m.id)
		g.unsynced[id] = struct{}{}
	}
	if g.leader == m.id {
		g.leader = id
	}
	m.id = id
	g.index[id] = m
	g.statics[*m.instance] = id
}

// staticRejoinResponse returns the JoinGroup response for a static member that keeps the current assignment.
// If it is the leader, learning that would make it compute a new assignment: from version 9 on it is told to
// skip that (KIP-814); before, it is told that another member leads.
func (g *Group) staticRejoinResponse(m *member, version int16, leads bool, before string,
) *kmsg.JoinGroupResponse {
	response := g.joined(m)
	switch {
	case leads && version >= skipsAssignment:
		response.SkipAssignment = true
		response.Members = g.memberList()
	case leads:
		response.LeaderID = before
	}
	return response
}

// onStaticRejoinSaved responds to a rejoining static member when its write has ended. If the write failed,
// the replacement is rolled back.
func (g *Group) onStaticRejoinSaved(now time.Time, s pendingSave, code protocol.Code) {
	if code == protocol.None {
		g.reply(s.ticket, s.response)
		return
	}
	g.reply(s.ticket, JoinRefused(code, ""))
	if m := g.index[s.now]; m != nil {
		if !m.waits() && g.index[s.before.id] == nil {
			g.rename(m, s.before.id)
			m.client, m.protocols = s.before.client, s.before.protocols
			m.session, m.rebalance = s.before.session, s.before.rebalance
			m.renewSession(now)
		}
	}
}
