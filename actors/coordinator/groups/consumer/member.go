package consumer

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
)

// member is one member of a group. It is immutable; a change makes another one.
type member struct {
	id        string
	instance  string // group instance id; empty for a dynamic member
	rack      string
	client    client
	names     []string // subscribed topic names, sorted
	regex     string   // subscribed regular expression, if any
	assignor  string   // requested server-side assignor; empty: any
	rebalance time.Duration
	classic   *records.ClassicMember // nil for a member that uses the KIP-848 protocol
	regexAccess

	epoch    int32
	previous int32 // previous epoch, which the member still uses if a response was lost
	state    membership.State
	assigned records.Partitions
	revoking records.Partitions // partitions pending revocation
	since    map[records.TopicID]map[int32]int32
}

// sessionTime returns the member's session timeout.
func (m *member) sessionTime(s *Settings) time.Duration {
	if m.classic != nil {
		return time.Duration(m.classic.SessionMillis) * time.Millisecond
	}
	return s.Session
}

// reconciledTo reports whether the member has its part of the target of an epoch.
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

// sameMetadata reports whether m and other have the same metadata record.
func (m *member) sameMetadata(other *member) bool {
	return m.id == other.id && m.instance == other.instance && m.rack == other.rack &&
		m.client == other.client && m.assignor == other.assignor && m.rebalance == other.rebalance &&
		m.sameSubscription(other) && sameProtocols(m.classic, other.classic)
}

// sameSubscription reports whether m and other have the same subscription.
func (m *member) sameSubscription(other *member) bool {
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

// sameAssignment reports whether m and other have the same epochs, state and current assignment.
func (m *member) sameAssignment(other *member) bool {
	return m.epoch == other.epoch && m.previous == other.previous && m.state == other.state &&
		m.assigned.Equal(other.assigned) && m.revoking.Equal(other.revoking)
}

// withAssignment returns a copy of the member with the given epoch, state and assignment.
func (m *member) withAssignment(epoch int32, state membership.State, assigned, revoking records.Partitions,
) *member {
	c := *m
	if c.epoch != epoch {
		c.previous, c.epoch = c.epoch, epoch
	}
	c.state, c.assigned, c.revoking = state, assigned, revoking
	c.since = sinceOf(m, assigned.Plus(revoking), epoch)
	return &c
}

// sinceOf returns the epoch in which the member was assigned each of its partitions. A member that has not
// learned its latest epoch may still commit for partitions that it already had in its old one (KIP-1251).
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

// supportsProtocol reports whether m is a classic member that supports an assignment protocol.
func (m *member) supportsProtocol(name string) bool {
	return m.classic != nil && slices.ContainsFunc(m.classic.Protocols, func(p records.ClassicProtocol) bool {
		return p.Name == name
	})
}

func (m *member) identify() evidence.Member {
	return membership.Identify(m.id, m.instance, m.client.ID, m.client.Host)
}
