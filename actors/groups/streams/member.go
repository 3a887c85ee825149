package streams

import (
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// member is one member of a group: a thread of a process. It is immutable; a change makes another one.
type member struct {
	id        string
	instance  string // empty: it is dynamic
	rack      string
	client    classic.Client
	rebalance time.Duration
	topology  int32  // epoch of the topology that it knows
	process   string // that it is part of
	endpoint  *records.Endpoint
	tags      map[string]string

	epoch    int32
	previous int32 // its epoch before, which it may still have if an answer was lost
	state    membership.State
	assigned records.Roles
	revoking records.Roles          // tasks that it has to give back
	since    map[records.Task]int32 // the epoch in which it got each of its active tasks
}

// active are the tasks that nobody else may have active.
func (m *member) active() records.Tasks { return m.assigned.Active.Plus(m.revoking.Active) }

// copies are the tasks of which it may have a copy.
func (m *member) copies() records.Tasks { return m.assigned.Copies().Plus(m.revoking.Copies()) }

// reconciledTo tells whether the member has its part of the target of an epoch.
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

// saysTheSame tells whether the metadata records of both are the same.
func (m *member) saysTheSame(other *member) bool {
	return m.id == other.id && m.instance == other.instance && m.client == other.client &&
		m.rebalance == other.rebalance && m.hasEndpointOf(other) && m.worksLike(other)
}

// worksLike tells whether both would get the same tasks.
func (m *member) worksLike(other *member) bool {
	return m.process == other.process && m.rack == other.rack && m.topology == other.topology &&
		maps.Equal(m.tags, other.tags)
}

func (m *member) hasEndpointOf(other *member) bool {
	if m.endpoint == nil || other.endpoint == nil {
		return m.endpoint == other.endpoint
	}
	return *m.endpoint == *other.endpoint
}

// has tells whether two members are equally far and have the same.
func (m *member) has(other *member) bool {
	return m.epoch == other.epoch && m.previous == other.previous && m.state == other.state &&
		m.assigned.Equal(other.assigned) && m.revoking.Equal(other.revoking)
}

// in returns the member in an epoch, with its tasks then. A member that has not heard of its newest epoch may
// still commit for tasks that it already had in its old one.
func (m *member) in(epoch int32, state membership.State, assigned, revoking records.Roles) *member {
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
