package consumer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// member is one member of a group. It is immutable; a change makes another one.
type member struct {
	membership.Member[records.Partitions]
	names    []string // subscribed topic names, sorted
	regex    string   // subscribed regular expression, if any
	assignor string   // requested server-side assignor; empty: any
	regexAccess
	since map[records.TopicID]map[int32]int32 // see sinceOf
}

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay.
func (m *member) withRequest(r *kmsg.ConsumerGroupHeartbeatRequest, who client) *member {
	c := *m
	c.ClientID, c.ClientHost, c.Classic = who.ID, who.Host, nil
	c.SetOptional(r.InstanceID, r.RackID, r.RebalanceTimeoutMillis)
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
	return m.SameIdentity(&other.Member) && m.assignor == other.assignor &&
		m.sameSubscription(other) && sameProtocols(m.Classic, other.Classic)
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

// withAssignment returns a copy of the member with the given epoch, state and assignment.
func (m *member) withAssignment(epoch int32, state membership.State, assigned, revoking records.Partitions,
) *member {
	c := *m
	c.SetAssignment(epoch, state, assigned, revoking)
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
	return m.Classic != nil && slices.ContainsFunc(m.Classic.Protocols, func(p records.ClassicProtocol) bool {
		return p.Name == name
	})
}
