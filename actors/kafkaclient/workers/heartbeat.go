package workers

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// leaveEpoch is the member epoch with which a member leaves its group.
	leaveEpoch = -1
	// rejoinPause is the pause after a request that was refused for a reason that may last.
	rejoinPause = 5 * time.Second
	// minHeartbeatPause is the first pause in a member epoch. Pauses then double up to the group's interval.
	minHeartbeatPause = 50 * time.Millisecond
)

// membership is the state of the heartbeats. Locks belong to share sessions, so they outlast a membership.
type membership struct {
	epoch        int32 // 0 until the member has joined
	heartbeating bool
	leaving      bool
	pause        time.Duration
}

func (m *member) leave(c *kit.Context) {
	if m.leaving = true; m.epoch == 0 && !m.heartbeating {
		m.endDrain(c, nil)
		return
	}
	m.heartbeat(c)
}

// heartbeat always sends the subscription, so that each response has the assignment.
func (m *member) heartbeat(c *kit.Context) {
	if m.heartbeating {
		return
	}
	m.heartbeating = true
	left := false
	kafkaclient.CoordinatorRequest[*kmsg.ShareGroupHeartbeatResponse]{
		Build: func() kmsg.Request {
			// A share group has no static members. With the id of its predecessor, a member gets that one's
			// partitions at once.
			if instance := kafkaclient.InstanceOf(m.options.Transport); instance != "" {
				m.id = kafkaclient.MemberIDOf(instance)
			}
			r := &kmsg.ShareGroupHeartbeatRequest{GroupID: m.options.Group, MemberID: m.id, MemberEpoch: leaveEpoch}
			if left = m.leaving; !left {
				r.MemberEpoch, r.SubscribedTopicNames = m.epoch, m.options.Topics
			}
			return r
		},
		Check: func(r *kmsg.ShareGroupHeartbeatResponse) error {
			return kafkaclient.ErrorOf(r.ErrorCode, r.ErrorMessage)
		},
		Then: func(c *kit.Context, r *kmsg.ShareGroupHeartbeatResponse, err error) {
			switch {
			case !left:
				m.onHeartbeat(c, r, err)
			case m.epoch == 0 || m.isFenced(err):
				m.endDrain(c, nil)
			default:
				m.endDrain(c, err)
			}
		},
	}.Send(c, &m.coordinator)
}

func (m *member) isFenced(err error) bool {
	code := protocol.CodeOf(err)
	return m.epoch > 0 &&
		(code == protocol.FencedMemberEpoch || code == protocol.UnknownMemberID || code == protocol.GroupIDNotFound)
}

func (m *member) onHeartbeat(c *kit.Context, r *kmsg.ShareGroupHeartbeatResponse, err error) {
	switch {
	case err == nil:
		m.onAccepted(c, r)
	case m.isFenced(err):
		c.Log().Warn().Err(err).Msg("the group has removed this member; joining again")
		m.epoch, m.assigned, m.pause = 0, nil, minHeartbeatPause
	default:
		c.Log().Error().Err(err).Msg("cannot take part in the group; trying again")
		c.Parent().Tell(kafkaclient.Joined{Err: fmt.Errorf("join group %s: %w", m.options.Group, err)})
		m.epoch, m.assigned, m.pause = 0, nil, rejoinPause
	}
	m.route(c)
	if m.heartbeating = false; m.leaving {
		m.leave(c)
		return
	}
	c.After(m.pause, kafkaclient.Continuation(m.heartbeat))
}

func (m *member) onAccepted(c *kit.Context, r *kmsg.ShareGroupHeartbeatResponse) {
	interval := time.Duration(r.HeartbeatIntervalMillis) * time.Millisecond
	m.pause = backoff.Policy{Min: minHeartbeatPause, Max: interval}.Next(m.pause)
	m.metadata.RefreshIfOld(c, c.Now())
	if m.epoch == 0 {
		c.Parent().Tell(kafkaclient.Joined{})
	}
	if m.epoch != r.MemberEpoch {
		m.epoch, m.pause = r.MemberEpoch, minHeartbeatPause
	}
	if r.Assignment == nil {
		return
	}
	assigned := make(map[partitionID]*assignment)
	for _, topic := range r.Assignment.TopicPartitions {
		for _, index := range topic.Partitions {
			id := partitionID{topic.TopicID, index}
			assigned[id] = cmp.Or(m.assigned[id], &assignment{since: c.Now()})
		}
	}
	if !maps.Equal(assigned, m.assigned) {
		m.assigned = assigned
		c.Log().Info().Int("partitions", len(assigned)).Int32("epoch", m.epoch).Msg("assignment changed")
	}
}
