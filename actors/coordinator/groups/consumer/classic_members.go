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
	if code == protocol.None && from.Member == nil {
		return classic.JoinRefused(protocol.MemberIDRequired, g.settings.NewID())
	}
	if code != protocol.None {
		return classic.JoinRefused(code, r.MemberID)
	}
	subscription, err := subscriptionOf(r.Protocols[0].Metadata)
	if err != nil {
		return classic.JoinRefused(protocol.UnknownServerError, r.MemberID)
	}
	next := from.Member.withJoin(r, who, subscription)
	has := ownedPartitions{owned: ownedByName(subscription.OwnedPartitions, topics), idle: true}
	m := g.advance(now, from, next, has, topics)
	g.RenewSession(now, m, g.settings.Session)
	timers := g.Timers(m.ID)
	timers.Join, timers.Rebalance, timers.Sync = time.Time{}, time.Time{}, g.SetDeadline(now.Add(m.Rebalance))
	if from.Replaces != nil && from.Replaces.Classic == nil && g.canDowngrade(nil, g.Size()) {
		g.downgrade(nil, !next.sameSubscription(from.Replaces), topics)
	}
	response := kmsg.NewPtrJoinGroupResponse()
	kind, chosen := classic.ConsumerType, m.Classic.Protocols[0].Name
	response.MemberID, response.Generation = m.ID, m.Epoch
	response.ProtocolType, response.Protocol = &kind, &chosen
	return response
}

// admitClassic returns the member that sends a JoinGroup, which may be new. If it returns neither a member
// nor an error code, the client must first be given a member id (KIP-394).
func (g *Group) admitClassic(r *kmsg.JoinGroupRequest) (admitted, protocol.Code) {
	existing := g.Members.Get(r.MemberID)
	switch {
	case g.CheckRoom(r.MemberID, r.InstanceID, g.settings.MaxSize) != nil:
		return admitted{}, protocol.GroupMaxSizeReached
	case !g.supports(r):
		return admitted{}, protocol.InconsistentGroupProtocol
	case r.MemberID == "" && r.InstanceID == nil && r.Version >= memberIDRequired:
		return admitted{}, protocol.None
	case r.InstanceID == nil && existing != nil:
		return admitted{Member: existing}, protocol.None
	case r.InstanceID == nil:
		return g.withID(g.NewMember(r.MemberID)), protocol.None
	}
	if r.MemberID != "" {
		m, err := g.Find(r.MemberID, r.InstanceID)
		return admitted{Member: m}, protocol.CodeOf(err)
	}
	if static := g.Static(*r.InstanceID); static != nil {
		return g.Successor(static, g.settings.NewID()), protocol.None
	}
	return g.NewMember(g.settings.NewID()), protocol.None
}

// supports reports whether a request offers an assignment protocol that all classic members support.
func (g *Group) supports(r *kmsg.JoinGroupRequest) bool {
	if r.ProtocolType != classic.ConsumerType {
		return false
	}
	return slices.ContainsFunc(r.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		for _, m := range g.Members.All() {
			if m.Classic != nil && !m.supportsProtocol(p.Name) {
				return false
			}
		}
		return true
	})
}

// withJoin returns the member as a JoinGroup describes it.
func (m *member) withJoin(r *kmsg.JoinGroupRequest, who client, s *kmsg.ConsumerMemberMetadata) *member {
	c := *m
	c.ClientID, c.ClientHost, c.names, c.regex = who.ID, who.Host, ordered(s.Topics), ""
	c.SetOptional(r.InstanceID, s.Rack, -1)
	c.Rebalance = time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond
	if r.Version == 0 { // which has no rebalance timeout
		c.Rebalance = time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	}
	c.Classic = &records.ClassicMember{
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
	m, err := g.Find(id, instance)
	switch {
	case err != nil:
		return nil, protocol.CodeOf(err)
	case m.Classic == nil:
		return nil, protocol.UnknownMemberID
	case m.Epoch != generation:
		return nil, protocol.IllegalGeneration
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
		r.Protocol != nil && *r.Protocol != m.Classic.Protocols[0].Name:
		code = protocol.InconsistentGroupProtocol
	case g.GroupEpoch > m.Epoch && m.State != membership.Unrevoked:
		g.expectJoin(now, m)
		code = protocol.RebalanceInProgress
	}
	if code != protocol.None {
		response.ErrorCode = int16(code)
		return response
	}
	g.Timers(m.ID).Sync = time.Time{}
	g.RenewSession(now, m, g.settings.Session)
	response.ProtocolType, response.Protocol = r.ProtocolType, r.Protocol
	response.MemberAssignment = encodeAssignment(m.Assigned, m.Classic.Protocols[0].Metadata, topics)
	return response
}

// expectJoin gives a classic member the time of its rebalance timeout to join again.
func (g *Group) expectJoin(now time.Time, m *member) {
	if timers := g.Timers(m.ID); timers.Join.IsZero() {
		timers.Join = g.SetDeadline(now.Add(m.Rebalance))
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
	g.RenewSession(now, m, g.settings.Session)
	g.refresh(now, topics, false, nil)
	if m.Epoch < g.GroupEpoch || m.State == membership.Unrevoked ||
		m.State == membership.Unreleased && !g.waits(m) {
		g.expectJoin(now, m)
		return protocol.RebalanceInProgress
	}
	return protocol.None
}

// Leave handles a LeaveGroup, by which classic members leave, and by which an administrator removes members
// of either protocol. A KIP-848 member learns of its removal at its next heartbeat.
func (g *Group) Leave(r *kmsg.LeaveGroupRequest, topics Topics) *kmsg.LeaveGroupResponse {
	response := kmsg.NewPtrLeaveGroupResponse()
	before, classicMembers := g.Size(), g.classicMembers
	if r.Version < leavesInBatch {
		response.ErrorCode = int16(g.leaveNamed(r.MemberID, nil))
	}
	for _, one := range r.Members {
		answer := kmsg.NewLeaveGroupResponseMember()
		answer.MemberID, answer.InstanceID = one.MemberID, one.InstanceID // clients match on these
		answer.ErrorCode = int16(g.leaveNamed(one.MemberID, one.InstanceID))
		response.Members = append(response.Members, answer)
	}
	left, leftClassic := before-g.Size(), classicMembers-g.classicMembers
	switch {
	case left == 0:
	case left > leftClassic && g.Size() > 0 && g.canDowngrade(nil, g.Size()):
		g.downgrade(nil, true, topics)
	default:
		g.afterRemoval(topics)
	}
	return response
}

// leaveNamed removes one member. An admin client may identify a static member by its instance id alone.
func (g *Group) leaveNamed(id string, instance *string) protocol.Code {
	if instance != nil && id == "" && g.Static(*instance) != nil {
		id = g.Static(*instance).ID
	}
	m, err := g.Find(id, instance)
	if err == nil {
		g.NoteCause(g.GroupEpoch, m.Identify(), evidence.Left, nil)
		g.Erase(m)
	}
	return protocol.CodeOf(err)
}
