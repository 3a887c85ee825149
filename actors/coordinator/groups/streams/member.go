package streams

import (
	"maps"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// member is one member of a group: a thread of a process. It is immutable; a change makes another one.
type member struct {
	membership.Member[records.Roles]
	topology int32  // epoch of the topology that it knows
	process  string // process id
	endpoint *records.Endpoint
	tags     map[string]string
	since    map[records.Task]int32 // epoch in which each active task was assigned
}

// active returns the member's active tasks, including those pending revocation.
func (m *member) active() records.Tasks { return m.Assigned.Active.Plus(m.Revoking.Active) }

// replicas returns the member's standby and warm-up tasks, including those pending revocation.
func (m *member) replicas() records.Tasks { return m.Assigned.Replicas().Plus(m.Revoking.Replicas()) }

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay, but a
// member that joins without an endpoint has none.
func (m *member) withRequest(r *kmsg.StreamsGroupHeartbeatRequest, who classic.Client) *member {
	c := *m
	c.ClientID, c.ClientHost = who.ID, who.Host
	c.SetOptional(r.InstanceID, r.RackID, r.RebalanceTimeoutMillis)
	if r.Topology != nil {
		c.topology = r.Topology.Epoch
	}
	if r.ProcessID != nil {
		c.process = *r.ProcessID
	}
	if r.UserEndpoint != nil {
		c.endpoint = &records.Endpoint{Host: r.UserEndpoint.Host, Port: r.UserEndpoint.Port}
	} else if r.MemberEpoch == 0 {
		c.endpoint = nil
	}
	if r.ClientTags != nil {
		c.tags = make(map[string]string, len(r.ClientTags))
		for _, tag := range r.ClientTags {
			c.tags[tag.Key] = tag.Value
		}
	}
	return &c
}

// sameMetadata reports whether m and other have the same metadata record.
func (m *member) sameMetadata(other *member) bool {
	return m.SameIdentity(&other.Member) && m.hasEndpointOf(other) && m.sameAssignorInput(other)
}

// sameAssignorInput reports whether m and other agree in all fields that affect the task assignment.
func (m *member) sameAssignorInput(other *member) bool {
	return m.process == other.process && m.Rack == other.Rack && m.topology == other.topology &&
		maps.Equal(m.tags, other.tags)
}

func (m *member) hasEndpointOf(other *member) bool {
	if m.endpoint == nil || other.endpoint == nil {
		return m.endpoint == other.endpoint
	}
	return *m.endpoint == *other.endpoint
}

// withAssignment returns a copy of the member with the given epoch, state and tasks. A member that has not
// learned its latest epoch may still commit for tasks that it already had in its old one.
func (m *member) withAssignment(epoch int32, state membership.State, assigned, revoking records.Roles,
) *member {
	c := *m
	c.SetAssignment(epoch, state, assigned, revoking)
	c.since = map[records.Task]int32{}
	for _, t := range c.active() {
		first, had := m.since[t]
		if !had {
			first = epoch
		}
		c.since[t] = first
	}
	return &c
}
