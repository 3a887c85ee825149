package assignor

import (
	"bytes"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// The names by which members select a server-side assignor.
const (
	UniformName = "uniform"
	RangeName   = "range"
)

// Member is a member as an assignor sees it.
type Member struct {
	ID       string
	Instance string             // group instance id; empty for a dynamic member
	Topics   []records.TopicID  // subscribed topics, all of which are in Group.Partitions
	Previous records.Partitions // its previous assignment
}

// Group is the input of an assignor.
type Group struct {
	Members    []Member
	Partitions map[records.TopicID]int32 // partition count by topic
}

// Assignor returns the assignment of each member, by its id. Every partition of a topic with subscribers goes
// to exactly one member that subscribes to the topic.
type Assignor func(Group) map[string]records.Partitions

// ByName returns an assignor, nil if there is none of the name.
func ByName(name string) Assignor {
	switch name {
	case UniformName:
		return Uniform
	case RangeName:
		return Range
	}
	return nil
}

// Uniform balances the number of partitions per member, and moves as few partitions as possible.
func Uniform(g Group) map[string]records.Partitions {
	members := sorted(g.Members, func(a, b *Member) int { return strings.Compare(a.ID, b.ID) })
	if homogeneous(members) {
		return uniform(members, g.Partitions)
	}
	return heterogeneous(members, g.Partitions)
}

// sorted returns the members in order, each with its topics in order.
func sorted(members []Member, compare func(a, b *Member) int) []Member {
	list := slices.Clone(members)
	for i := range list {
		list[i].Topics = slices.Clone(list[i].Topics)
		slices.SortFunc(list[i].Topics, compareTopics)
		list[i].Topics = slices.Compact(list[i].Topics)
	}
	slices.SortFunc(list, func(a, b Member) int { return compare(&a, &b) })
	return list
}

func compareTopics(a, b records.TopicID) int { return bytes.Compare(a[:], b[:]) }

// homogeneous reports whether all members subscribe to the same topics.
func homogeneous(members []Member) bool {
	for i := range members {
		if !slices.Equal(members[i].Topics, members[0].Topics) {
			return false
		}
	}
	return true
}

// topicPartition is one partition.
type topicPartition struct {
	topic records.TopicID
	index int32
}

func comparePartitions(a, b topicPartition) int {
	if order := compareTopics(a.topic, b.topic); order != 0 {
		return order
	}
	return int(a.index) - int(b.index)
}

// retained returns what the members keep to begin with: partitions that they had, still subscribe to, and
// that still exist. Of two members that had the same partition the first keeps it.
func retained(members []Member, partitions map[records.TopicID]int32,
) (kept [][]topicPartition, taken map[topicPartition]bool) {
	kept, taken = make([][]topicPartition, len(members)), map[topicPartition]bool{}
	for i := range members {
		m := &members[i]
		for _, topic := range m.Topics {
			for _, index := range m.Previous[topic] {
				at := topicPartition{topic, index}
				if index < partitions[topic] && !taken[at] {
					kept[i], taken[at] = append(kept[i], at), true
				}
			}
		}
	}
	return kept, taken
}

// result converts the partition lists, indexed like members, to assignments by member id.
func result(members []Member, lists [][]topicPartition) map[string]records.Partitions {
	assigned := make(map[string]records.Partitions, len(members))
	for i := range members {
		byTopic := map[records.TopicID][]int32{}
		for _, at := range lists[i] {
			byTopic[at.topic] = append(byTopic[at.topic], at.index)
		}
		assigned[members[i].ID] = records.PartitionsOf(byTopic)
	}
	return assigned
}
