package consumer

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
)

// member is one member of a group. It is immutable; a change makes another one.
type member struct {
	id        string
	instance  string // empty: it is dynamic
	rack      string
	client    client
	names     []string // topics that it subscribes to, in order
	regex     string   // the same by a regular expression; empty: none
	assignor  string   // that it asks for; empty: any
	rebalance time.Duration
	classic   *records.ClassicMember // nil: it speaks the newer protocol
	regexAccess

	epoch    int32
	previous int32 // its epoch before, which it may still have if an answer was lost
	state    membership.State
	assigned records.Partitions
	revoking records.Partitions // partitions that it has to give back
	since    map[records.TopicID]map[int32]int32
}

// sessionTime is how long a member may be silent.
func (m *member) sessionTime(s *Settings) time.Duration {
	if m.classic != nil {
		return time.Duration(m.classic.SessionMillis) * time.Millisecond
	}
	return s.Session
}

// reconciledTo tells whether the member has its part of the target of an epoch.
func (m *member) reconciledTo(epoch int32) bool {
	return m.state == membership.Stable && m.epoch == epoch
}

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay.
func (m *member) withRequest(r *kmsg.ConsumerGroupHeartbeatRequest, who client) *member {
	c := *m
	c.client, c.classic = client{ID: who.ID, Host: who.Host}, nil
	if r.InstanceID != nil {
		c.instance = *r.InstanceID
	}
	if r.RackID != nil {
		c.rack = *r.RackID
	}
	if r.RebalanceTimeoutMillis >= 0 {
		c.rebalance = time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond
	}
	if r.ServerAssignor != nil {
		c.assignor = *r.ServerAssignor
	}
	if r.SubscribedTopicNames != nil {
		c.names = ordered(r.SubscribedTopicNames)
	}
	if r.SubscribedTopicRegex != nil {
		c.regex = *r.SubscribedTopicRegex
	}
	if c.regex != "" && (c.regex != m.regex || who.Access != m.access) {
		c.access, c.stale = who.Access, true
	}
	return &c
}

func ordered(names []string) []string {
	list := slices.Clone(names)
	slices.Sort(list)
	return slices.Compact(list)
}

// saysTheSame tells whether the metadata records of both are the same.
func (m *member) saysTheSame(other *member) bool {
	return m.id == other.id && m.instance == other.instance && m.rack == other.rack &&
		m.client == other.client && m.assignor == other.assignor && m.rebalance == other.rebalance &&
		m.readsTheSame(other) && sameProtocols(m.classic, other.classic)
}

// readsTheSame tells whether both subscribe to the same.
func (m *member) readsTheSame(other *member) bool {
	return m.regex == other.regex && slices.Equal(m.names, other.names)
}

func sameProtocols(a, b *records.ClassicMember) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.SessionMillis == b.SessionMillis && slices.EqualFunc(a.Protocols, b.Protocols, sameProtocol)
}

func sameProtocol(a, b records.ClassicProtocol) bool {
	return a.Name == b.Name && slices.Equal(a.Metadata, b.Metadata)
}

// has tells whether two members are equally far and have the same.
func (m *member) has(other *member) bool {
	return m.epoch == other.epoch && m.previous == other.previous && m.state == other.state &&
		m.assigned.Equal(other.assigned) && m.revoking.Equal(other.revoking)
}

// in returns the member in an epoch, with its partitions then.
func (m *member) in(epoch int32, state membership.State, assigned, revoking records.Partitions) *member {
	c := *m
	if c.epoch != epoch {
		c.previous, c.epoch = c.epoch, epoch
	}
	c.state, c.assigned, c.revoking = state, assigned, revoking
	c.since = sinceOf(m, assigned.Plus(revoking), epoch)
	return &c
}

// sinceOf returns the epoch in which the member got its partitions. A member that has not heard of its newest
// epoch may still commit for partitions that it already had in its old one (KIP-1251).
func sinceOf(before *member, held records.Partitions, epoch int32) map[records.TopicID]map[int32]int32 {
	since := make(map[records.TopicID]map[int32]int32, len(held))
	for topic, list := range held {
		since[topic] = make(map[int32]int32, len(list))
		for _, index := range list {
			since[topic][index] = epoch
			if first, had := before.since[topic][index]; had {
				since[topic][index] = first
			}
		}
	}
	return since
}

// speaks tells whether a classic member knows a way of assignment.
func (m *member) speaks(name string) bool {
	return m.classic != nil && slices.ContainsFunc(m.classic.Protocols, func(p records.ClassicProtocol) bool {
		return p.Name == name
	})
}
