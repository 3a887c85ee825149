package assignor

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// uniform divides topics to which all members subscribe. A member may have total/members partitions, and as
// many members as there are partitions left over may have one more: those that have the most, since they
// would have to give it away otherwise.
func uniform(members []Member, partitions map[records.TopicID]int32) map[string]records.Partitions {
	if len(members) == 0 {
		return nil
	}
	lists, taken := retained(members, partitions)
	var free []topicPartition
	total := 0
	for _, topic := range members[0].Topics {
		for index := range partitions[topic] {
			total++
			if at := (topicPartition{topic, index}); !taken[at] {
				free = append(free, at)
			}
		}
	}
	quotas := quotas(lists, total)
	for i := range lists {
		if over := len(lists[i]) - quotas[i]; over > 0 {
			kept, given := removeExcess(lists[i], over)
			lists[i], free = kept, append(free, given...)
		}
	}
	slices.SortFunc(free, comparePartitions)
	assignRoundRobin(lists, quotas, free)
	return result(members, lists)
}

// quotas returns how many partitions each member is to have.
func quotas(lists [][]topicPartition, total int) []int {
	size, over := total/len(lists), total%len(lists)
	order := make([]int, len(lists))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return len(lists[b]) - len(lists[a]) })
	list := make([]int, len(lists))
	for rank, i := range order {
		list[i] = size
		if rank < over {
			list[i]++
		}
	}
	return list
}

// removeExcess removes over partitions from a list, each from the topic of which the list has the most, so
// that the member keeps a part of every topic. It numbers the partitions within their topics and removes
// those with the highest numbers.
func removeExcess(list []topicPartition, over int) (kept, given []topicPartition) {
	have := map[records.TopicID]int{}
	number, order := make([]int, len(list)), make([]int, len(list))
	for i, at := range list {
		have[at.topic]++
		number[i], order[i] = have[at.topic], i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(number[b]-number[a], b-a) })
	for _, i := range order[:over] {
		given, number[i] = append(given, list[i]), 0
	}
	for i, at := range list {
		if number[i] > 0 {
			kept = append(kept, at)
		}
	}
	return kept, given
}

// assignRoundRobin distributes the free partitions round-robin among the members that are below their quota.
func assignRoundRobin(lists [][]topicPartition, quotas []int, free []topicPartition) {
	for len(free) > 0 {
		for i := range lists {
			if len(lists[i]) < quotas[i] && len(free) > 0 {
				lists[i], free = append(lists[i], free[0]), free[1:]
			}
		}
	}
}
