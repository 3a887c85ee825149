package consumer

import (
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/protocol"
)

// ownIDs is the first version of ConsumerGroupHeartbeat whose clients make their member ids (KIP-1082).
const ownIDs = 1

// Check returns the error of a heartbeat that is invalid for any group, nil if there is none.
func Check(r *kmsg.ConsumerGroupHeartbeatRequest, s *Settings) error {
	for _, one := range []struct {
		name string
		text *string
	}{{"GroupId", &r.Group}, {"InstanceId", r.InstanceID}, {"RackId", r.RackID}} {
		if one.text != nil && *one.text == "" {
			return protocol.Errorf(protocol.InvalidRequest, "%s can't be empty.", one.name)
		}
	}
	if r.MemberID == "" && (r.Version >= ownIDs || r.MemberEpoch != 0) {
		return protocol.Errorf(protocol.InvalidRequest, "MemberId can't be empty.")
	}
	if len(r.Group) > math.MaxInt16 || len(r.MemberID) > math.MaxInt16 {
		return protocol.Errorf(protocol.InvalidRequest, "GroupId and MemberId can't have more than %d bytes.",
			math.MaxInt16)
	}
	switch {
	case r.MemberEpoch < membership.Absent:
		return protocol.Errorf(protocol.InvalidRequest, "MemberEpoch is invalid.")
	case r.MemberEpoch == membership.Absent && r.InstanceID == nil:
		return protocol.Errorf(protocol.InvalidRequest, "InstanceId can't be null.")
	case r.MemberEpoch == 0:
		if err := checkJoin(r); err != nil {
			return err
		}
	}
	if r.ServerAssignor != nil && !slices.Contains(s.Assignors, *r.ServerAssignor) {
		return protocol.Errorf(protocol.UnsupportedAssignor,
			"ServerAssignor %s is not supported. Supported assignors: %s.", *r.ServerAssignor,
			strings.Join(s.Assignors, ", "))
	}
	return nil
}

// checkJoin checks the fields that the first request of a member must have.
func checkJoin(r *kmsg.ConsumerGroupHeartbeatRequest) error {
	switch {
	case r.RebalanceTimeoutMillis == -1:
		return protocol.Errorf(protocol.InvalidRequest, "RebalanceTimeoutMs must be provided in first request.")
	case r.Topics == nil || len(r.Topics) > 0:
		return protocol.Errorf(protocol.InvalidRequest, "TopicPartitions must be empty when (re-)joining.")
	case r.SubscribedTopicNames == nil && r.SubscribedTopicRegex == nil:
		return protocol.Errorf(protocol.InvalidRequest,
			"Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
	}
	return nil
}

// admitted is the member that a request comes from.
type admitted struct {
	m        *member // the member before the request, or a new member
	isNew    bool
	missed   bool    // the member missed the response with its current epoch
	replaces *member // the static member that it replaces, or nil
}

// admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining.
func (g *Group) admit(r *kmsg.ConsumerGroupHeartbeatRequest) (admitted, error) {
	if g.full(r.MemberID, r.InstanceID) {
		return admitted{}, membership.Full("consumer", g.settings.MaxSize)
	}
	if r.InstanceID != nil {
		return g.admitStatic(r)
	}
	m := g.members[r.MemberID]
	switch {
	case m == nil && r.MemberEpoch != 0:
		return admitted{}, membership.Unknown(r.MemberID, g.id)
	case m == nil:
		return g.admitNew(r.MemberID), nil
	case r.MemberEpoch == 0:
		return admitted{m: m}, nil
	}
	return g.admitInEpoch(m, r)
}

// full reports whether the group has no capacity for a member. A rejoining static member reuses its own slot,
// even with a new member id.
func (g *Group) full(id string, instance *string) bool {
	returns := instance != nil && g.members[g.statics[*instance]] != nil
	return len(g.members) >= g.settings.MaxSize && g.members[id] == nil && !returns
}

func (g *Group) admitNew(id string) admitted {
	if id == "" {
		id = g.settings.NewID()
	}
	return admitted{m: &member{id: id}, isNew: true}
}

// admitStatic is admit for a static member. A new member id can take over an instance id once its owner has
// left temporarily (epoch -2).
func (g *Group) admitStatic(r *kmsg.ConsumerGroupHeartbeatRequest) (admitted, error) {
	existing := g.members[g.statics[*r.InstanceID]]
	switch {
	case existing == nil && r.MemberEpoch != 0:
		return admitted{}, membership.UnknownInstance(*r.InstanceID)
	case existing == nil:
		if m := g.members[r.MemberID]; m != nil {
			return admitted{m: m}, nil
		}
		return g.admitNew(r.MemberID), nil
	case r.MemberEpoch != 0:
		if existing.id != r.MemberID {
			return admitted{}, membership.FencedInstance(r.MemberID, existing.instance, existing.id)
		}
		return g.admitInEpoch(existing, r)
	case existing.id == r.MemberID && existing.epoch != membership.Absent:
		return admitted{m: existing}, nil
	case existing.classic == nil && existing.epoch != membership.Absent:
		return admitted{}, membership.UnreleasedInstance(r.MemberID, existing.instance, existing.id)
	}
	return g.successor(existing, r.MemberID), nil
}

// successor is a static member under another id, with everything that its predecessor had.
func (g *Group) successor(existing *member, id string) admitted {
	if id == "" {
		id = g.settings.NewID()
	}
	c := *existing
	c.id, c.epoch, c.previous = id, 0, 0
	return admitted{m: &c, isNew: true, replaces: existing}
}

// admitInEpoch validates the member epoch of a heartbeat. The previous epoch means that the member missed a
// response. It is accepted if the member owns only partitions that are assigned to it or pending revocation,
// since the missed response may have been the one that revoked them.
func (g *Group) admitInEpoch(m *member, r *kmsg.ConsumerGroupHeartbeatRequest) (admitted, error) {
	missed := r.MemberEpoch < m.epoch && r.MemberEpoch == m.previous
	if r.MemberEpoch == m.epoch || missed && g.within(r.Topics, m.assigned.Plus(m.revoking)) {
		return admitted{m: m, missed: missed}, nil
	}
	return admitted{}, membership.FencedEpoch("consumer", r.MemberEpoch, m.epoch)
}

// within reports whether all owned partitions are in set, ignoring topics that the group no longer consumes.
// It returns false if the request omits the owned partitions.
func (g *Group) within(owned []kmsg.ConsumerGroupHeartbeatRequestTopic, set records.Partitions) bool {
	if owned == nil {
		return false
	}
	for i := range owned {
		for _, index := range owned[i].Partitions {
			if !set.Has(owned[i].TopicID, index) && g.reads(owned[i].TopicID) {
				return false
			}
		}
	}
	return true
}
