package assignor

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/liveness"
)

// heterogeneous divides topics among members with different subscriptions. Members first keep what they had.
// Then the free partitions are assigned, those of topics with few subscribers first, as they leave the least
// choice. At last partitions move from members that have more to subscribers of the same topic that have
// fewer.
func heterogeneous(members []Member, partitions map[records.TopicID]int32) map[string]records.Partitions {
	lists, taken := retained(members, partitions)
	topics, subscribers := subscribersOf(members)
	m := &balancer{lists: lists, subscribers: subscribers}
	for _, topic := range topics {
		for index := range partitions[topic] {
			if at := (topicPartition{topic, index}); !taken[at] {
				to := m.leastLoaded(topic)
				m.lists[to] = append(m.lists[to], at)
			}
		}
	}
	for m.balance(topics) {
	}
	return result(members, m.lists)
}

type balancer struct {
	lists       [][]topicPartition
	subscribers map[records.TopicID][]int // members by topic
}

// subscribersOf returns the topics, those with few subscribers first, and their subscribers.
func subscribersOf(members []Member) ([]records.TopicID, map[records.TopicID][]int) {
	subscribers := map[records.TopicID][]int{}
	var topics []records.TopicID
	for i := range members {
		for _, topic := range members[i].Topics {
			if subscribers[topic] == nil {
				topics = append(topics, topic)
			}
			subscribers[topic] = append(subscribers[topic], i)
		}
	}
	slices.SortFunc(topics, func(a, b records.TopicID) int {
		if order := len(subscribers[a]) - len(subscribers[b]); order != 0 {
			return order
		}
		return compareTopics(a, b)
	})
	return topics, subscribers
}

// leastLoaded returns the subscriber of a topic that has the fewest partitions.
func (m *balancer) leastLoaded(topic records.TopicID) int {
	liveness.Advance()
	subscribers := m.subscribers[topic]
	best := subscribers[0]
	for _, i := range subscribers[1:] {
		if len(m.lists[i]) < len(m.lists[best]) {
			best = i
		}
	}
	return best
}

// balance moves partitions from subscribers with more partitions to those with fewer, and reports whether it
// moved any. Every move reduces the sum of the squared assignment sizes, so repeated calls terminate.
func (m *balancer) balance(topics []records.TopicID) bool {
	moved := false
	for _, topic := range topics {
		for {
			from, at := m.mostLoaded(topic)
			if from < 0 {
				break
			}
			to := m.leastLoaded(topic)
			if len(m.lists[from]) < len(m.lists[to])+2 {
				break
			}
			one := m.lists[from][at]
			m.lists[from] = slices.Delete(m.lists[from], at, at+1)
			m.lists[to] = append(m.lists[to], one)
			moved = true
		}
	}
	return moved
}

// mostLoaded returns the member with the most partitions among those that have a partition of the topic, and
// the index of the last such partition in its list. member is -1 if there is none.
func (m *balancer) mostLoaded(topic records.TopicID) (member, at int) {
	member = -1
	for _, i := range m.subscribers[topic] {
		if member >= 0 && len(m.lists[i]) <= len(m.lists[member]) {
			continue
		}
		for j := len(m.lists[i]) - 1; j >= 0; j-- {
			if m.lists[i][j].topic == topic {
				member, at = i, j
				break
			}
		}
	}
	return member, at
}
