package consumer

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// memberIDRequired is the first version of JoinGroup whose clients join with the id that they were given
// (KIP-394). leavesInBatch is the first of LeaveGroup that names several members.
const (
	memberIDRequired = 4
	leavesInBatch    = 3
)

// Join handles a JoinGroup in a group that has members. The caller has validated the session timeout.
func (g *Group) Join(now time.Time, who client, r *kmsg.JoinGroupRequest, topics Topics,
) *kmsg.JoinGroupResponse {
	from, code := g.admitClassic(r)
	if code == protocol.None && from.m == nil {
		return classic.JoinRefused(protocol.MemberIDRequired, g.settings.NewID())
	}
	if code != protocol.None {
		return classic.JoinRefused(code, r.MemberID)
	}
	subscription, err := subscriptionOf(r.Protocols[0].Metadata)
	if err != nil {
		return classic.JoinRefused(protocol.UnknownServerError, r.MemberID)
	}
	next := from.m.withJoin(r, who, subscription)
	has := ownedPartitions{owned: ownedByName(subscription.OwnedPartitions, topics), idle: true}
	m := g.advance(now, from, next, has, topics)
	g.renewSession(now, m)
	timers := g.timersOf(m.id)
	timers.join, timers.rebalance, timers.sync = time.Time{}, time.Time{}, g.SetDeadline(now.Add(m.rebalance))
	if from.replaces != nil && from.replaces.classic == nil && g.canDowngrade(nil, len(g.members)) {
		g.downgrade(nil, !next.sameSubscription(from.replaces), topics)
	}
	response := kmsg.NewPtrJoinGroupResponse()
	kind, chosen := classic.ConsumerType, m.classic.Protocols[0].Name
	response.MemberID, response.Generation = m.id, m.epoch
	response.ProtocolType, response.Protocol = &kind, &chosen
	return response
}

// admitClassic returns the member that sends a JoinGroup, which may be new. If it returns neither a member
// nor an error code, the client must first be given a member id (KIP-394).
func (g *Group) admitClassic(r *kmsg.JoinGroupRequest) (admitted, protocol.Code) {
	existing := g.members[r.MemberID]
	switch {
	case g.full(r.MemberID, r.InstanceID):
		return admitted{}, protocol.GroupMaxSizeReached
	case !g.supports(r):
		return admitted{}, protocol.InconsistentGroupProtocol
	case r.MemberID == "" && r.InstanceID == nil && r.Version >= memberIDRequired:
		return admitted{}, protocol.None
	case r.InstanceID == nil && existing != nil:
		return admitted{m: existing}, protocol.None
	case r.InstanceID == nil:
		return g.admitNew(r.MemberID), protocol.None
	}
	static := g.members[g.statics[*r.InstanceID]]
	switch {
	case r.MemberID == "" && static == nil:
		return g.admitNew(""), protocol.None
	case r.MemberID == "":
		return g.successor(static, ""), protocol.None
	case static == nil:
		return admitted{}, protocol.UnknownMemberID
	case static.id != r.MemberID:
		return admitted{}, protocol.FencedInstanceID
	}
	return admitted{m: static}, protocol.None
}

// supports reports whether a request offers an assignment protocol that all classic members support.
func (g *Group) supports(r *kmsg.JoinGroupRequest) bool {
	if r.ProtocolType != classic.ConsumerType {
		return false
	}
	return slices.ContainsFunc(r.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		for _, m := range g.members {
			if m.classic != nil && !m.supportsProtocol(p.Name) {
				return false
			}
		}
		return true
	})
}

// withJoin returns the member as a JoinGroup describes it.
func (m *member) withJoin(r *kmsg.JoinGroupRequest, who client, s *kmsg.ConsumerMemberMetadata) *member {
	c := *m
	c.client, c.names, c.regex = who, ordered(s.Topics), ""
	if r.InstanceID != nil {
		c.instance = *r.InstanceID
	}
	if s.Rack != nil {
		c.rack = *s.Rack
	}
	c.rebalance = time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond
	if r.Version == 0 { // which has no rebalance timeout
		c.rebalance = time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	}
	c.classic = &records.ClassicMember{
		SessionMillis: r.SessionTimeoutMillis, Protocols: protocolsOf(r.Protocols),
	}
	return &c
}

func protocolsOf(list []kmsg.JoinGroupRequestProtocol) []records.ClassicProtocol {
	protocols := make([]records.ClassicProtocol, 0, len(list))
	for _, p := range list {
		protocols = append(protocols, records.ClassicProtocol{Name: p.Name, Metadata: p.Metadata})
	}
	return protocols
}

func subscriptionOf(metadata []byte) (*kmsg.ConsumerMemberMetadata, error) {
	s := kmsg.NewConsumerMemberMetadata()
	err := s.ReadFrom(metadata)
	return &s, err
}

func ownedByName(owned []kmsg.ConsumerMemberMetadataOwnedPartition, topics Topics) records.Partitions {
	lists := map[records.TopicID][]int32{}
	for i := range owned {
		if topic, exists := topics.Topic(owned[i].Topic); exists {
			lists[topic.ID] = append(lists[topic.ID], owned[i].Partitions...)
		}
	}
	return records.PartitionsOf(lists)
}

// classicMember finds the member that a classic request comes from, in its generation.
func (g *Group) classicMember(id string, instance *string, generation int32) (*member, protocol.Code) {
	m, code := g.named(id, instance)
	switch {
	case code != protocol.None:
		return nil, code
	case m.classic == nil:
		return nil, protocol.UnknownMemberID
	case m.epoch != generation:
		return nil, protocol.IllegalGeneration
	}
	return m, protocol.None
}

// named finds a member by its id and, where it is given, its instance.
func (g *Group) named(id string, instance *string) (*member, protocol.Code) {
	m := g.members[id]
	if instance != nil {
		m = g.members[g.statics[*instance]]
		if m != nil && m.id != id {
			return nil, protocol.FencedInstanceID
		}
	}
	if m == nil {
		return nil, protocol.UnknownMemberID
	}
	return m, protocol.None
}

// Sync handles a SyncGroup. The response has the member's current assignment.
func (g *Group) Sync(now time.Time, r *kmsg.SyncGroupRequest, topics Topics) *kmsg.SyncGroupResponse {
	response := kmsg.NewPtrSyncGroupResponse()
	response.MemberAssignment = []byte{}
	m, code := g.classicMember(r.MemberID, r.InstanceID, r.Generation)
	switch {
	case code != protocol.None:
	case r.ProtocolType != nil && *r.ProtocolType != classic.ConsumerType,
		r.Protocol != nil && *r.Protocol != m.classic.Protocols[0].Name:
		code = protocol.InconsistentGroupProtocol
	case g.epoch > m.epoch && m.state != membership.Unrevoked:
		g.expectJoin(now, m)
		code = protocol.RebalanceInProgress
	}
	if code != protocol.None {
		response.ErrorCode = int16(code)
		return response
	}
	g.timersOf(m.id).sync = time.Time{}
	g.renewSession(now, m)
	response.ProtocolType, response.Protocol = r.ProtocolType, r.Protocol
	response.MemberAssignment = encodeAssignment(m.assigned, m.classic.Protocols[0].Metadata, topics)
	return response
}

// expectJoin gives a classic member the time of its rebalance timeout to join again.
func (g *Group) expectJoin(now time.Time, m *member) {
	if timers := g.timersOf(m.id); timers.join.IsZero() {
		timers.join = g.SetDeadline(now.Add(m.rebalance))
	}
}

// ClassicHeartbeat handles the heartbeat of a classic member and returns its code. The member has to rejoin
// if there is a newer epoch, if it has to revoke partitions, or if one that it waits for is free. It also
// checks for new topics, since nothing else may do that while there are only classic members.
func (g *Group) ClassicHeartbeat(now time.Time, r *kmsg.HeartbeatRequest, topics Topics) protocol.Code {
	m, code := g.classicMember(r.MemberID, r.InstanceID, r.Generation)
	if code != protocol.None {
		return code
	}
	g.renewSession(now, m)
	g.refresh(now, topics, false, nil)
	if m.epoch < g.epoch || m.state == membership.Unrevoked || m.state == membership.Unreleased && !g.waits(m) {
		g.expectJoin(now, m)
		return protocol.RebalanceInProgress
	}
	return protocol.None
}

// Leave handles a LeaveGroup, by which classic members leave, and by which an administrator removes members
// of either protocol. A KIP-848 member learns of its removal at its next heartbeat.
func (g *Group) Leave(r *kmsg.LeaveGroupRequest, topics Topics) *kmsg.LeaveGroupResponse {
	response := kmsg.NewPtrLeaveGroupResponse()
	before, classicMembers := len(g.members), g.classicMembers
	if r.Version < leavesInBatch {
		response.ErrorCode = int16(g.leaveNamed(r.MemberID, nil))
	}
	for _, one := range r.Members {
		answer := kmsg.NewLeaveGroupResponseMember()
		answer.MemberID, answer.InstanceID = one.MemberID, one.InstanceID // clients match on these
		answer.ErrorCode = int16(g.leaveNamed(one.MemberID, one.InstanceID))
		response.Members = append(response.Members, answer)
	}
	left, leftClassic := before-len(g.members), classicMembers-g.classicMembers
	switch {
	case left == 0:
	case left > leftClassic && len(g.members) > 0 && g.canDowngrade(nil, len(g.members)):
		g.downgrade(nil, true, topics)
	default:
		g.afterRemoval(topics)
	}
	return response
}

// leaveNamed removes one member. An admin client may identify a static member by its instance id alone.
func (g *Group) leaveNamed(id string, instance *string) protocol.Code {
	if instance != nil && id == "" {
		id = g.statics[*instance]
	}
	m, code := g.named(id, instance)
	if code == protocol.None {
		g.NoteCause(g.epoch, m.identify(), evidence.Left, nil)
		g.erase(m)
	}
	return code
}
