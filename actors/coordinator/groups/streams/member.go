package streams

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// member is one member of a group: a thread of a process. It is immutable; a change makes another one.
type member struct {
	id        string
	instance  string // group instance id; empty for a dynamic member
	rack      string
	client    classic.Client
	rebalance time.Duration
	topology  int32  // epoch of the topology that it knows
	process   string // process id
	endpoint  *records.Endpoint
	tags      map[string]string

	epoch    int32
	previous int32 // previous epoch, which the member still uses if a response was lost
	state    membership.State
	assigned records.Roles
	revoking records.Roles          // tasks pending revocation
	since    map[records.Task]int32 // epoch in which each active task was assigned
}

// active returns the member's active tasks, including those pending revocation.
func (m *member) active() records.Tasks { return m.assigned.Active.Plus(m.revoking.Active) }

// replicas returns the member's standby and warm-up tasks, including those pending revocation.
func (m *member) replicas() records.Tasks { return m.assigned.Replicas().Plus(m.revoking.Replicas()) }

// reconciledTo reports whether the member has its part of the target of an epoch.
func (m *member) reconciledTo(epoch int32) bool {
	return m.state == membership.Stable && m.epoch == epoch
}

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay, but a
// member that joins without an endpoint has none.
func (m *member) withRequest(r *kmsg.StreamsGroupHeartbeatRequest, who classic.Client) *member {
	c := *m
	c.client = who
	if r.InstanceID != nil {
		c.instance = *r.InstanceID
	}
	if r.RackID != nil {
		c.rack = *r.RackID
	}
	if r.RebalanceTimeoutMillis >= 0 {
		c.rebalance = time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond
	}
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
	return m.id == other.id && m.instance == other.instance && m.client == other.client &&
		m.rebalance == other.rebalance && m.hasEndpointOf(other) && m.sameAssignorInput(other)
}

// sameAssignorInput reports whether m and other agree in all fields that affect the task assignment.
func (m *member) sameAssignorInput(other *member) bool {
	return m.process == other.process && m.rack == other.rack && m.topology == other.topology &&
		maps.Equal(m.tags, other.tags)
}

func (m *member) hasEndpointOf(other *member) bool {
	if m.endpoint == nil || other.endpoint == nil {
		return m.endpoint == other.endpoint
	}
	return *m.endpoint == *other.endpoint
}

// sameAssignment reports whether m and other have the same epochs, state and current assignment.
func (m *member) sameAssignment(other *member) bool {
	return m.epoch == other.epoch && m.previous == other.previous && m.state == other.state &&
		m.assigned.Equal(other.assigned) && m.revoking.Equal(other.revoking)
}

// withAssignment returns a copy of the member with the given epoch, state and tasks. A member that has not
// learned its latest epoch may still commit for tasks that it already had in its old one.
func (m *member) withAssignment(epoch int32, state membership.State, assigned, revoking records.Roles,
) *member {
	c := *m
	if c.epoch != epoch {
		c.previous, c.epoch = c.epoch, epoch
	}
	c.state, c.assigned, c.revoking = state, assigned, revoking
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

func (m *member) identify() evidence.Member {
	return membership.Identify(m.id, m.instance, m.client.ID, m.client.Host)
}
