package sim

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// heartbeat builds a ConsumerGroupHeartbeat request (KIP-848).
func (m *member) heartbeat() *kmsg.ConsumerGroupHeartbeatRequest {
	r := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	r.Version, r.Group, r.MemberID, r.MemberEpoch, r.InstanceID = 1, m.consumerGroup.name, m.id, m.epoch, m.instance
	return r
}

// beat says that the member lives, and what it has if that has changed. What it is to give back it gives back
// when it likes.
func (m *member) beat() {
	r := m.heartbeat()
	if m.assigned != nil && m.world.scheduler.chance(0.7) {
		m.work(*m.assigned)
		m.assigned, m.told = nil, false
	}
	if !m.told {
		r.RebalanceTimeoutMillis = 60_000
		for _, one := range m.world.options.topics {
			r.SubscribedTopicNames = append(r.SubscribedTopicNames, one.name)
		}
		r.Topics = m.listed()
	}
	m.say(r, func(response kmsg.Response, sent time.Time) {
		m.heard(response.(*kmsg.ConsumerGroupHeartbeatResponse), sent)
	})
}

// listed is what the member has, by the ids of topics.
func (m *member) listed() []kmsg.ConsumerGroupHeartbeatRequestTopic {
	list := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, one := range m.world.options.topics {
		t := kmsg.NewConsumerGroupHeartbeatRequestTopic()
		t.TopicID = m.world.image.Topic(one.name).ID
		for _, place := range m.owned {
			if place.Topic == one.name {
				t.Partitions = append(t.Partitions, place.Partition)
			}
		}
		if len(t.Partitions) > 0 {
			list = append(list, t)
		}
	}
	return list
}

func (m *member) heard(response *kmsg.ConsumerGroupHeartbeatResponse, sent time.Time) {
	switch code := protocol.Code(response.ErrorCode); code {
	case protocol.None:
		m.epoch, m.told, m.until = response.MemberEpoch, true, m.consumerGroup.until(sent, consumerSession)
		if m.counted() && response.Assignment != nil && m.assign(response.Assignment) {
			m.next(0)
			return
		}
		m.next(5 * time.Second)
	case protocol.NotCoordinator, protocol.CoordinatorNotAvailable, protocol.CoordinatorLoadInProgress,
		protocol.RequestTimedOut:
		m.elsewhere()
	case protocol.UnreleasedInstanceID: // whoever had it before has not said that it went
		m.next(2 * time.Second)
	case protocol.UnknownMemberID, protocol.FencedMemberEpoch, protocol.FencedInstanceID, protocol.GroupIDNotFound:
		m.lose()
		m.next(0)
	default:
		m.world.violate("%s is refused: %s", m.name, code)
	}
}

// assign hears what the member is to have, and tells whether that is news. It takes it at once if there is
// nothing to give back before.
func (m *member) assign(assignment *kmsg.ConsumerGroupHeartbeatResponseAssignment) (changed bool) {
	places := []history.Place{}
	for _, topic := range assignment.Topics {
		known := m.world.image.TopicByID(topic.TopicID)
		for _, index := range topic.Partitions {
			places = append(places, history.Place{Topic: known.Name, Partition: index})
		}
	}
	switch {
	case len(without(m.owned, places)) > 0:
		m.assigned = &places
	case len(places) > len(m.owned):
		m.work(places)
		m.assigned, m.told = nil, false
	default:
		m.assigned = nil
		return false
	}
	return true
}

// without returns the places that are not among others.
func without(places, others []history.Place) []history.Place {
	return slices.DeleteFunc(slices.Clone(places), func(p history.Place) bool { return slices.Contains(others, p) })
}
