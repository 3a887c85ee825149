package consumer

import (
	"math"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/membership"
	"github.com/chronik-go/chronik/actors/groups/records"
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
	m        *member // as it is, or a new one
	isNew    bool
	missed   bool    // it has not heard of the epoch that it is in
	replaces *member // a static member whose place it takes
}

// admit finds the member that sends a heartbeat, or makes one.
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

// full tells whether there is no place for a member. A static one that comes back has its own, whatever its
// id.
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

// admitStatic does it for a member with an instance id. Its place can be taken once it has left for a while.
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

// admitInEpoch admits a member that is in the epoch that it should be in. A member in the epoch before has
// missed an answer. That is fine if it has only partitions that belong to it, including those that it still
// has to give back: the missed answer may be the one that said so.
func (g *Group) admitInEpoch(m *member, r *kmsg.ConsumerGroupHeartbeatRequest) (admitted, error) {
	missed := r.MemberEpoch < m.epoch && r.MemberEpoch == m.previous
	if r.MemberEpoch == m.epoch || missed && g.within(r.Topics, m.assigned.Plus(m.revoking)) {
		return admitted{m: m, missed: missed}, nil
	}
	return admitted{}, membership.FencedEpoch("consumer", r.MemberEpoch, m.epoch)
}

// within tells whether all partitions of a request are in a set, or of topics that are gone. A request that
// names none does not say.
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
