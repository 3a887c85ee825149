package streams

import (
	"bytes"
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// Answer is a heartbeat response, with what the request handler needs to complete it.
type Answer struct {
	*kmsg.StreamsGroupHeartbeatResponse
	// Create lists the missing internal topics. The request handler creates them if the client is authorized.
	Create []InternalTopic
	// Topology is the group's, whose topics the answer may name. It is nil if the answer names no topics.
	Topology *records.Topology
}

// Heartbeat handles a StreamsGroupHeartbeat that Check has accepted.
func (g *Group) Heartbeat(now time.Time, who classic.Client, r *kmsg.StreamsGroupHeartbeatRequest,
	topics Topics,
) *Answer {
	if r.MemberEpoch < 0 {
		return g.leaveByHeartbeat(r)
	}
	owned := ownedBy(r)
	from, err := g.Admit(r.MemberID, r.InstanceID, r.MemberEpoch, g.settings.MaxSize, func(m *member) bool {
		return owned != nil && owned.Minus(m.Assigned.Plus(m.Revoking)).Empty()
	})
	if err != nil {
		return Refused(err)
	}
	topology, err := g.topologyWith(r)
	if err != nil {
		return Refused(err)
	}
	p, err := g.planFor(topology, topics)
	if err == nil {
		err = p.checkTasks(owned)
	}
	if err != nil {
		return Refused(err)
	}
	if g.needsFullReport(r, from.Member) {
		g.RenewSession(now, from.Member, g.settings.Session)
		return Refused(protocol.Errorf(protocol.CoordinatorLoadInProgress,
			"The coordinator does not know yet what member %s has.", from.Member.ID))
	}
	m := g.advance(now, from, from.Member.withRequest(r, who), topology, r, p)
	if r.ShutdownApplication && g.shutdown == "" {
		g.shutdown = m.ID
	}
	g.RenewSession(now, m, g.settings.Session)
	awaited := m.State == membership.Unrevoked || len(g.unacknowledged(m)) > 0
	g.WatchRevocation(now, from.Member, m, awaited)
	return g.answer(now, from, m, r, p)
}

// Refused returns the heartbeat response that carries err.
func Refused(err error) *Answer {
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
	return &Answer{StreamsGroupHeartbeatResponse: response}
}

// topologyWith returns the topology that applies after a request: the group's topology, or that of the
// request if the group is empty.
func (g *Group) topologyWith(r *kmsg.StreamsGroupHeartbeatRequest) (*records.Topology, error) {
	switch {
	case r.Topology == nil && g.topology == nil:
		return nil, protocol.Errorf(protocol.UnknownMemberID,
			"Group %s has no topology; its members have to join again.", g.ID)
	case r.Topology == nil || g.topology != nil && r.Topology.Epoch < g.topology.Epoch && g.Size() > 0:
		return g.topology, nil
	}
	joins := inOrder(r.Topology)
	switch {
	case g.topology != nil && same(joins, g.topology):
		return g.topology, nil
	case g.Size() > 0:
		return nil, protocol.Errorf(protocol.InvalidRequest, "Topology updates are not supported yet.")
	}
	return joins, nil
}

func same(a, b *records.Topology) bool {
	return bytes.Equal(records.StreamsTopologyValue(a), records.StreamsTopologyValue(b))
}

// answer builds the response to a successful heartbeat.
func (g *Group) answer(now time.Time, from admitted, m *member, r *kmsg.StreamsGroupHeartbeatRequest, p *plan,
) *Answer {
	response := kmsg.NewPtrStreamsGroupHeartbeatResponse()
	response.MemberID, response.MemberEpoch = m.ID, m.Epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, m, p).Milliseconds())
	response.TaskOffsetIntervalMillis = int32(g.settings.OffsetsEvery.Milliseconds())
	response.AcceptableRecoveryLag = g.settings.AcceptableLag
	response.AcceptableRecoveryLagLegacy = int32(min(g.settings.AcceptableLag, math.MaxInt32))
	changed := !m.Assigned.Equal(from.Member.Assigned)
	owned := ownedBy(r)
	if r.MemberEpoch == 0 || from.Missed || changed || owned != nil && !owned.Equal(m.Assigned) {
		response.ActiveTasks = taskIDs(m.Assigned.Active)
		response.StandbyTasks = taskIDs(m.Assigned.Standby)
		response.WarmupTasks = taskIDs(m.Assigned.Warmup)
	}
	if !m.hasEndpointOf(from.Member) || m.endpoint != nil && changed {
		g.endpoints++
	}
	response.EndpointInformationEpoch = g.endpoints
	if r.EndpointInformationEpoch != g.endpoints {
		response.PartitionsByUserEndpoint = g.partitionsByEndpoint(p)
	}
	response.Status = g.statuses(now, m, r.Version, p)
	return &Answer{response, p.create, g.topology}
}

// interval returns the heartbeat interval for a response. It is shortened for a member without tasks that
// waits for the next target assignment.
//
// The interval is never shortened while source topics are missing. Kafka Streams waits for them for twice the
// interval that comes with that status, and then ends the application (KAFKA-19521).
func (g *Group) interval(now time.Time, m *member, p *plan) time.Duration {
	if p.problem != nil && p.problem.StatusCode == missingSources {
		return g.settings.Heartbeat
	}
	if g.GroupEpoch > g.TargetEpoch && m.Assigned.Empty() {
		return min(g.assignmentDelay(now)+time.Millisecond, g.settings.Heartbeat)
	}
	return g.settings.Heartbeat
}

// statuses returns the status list of a heartbeat response. An empty list clears the member's earlier
// statuses.
func (g *Group) statuses(now time.Time, m *member, version int16, p *plan,
) []kmsg.StreamsGroupHeartbeatResponseStatus {
	scratch := &plan{}
	list := []kmsg.StreamsGroupHeartbeatResponseStatus{}
	tell := func(code int8, format string, args ...any) {
		scratch.fail(code, format, args...)
		list = append(list, *scratch.problem)
	}
	if m.topology < g.topology.Epoch {
		tell(staleTopology, "The member's topology epoch %d is behind the group's topology epoch %d.",
			m.topology, g.topology.Epoch)
	}
	if g.GroupEpoch > g.TargetEpoch && m.Assigned.Empty() && g.assignmentDelay(now) > 0 {
		tell(assignmentDelayed, "Assignment delayed, so that further members can join.")
	}
	if p.problem != nil {
		list = append(list, *p.problem)
	}
	if g.shutdown != "" {
		tell(shutDown, "Streams group member %s encountered a fatal error and requested a shutdown for the entire "+
			"application.", g.shutdown)
	}
	var lacks []string
	for _, key := range g.settings.Tags {
		if _, has := m.tags[key]; !has {
			lacks = append(lacks, key)
		}
	}
	if len(lacks) > 0 && version >= tagsKnownInVersion {
		tell(missingClientTags, "Missing required client tags for rack-aware standby assignment: [%s]. "+
			"Configure them via 'client.tag.<tagKey>' in your Streams config.", strings.Join(lacks, ", "))
	}
	return list
}

// taskIDs converts tasks to their wire form. The result is never nil.
func taskIDs(tasks records.Tasks) []kmsg.TaskIDs {
	list := []kmsg.TaskIDs{}
	for _, part := range tasks.BySubtopology() {
		one := kmsg.TaskIDs{SubtopologyID: part[0].Subtopology}
		for _, t := range part {
			one.Partitions = append(one.Partitions, t.Partition)
		}
		list = append(list, one)
	}
	return list
}
