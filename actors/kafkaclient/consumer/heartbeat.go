package consumer

import (
	"fmt"
	"maps"
	"math"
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
	// rejoinPause is the pause after a heartbeat that was refused for a reason that may last.
	rejoinPause = 5 * time.Second
	// heartbeatTimeout is how long children run while a heartbeat has no result. With the default interval of
	// 5 s, they stop before the default session of 45 s ends.
	heartbeatTimeout = 30 * time.Second
	// minHeartbeatPause is the first pause after a change of the assignment. Pauses then double up to the
	// group's interval. Each step of a rebalance takes a heartbeat, so this shortens rebalances.
	minHeartbeatPause = 50 * time.Millisecond
)

// membership is the state of the heartbeats.
type membership struct {
	epoch         int32 // 0 until the member has joined
	heartbeating  bool
	heartbeatSoon bool // the heartbeat in flight is out of date
	leaving       bool // the heartbeat in flight leaves the group
	refused       bool // and reported as such
	pause         time.Duration
	timer         kit.Timer // ends the pause, or bounds the heartbeat in flight
}

// heartbeat sends a heartbeat now, or after the one in flight.
func (m *member) heartbeat(c *kit.Context) {
	if m.heartbeating {
		m.heartbeatSoon = true
		return
	}
	if m.timer != nil {
		m.timer.Stop()
	}
	m.heartbeating = true
	m.timer = c.After(heartbeatTimeout, kafkaclient.Continuation(m.onHeartbeatOverdue))
	kafkaclient.CoordinatorRequest[*kmsg.ConsumerGroupHeartbeatResponse]{
		Build: m.heartbeatRequest,
		Check: heartbeatErrorOf,
		Then:  m.onHeartbeat,
	}.Send(c, &m.coordinator)
}

func heartbeatErrorOf(r *kmsg.ConsumerGroupHeartbeatResponse) error {
	return kafkaclient.ErrorOf(r.ErrorCode, r.ErrorMessage)
}

// heartbeatRequest always sets all fields, so a lost request or response needs no special care. It reports
// assigned partitions as owned even before they have an actor: the coordinator would give a partition that is
// not reported to another member at once, while this member may be starting it.
func (m *member) heartbeatRequest() kmsg.Request {
	r := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	r.Group, r.MemberID, r.MemberEpoch, r.InstanceID = m.options.Group, m.id, m.epoch, m.instanceID()
	m.heartbeatSoon, m.leaving = false, m.draining && len(m.claims) == 0
	if m.leaving {
		if r.MemberEpoch = leaveEpoch; m.options.InstanceID != "" {
			r.MemberEpoch = absentEpoch
		}
		return r
	}
	r.RebalanceTimeoutMillis = int32(min(m.options.HandoverTimeout.Milliseconds(), math.MaxInt32))
	r.SubscribedTopicNames = m.options.Topics
	owned := make(map[partitionID]bool)
	maps.Copy(owned, m.assigned)
	for _, one := range m.claims {
		if one.state != lost {
			owned[one.id] = true
		}
	}
	r.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for id := range kit.InOrderOf(owned, partitionID.compare) {
		if len(r.Topics) == 0 || r.Topics[len(r.Topics)-1].TopicID != id.topic {
			r.Topics = append(r.Topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: id.topic})
		}
		last := &r.Topics[len(r.Topics)-1]
		last.Partitions = append(last.Partitions, id.index)
	}
	return r
}

func (m *member) onHeartbeatOverdue(c *kit.Context) {
	if len(m.claims) > 0 {
		c.Log().Warn().Msg("the group's coordinator does not respond; giving up all partitions")
		m.loseAll(c)
		m.reconcile(c)
	}
}

func (m *member) onHeartbeat(c *kit.Context, r *kmsg.ConsumerGroupHeartbeatResponse, err error) {
	m.timer.Stop()
	code := protocol.CodeOf(err)
	fenced := code == protocol.FencedMemberEpoch || code == protocol.UnknownMemberID ||
		code == protocol.GroupIDNotFound && (m.epoch > 0 || m.leaving)
	if m.leaving || err != nil && m.draining && len(m.claims) == 0 {
		if fenced || code == protocol.FencedInstanceID || m.epoch == 0 {
			err = nil
		}
		m.endDrain(err)
		return
	}
	switch {
	case err == nil:
		m.onAccepted(c, r)
	case fenced:
		c.Log().Warn().Err(err).Msg("the group has removed this member; joining again")
		m.loseAll(c)
		m.pause = minHeartbeatPause
	case code == protocol.UnreleasedInstanceID && m.instanceID() != nil:
		m.releaseInstance(c, err, m.onInstanceReleased)
		return
	case code == protocol.FencedInstanceID && m.instanceID() != nil:
		m.onRefused(c, errReplaced(*m.instanceID(), err))
	default:
		m.onRefused(c, err)
	}
	m.endHeartbeat(c)
}

func (m *member) onInstanceReleased(c *kit.Context, err error) {
	if m.pause = minHeartbeatPause; err != nil {
		m.onRefused(c, err)
	}
	m.endHeartbeat(c)
}

func (m *member) onRefused(c *kit.Context, err error) {
	err = fmt.Errorf("join group %s: %w", m.options.Group, err)
	c.Parent().Tell(kafkaclient.MemberEvent{Kind: kafkaclient.RequestFailed, Offset: noOffset, Err: err})
	c.Parent().Tell(kafkaclient.Joined{Err: err})
	m.loseAll(c)
	m.pause, m.refused = rejoinPause, true
}

// endHeartbeat acts on the result of a heartbeat, and schedules the next.
func (m *member) endHeartbeat(c *kit.Context) {
	m.reconcile(c)
	m.heartbeating = false
	if m.heartbeatSoon {
		m.heartbeat(c)
		return
	}
	m.timer = c.After(m.pause, kafkaclient.Continuation(m.heartbeat))
}

func (m *member) onAccepted(c *kit.Context, r *kmsg.ConsumerGroupHeartbeatResponse) {
	interval := time.Duration(r.HeartbeatIntervalMillis) * time.Millisecond
	m.pause = backoff.Policy{Min: minHeartbeatPause, Max: interval}.Next(m.pause)
	m.metadata.RefreshIfOld(c, c.Now())
	if m.epoch == 0 {
		m.hasJoined = true
		c.Parent().Tell(kafkaclient.Joined{})
	}
	if m.refused {
		m.refused = false
		c.Parent().Tell(kafkaclient.MemberEvent{Kind: kafkaclient.Recovered, Offset: noOffset})
	}
	if m.epoch != r.MemberEpoch {
		m.epoch, m.pause = r.MemberEpoch, minHeartbeatPause
		for _, one := range m.claims {
			if one.state != lost {
				one.actor.Tell(epochChanged{m.epoch})
			}
		}
	}
	if r.Assignment == nil {
		return
	}
	assigned := make(map[partitionID]bool)
	for _, topic := range r.Assignment.Topics {
		for _, index := range topic.Partitions {
			assigned[partitionID{topic.TopicID, index}] = true
		}
	}
	if !maps.Equal(assigned, m.assigned) {
		m.assigned, m.pause = assigned, minHeartbeatPause
		c.Log().Info().Int("partitions", len(assigned)).Int32("epoch", m.epoch).Msg("assignment changed")
	}
}
