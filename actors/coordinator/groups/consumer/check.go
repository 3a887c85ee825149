package consumer

import (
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
	id := &r.MemberID
	if r.MemberID == "" && r.Version < ownIDs && r.MemberEpoch == 0 {
		id = nil // The coordinator makes it.
	}
	if err := membership.CheckIDs(r.Group, id, r.InstanceID, r.RackID); err != nil {
		return err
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

// admit validates the sender of a heartbeat and returns its member, which is new if the sender is joining.
func (g *Group) admit(r *kmsg.ConsumerGroupHeartbeatRequest) (admitted, error) {
	from, err := g.Admit(r.MemberID, r.InstanceID, r.MemberEpoch, g.settings.MaxSize, func(m *member) bool {
		return g.within(r.Topics, m.Assigned.Plus(m.Revoking))
	})
	return g.withID(from), err
}

// withID gives an id to a new member whose client has sent none.
func (g *Group) withID(from admitted) admitted {
	if from.IsNew && from.Member.ID == "" {
		from.Member.ID = g.settings.NewID()
	}
	return from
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
