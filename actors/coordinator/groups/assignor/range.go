package assignor

import (
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// Range gives each subscriber of a topic a contiguous range of its partitions. Static members come first,
// ordered by instance id, so that their ranges do not depend on their member ids. Dynamic members follow,
// ordered by member id. The order is the same for all topics, so co-partitioned topics are divided alike and
// a member can join them.
func Range(g Group) map[string]records.Partitions {
	members := sorted(g.Members, compareForRange)
	subscribers := map[records.TopicID]int32{}
	for i := range members {
		for _, topic := range members[i].Topics {
			subscribers[topic]++
		}
	}
	lists := make([][]topicPartition, len(members))
	turn := map[records.TopicID]int32{} // subscribers that already have their range
	for i := range members {
		for _, topic := range members[i].Topics {
			first, end := rangeOf(g.Partitions[topic], subscribers[topic], turn[topic])
			turn[topic]++
			for index := first; index < end; index++ {
				lists[i] = append(lists[i], topicPartition{topic, index})
			}
		}
	}
	return result(members, lists)
}

func compareForRange(a, b *Member) int {
	switch {
	case a.Instance != "" && b.Instance != "":
		return strings.Compare(a.Instance, b.Instance)
	case a.Instance != "":
		return -1
	case b.Instance != "":
		return 1
	}
	return strings.Compare(a.ID, b.ID)
}

// rangeOf returns the partition range [first, end) of the subscriber with index turn. If the partitions
// cannot be divided evenly, the first subscribers get one more.
func rangeOf(partitions, subscribers, turn int32) (first, end int32) {
	size, over := partitions/subscribers, partitions%subscribers
	first = turn*size + min(turn, over)
	end = first + size
	if turn < over {
		end++
	}
	return first, end
}
