package share

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// member is one member of a group. It is immutable; a change makes another one.
type member struct {
	membership.Member[records.Partitions]
	names []string // subscribed topic names, sorted
}

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay.
func (m *member) withRequest(r *kmsg.ShareGroupHeartbeatRequest, who client) *member {
	c := *m
	c.ClientID, c.ClientHost = who.ID, who.Host
	c.SetOptional(nil, r.RackID, -1)
	if r.SubscribedTopicNames != nil {
		c.names = slices.Clone(r.SubscribedTopicNames)
		slices.Sort(c.names)
		c.names = slices.Compact(c.names)
	}
	return &c
}

// sameMetadata reports whether m and other have the same metadata record.
func (m *member) sameMetadata(other *member) bool {
	return m.SameIdentity(&other.Member) && slices.Equal(m.names, other.names)
}

// Check returns the error of a heartbeat that is invalid for any group, nil if there is none.
func Check(r *kmsg.ShareGroupHeartbeatRequest) error {
	if err := membership.CheckIDs(r.GroupID, &r.MemberID, nil, r.RackID); err != nil {
		return err
	}
	switch {
	case r.MemberEpoch < membership.Leaving:
		return protocol.Errorf(protocol.InvalidRequest, "MemberEpoch is invalid.")
	case r.MemberEpoch == 0 && len(r.SubscribedTopicNames) == 0:
		return protocol.Errorf(protocol.InvalidRequest, "SubscribedTopicNames must be set in first request.")
	}
	return nil
}

// admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining. A
// share consumer owns no partition exclusively, so its previous epoch is always accepted.
func (g *Group) admit(r *kmsg.ShareGroupHeartbeatRequest) (membership.Admitted[*member], error) {
	return g.Admit(r.MemberID, nil, r.MemberEpoch, g.settings.MaxSize, func(*member) bool { return true })
}
