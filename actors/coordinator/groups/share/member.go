package share

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// member is one member of a group. It is immutable; a change makes another one.
type member struct {
	id       string
	rack     string // empty: it has none
	client   client
	names    []string // subscribed topic names, sorted
	epoch    int32
	previous int32 // previous epoch, which the member still uses if a response was lost
	assigned records.Partitions
}

// withRequest returns the member as a heartbeat describes it. Fields that the request leaves out stay.
func (m *member) withRequest(r *kmsg.ShareGroupHeartbeatRequest, who client) *member {
	c := *m
	c.client = who
	if r.RackID != nil {
		c.rack = *r.RackID
	}
	if r.SubscribedTopicNames != nil {
		c.names = slices.Clone(r.SubscribedTopicNames)
		slices.Sort(c.names)
		c.names = slices.Compact(c.names)
	}
	return &c
}

// sameMetadata reports whether m and other have the same metadata record.
func (m *member) sameMetadata(other *member) bool {
	return m.rack == other.rack && m.client == other.client && slices.Equal(m.names, other.names)
}

// Check returns the error of a heartbeat that is invalid for any group, nil if there is none.
func Check(r *kmsg.ShareGroupHeartbeatRequest) error {
	for _, one := range []struct {
		name string
		text *string
	}{{"MemberId", &r.MemberID}, {"GroupId", &r.GroupID}, {"RackId", r.RackID}} {
		if one.text != nil && *one.text == "" {
			return protocol.Errorf(protocol.InvalidRequest, "%s can't be empty.", one.name)
		}
	}
	switch {
	case len(r.GroupID) > math.MaxInt16 || len(r.MemberID) > math.MaxInt16:
		return protocol.Errorf(protocol.InvalidRequest, "GroupId and MemberId can't have more than %d bytes.",
			math.MaxInt16)
	case r.MemberEpoch < membership.Leaving:
		return protocol.Errorf(protocol.InvalidRequest, "MemberEpoch is invalid.")
	case r.MemberEpoch == 0 && len(r.SubscribedTopicNames) == 0:
		return protocol.Errorf(protocol.InvalidRequest, "SubscribedTopicNames must be set in first request.")
	}
	return nil
}

// admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining.
func (g *Group) admit(r *kmsg.ShareGroupHeartbeatRequest) (m *member, isNew bool, err error) {
	m = g.members[r.MemberID]
	switch {
	case m == nil && len(g.members) >= g.settings.MaxSize:
		return nil, false, membership.Full("share", g.settings.MaxSize)
	case m == nil && r.MemberEpoch != 0:
		return nil, false, membership.Unknown(r.MemberID, g.id)
	case m == nil:
		return &member{id: r.MemberID}, true, nil
	case r.MemberEpoch != 0 && r.MemberEpoch != m.epoch && r.MemberEpoch != m.previous:
		return nil, false, protocol.Errorf(protocol.FencedMemberEpoch, "The share group member is in epoch %d, "+
			"and the group coordinator knows it in epoch %d. The member must abandon all its partitions and "+
			"rejoin.", r.MemberEpoch, m.epoch)
	}
	return m, false, nil
}

func (m *member) identify() evidence.Member {
	return membership.Identify(m.id, "", m.client.ID, m.client.Host)
}
