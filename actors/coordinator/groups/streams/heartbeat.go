package streams

import (
	"bytes"
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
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
	from, err := g.admit(r)
	if err != nil {
		return Refused(err)
	}
	topology, err := g.topologyWith(r)
	if err != nil {
		return Refused(err)
	}
	p, err := g.planFor(topology, topics)
	owned := ownedBy(r)
	if err == nil {
		err = p.checkTasks(owned)
	}
	if err != nil {
		return Refused(err)
	}
	if g.needsFullReport(r, from.m) {
		g.renewSession(now, from.m.id)
		return Refused(protocol.Errorf(protocol.CoordinatorLoadInProgress,
			"The coordinator does not know yet what member %s has.", from.m.id))
	}
	m := g.advance(now, from, from.m.withRequest(r, who), topology, r, p)
	if r.ShutdownApplication && g.shutdown == "" {
		g.shutdown = m.id
	}
	g.renewSession(now, m.id)
	g.watchRevocation(now, from.m, m)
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
			"Group %s has no topology; its members have to join again.", g.id)
	case r.Topology == nil || g.topology != nil && r.Topology.Epoch < g.topology.Epoch && len(g.members) > 0:
		return g.topology, nil
	}
	joins := inOrder(r.Topology)
	switch {
	case g.topology != nil && same(joins, g.topology):
		return g.topology, nil
	case len(g.members) > 0:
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
	response.MemberID, response.MemberEpoch = m.id, m.epoch
	response.HeartbeatIntervalMillis = int32(g.interval(now, m, p).Milliseconds())
	response.TaskOffsetIntervalMillis = int32(g.settings.OffsetsEvery.Milliseconds())
	response.AcceptableRecoveryLag = g.settings.AcceptableLag
	response.AcceptableRecoveryLagLegacy = int32(min(g.settings.AcceptableLag, math.MaxInt32))
	changed := !m.assigned.Equal(from.m.assigned)
	owned := ownedBy(r)
	if r.MemberEpoch == 0 || from.missed || changed || owned != nil && !owned.Equal(m.assigned) {
		response.ActiveTasks = taskIDs(m.assigned.Active)
		response.StandbyTasks = taskIDs(m.assigned.Standby)
		response.WarmupTasks = taskIDs(m.assigned.Warmup)
	}
	if !m.hasEndpointOf(from.m) || m.endpoint != nil && changed {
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
	if g.epoch > g.targetEpoch && m.assigned.Empty() {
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
	if g.epoch > g.targetEpoch && m.assigned.Empty() && g.assignmentDelay(now) > 0 {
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
