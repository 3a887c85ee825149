package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// strategy is the name of how classic members divide partitions.
func (t *consumerGroup) strategy() string {
	if t.cooperative {
		return "cooperative-sticky"
	}
	return "range"
}

// join begins a rebalance. Only cooperative members work on meanwhile.
func (m *member) join() {
	if !m.consumerGroup.cooperative {
		m.owned = nil
	}
	m.claimed, m.plan, m.synced = m.owned, nil, false
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Version = 3
	for _, one := range m.world.options.topics {
		subscription.Topics = append(subscription.Topics, one.name)
		owned := kmsg.NewConsumerMemberMetadataOwnedPartition()
		owned.Topic = one.name
		for _, place := range m.owned {
			if place.Topic == one.name {
				owned.Partitions = append(owned.Partitions, place.Partition)
			}
		}
		subscription.OwnedPartitions = append(subscription.OwnedPartitions, owned)
	}
	r := kmsg.NewPtrJoinGroupRequest()
	r.Version, r.Group, r.ProtocolType, r.MemberID, r.InstanceID = 9, m.consumerGroup.name, "consumer", m.id, m.instance
	r.SessionTimeoutMillis, r.RebalanceTimeoutMillis = int32(classicSession.Milliseconds()), 30_000
	one := kmsg.NewJoinGroupRequestProtocol()
	one.Name, one.Metadata = m.consumerGroup.strategy(), subscription.AppendTo(nil)
	r.Protocols = append(r.Protocols, one)
	m.say(r, func(response kmsg.Response, _ time.Time) { m.hasJoined(response.(*kmsg.JoinGroupResponse)) })
}

func (m *member) hasJoined(response *kmsg.JoinGroupResponse) {
	switch code := protocol.Code(response.ErrorCode); code {
	case protocol.None:
		m.id, m.epoch, m.joined = response.MemberID, response.Generation, true
		if !response.SkipAssignment {
			if m.known = len(m.consumerGroup.all()); response.LeaderID == m.id {
				m.plan = m.consumerGroup.divide(response.Members)
			}
		}
		m.next(0)
	case protocol.MemberIDRequired:
		m.id = response.MemberID
		m.next(0)
	default:
		m.refused(code)
	}
}

// refused does what a classic member does that is told an error.
func (m *member) refused(code protocol.Code) {
	switch code {
	case protocol.RebalanceInProgress:
		m.joined = false
		m.next(0)
	case protocol.UnknownMemberID, protocol.FencedInstanceID:
		m.id, m.owned, m.joined = "", nil, false
		m.next(0)
	case protocol.IllegalGeneration:
		m.owned, m.joined = nil, false
		m.next(0)
	case protocol.NotCoordinator, protocol.CoordinatorNotAvailable, protocol.CoordinatorLoadInProgress,
		protocol.RequestTimedOut:
		m.elsewhere()
	default:
		m.world.violate("%s is refused: %s", m.name, code)
	}
}

// divide is what the leader of a group does. What somebody has stays with him if it can; otherwise it is nobody's
// until he has joined without it.
func (t *consumerGroup) divide(members []kmsg.JoinGroupResponseMember) (plan []kmsg.SyncGroupRequestGroupAssignment) {
	claims, parts := map[history.Place]int{}, make([][]history.Place, len(members))
	slices.SortFunc(members, func(a, b kmsg.JoinGroupResponseMember) int {
		return strings.Compare(a.MemberID, b.MemberID)
	})
	for i, m := range members {
		subscription := kmsg.NewConsumerMemberMetadata()
		if err := subscription.ReadFrom(m.ProtocolMetadata); err != nil {
			t.world.violate("%s gets a subscription that cannot be read: %v", t.name, err)
		}
		for _, topic := range subscription.OwnedPartitions {
			for _, index := range topic.Partitions {
				claims[history.Place{Topic: topic.Topic, Partition: index}] = i
			}
		}
	}
	all, loads := t.all(), make([]int, len(members))
	for _, place := range all {
		at, claimed := claims[place]
		if !claimed || (loads[at]+1)*len(members) > len(all)+len(members)-1 {
			at = slices.Index(loads, slices.Min(loads))
		}
		loads[at]++
		if owner := claims[place]; !claimed || owner == at {
			parts[at] = append(parts[at], place)
		}
	}
	for i, m := range members {
		one := kmsg.NewSyncGroupRequestGroupAssignment()
		one.MemberID, one.MemberAssignment = m.MemberID, assignmentOf(parts[i])
		plan = append(plan, one)
	}
	return plan
}

func assignmentOf(places []history.Place) []byte {
	assignment := kmsg.NewConsumerMemberAssignment()
	for _, place := range places {
		topic := kmsg.NewConsumerMemberAssignmentTopic()
		topic.Topic, topic.Partitions = place.Topic, []int32{place.Partition}
		assignment.Topics = append(assignment.Topics, topic)
	}
	return assignment.AppendTo(nil)
}

// sync asks for the member's part.
func (m *member) sync() {
	r := kmsg.NewPtrSyncGroupRequest()
	r.Version, r.Group, r.Generation, r.MemberID, r.InstanceID = 5, m.consumerGroup.name, m.epoch, m.id, m.instance
	kind, strategy := "consumer", m.consumerGroup.strategy()
	r.ProtocolType, r.Protocol, r.GroupAssignment = &kind, &strategy, m.plan
	m.say(r, func(response kmsg.Response, sent time.Time) { m.hasSynced(response.(*kmsg.SyncGroupResponse), sent) })
}

func (m *member) hasSynced(response *kmsg.SyncGroupResponse, sent time.Time) {
	if code := protocol.Code(response.ErrorCode); code != protocol.None {
		m.refused(code)
		return
	}
	m.until = m.consumerGroup.until(sent, classicSession)
	if !m.counted() {
		m.next(0)
		return
	}
	var places []history.Place
	if len(response.MemberAssignment) > 0 {
		assignment := kmsg.NewConsumerMemberAssignment()
		if err := assignment.ReadFrom(response.MemberAssignment); err != nil {
			m.world.violate("%s gets an assignment that cannot be read: %v", m.name, err)
			return
		}
		for _, topic := range assignment.Topics {
			for _, index := range topic.Partitions {
				places = append(places, history.Place{Topic: topic.Topic, Partition: index})
			}
		}
	}
	m.work(places)
	if m.synced = true; len(without(m.claimed, places)) > 0 {
		m.joined = false // to say that it has given something back
		m.next(0)
		return
	}
	m.next(3 * time.Second)
}

func (m *member) beatClassic() {
	r := kmsg.NewPtrHeartbeatRequest()
	r.Version, r.Group, r.Generation, r.MemberID, r.InstanceID = 4, m.consumerGroup.name, m.epoch, m.id, m.instance
	m.say(r, func(response kmsg.Response, sent time.Time) {
		code := protocol.Code(response.(*kmsg.HeartbeatResponse).ErrorCode)
		if code == protocol.None || code == protocol.RebalanceInProgress {
			m.until = m.consumerGroup.until(sent, classicSession)
		}
		if code != protocol.None {
			m.refused(code)
			return
		}
		m.next(3 * time.Second)
	})
}
