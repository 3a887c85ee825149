package consumer

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// absentEpoch is the member epoch with which a static member leaves, and keeps its partitions for a successor
// until its session expires.
const absentEpoch = -2

// identity is what the incarnations of a member share. Only the running one uses it.
type identity struct {
	id string
	// hasJoined ends the right to replace another member with the same instance id. So of two live members
	// the newer one wins, and the older one waits until the instance id is free.
	hasJoined bool
}

// instanceID returns nil for a dynamic member.
func (m *member) instanceID() *string {
	if m.options.InstanceID != "" {
		return &m.options.InstanceID
	}
	if id := kafkaclient.InstanceOf(m.options.Transport); id != "" {
		return &id
	}
	return nil
}

// releaseInstance makes the owner of this member's instance id leave, and calls then with the result. A
// coordinator refuses a successor until then, and a process that was killed has sent no such request.
//
// The owner's member id is looked up. If it were derived from the instance id, the coordinator could not tell
// two live processes apart, and both would consume the same partitions.
func (m *member) releaseInstance(c *kit.Context, refusal error, then func(*kit.Context, error)) {
	instance := *m.instanceID()
	kafkaclient.CoordinatorRequest[*kmsg.ConsumerGroupDescribeResponse]{
		Build: func() kmsg.Request { return &kmsg.ConsumerGroupDescribeRequest{Groups: []string{m.options.Group}} },
		Check: func(r *kmsg.ConsumerGroupDescribeResponse) error {
			if len(r.Groups) != 1 {
				return errUnanswered
			}
			return kafkaclient.ErrorOf(r.Groups[0].ErrorCode, r.Groups[0].ErrorMessage)
		},
		Then: func(c *kit.Context, r *kmsg.ConsumerGroupDescribeResponse, err error) {
			if err != nil {
				then(c, fmt.Errorf("find the owner of instance id %s: %w", instance, err))
				return
			}
			switch owner := ownerOf(instance, r.Groups[0].Members); {
			case owner == "":
				then(c, nil)
			case owner == m.id || !m.hasJoined: // Kafka also refuses the owner itself when it joins again.
				m.leaveFor(c, owner, instance, then)
			default:
				then(c, errReplaced(instance, refusal))
			}
		},
	}.Send(c, &m.coordinator)
}

func ownerOf(instance string, members []kmsg.ConsumerGroupDescribeResponseGroupMember) string {
	for i := range members {
		if id := members[i].InstanceID; id != nil && *id == instance {
			return members[i].MemberID
		}
	}
	return ""
}

func (m *member) leaveFor(c *kit.Context, owner, instance string, then func(*kit.Context, error)) {
	c.Log().Info().Str("instance", instance).Str("member", owner).Msg("replacing the previous static member")
	kafkaclient.CoordinatorRequest[*kmsg.ConsumerGroupHeartbeatResponse]{
		Build: func() kmsg.Request {
			r := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			r.Group, r.MemberID, r.InstanceID, r.MemberEpoch = m.options.Group, owner, &instance, absentEpoch
			return r
		},
		Check: heartbeatErrorOf,
		Then: func(c *kit.Context, _ *kmsg.ConsumerGroupHeartbeatResponse, err error) {
			if code := protocol.CodeOf(err); code == protocol.UnknownMemberID || code == protocol.FencedInstanceID {
				err = nil // That member is gone already.
			}
			then(c, err)
		},
	}.Send(c, &m.coordinator)
}

func errReplaced(instance string, refusal error) error {
	return fmt.Errorf("a newer member has the same instance id %s; waiting until it leaves: %w",
		instance, refusal)
}

// checkMembership sends a heartbeat at once if err says that the member is no longer in its group. So a
// member that was replaced stops at its next commit.
func (m *member) checkMembership(c *kit.Context, err error) {
	if code := protocol.CodeOf(err); m.epoch > 0 && (code == protocol.UnknownMemberID ||
		code == protocol.FencedInstanceID || code == protocol.ProducerFenced) {
		m.heartbeat(c)
	}
}
