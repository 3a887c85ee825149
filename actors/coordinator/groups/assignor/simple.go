package assignor

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/internal/liveness"
)

// SimpleName is the name of the assignor of share groups.
const SimpleName = "simple"

// Simple is the assignor of share groups (KIP-932), whose members may read a partition together. If there are
// more members than partitions, each partition has ceil(members / partitions) members, so that no member is
// idle; otherwise it has one. Members have equally many partitions, and move as few as that takes. Where
// members read different topics, this holds among those topics that the same members read.
func Simple(g Group) map[string]records.Partitions {
	members := sorted(g.Members, func(a, b *Member) int { return strings.Compare(a.ID, b.ID) })
	lists := make([][]topicPartition, len(members))
	for _, one := range cohorts(members, g.Partitions) {
		for i, list := range one.assign() {
			lists[one.members[i]] = append(lists[one.members[i]], list...)
		}
	}
	return result(members, lists)
}

// cohort holds the partitions of all topics that have the same set of subscribers.
type cohort struct {
	members []int // indexes into the list of all members
	all     []topicPartition
	had     [][]topicPartition // previous assignments, indexed like members
	each    int                // how many members a partition has
	given   map[topicPartition]int
	lists   [][]topicPartition // what each member gets
}

// cohorts groups the topics by their set of subscribers.
func cohorts(members []Member, partitions map[records.TopicID]int32) []*cohort {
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
	slices.SortFunc(topics, compareTopics)
	var found []*cohort
	for _, topic := range topics {
		at := slices.IndexFunc(found, func(c *cohort) bool { return slices.Equal(c.members, subscribers[topic]) })
		if at < 0 {
			at = len(found)
			had := make([][]topicPartition, len(subscribers[topic]))
			found = append(found, &cohort{members: subscribers[topic], had: had})
		}
		c := found[at]
		for index := range partitions[topic] {
			c.all = append(c.all, topicPartition{topic, index})
		}
		for i, member := range c.members {
			for _, index := range members[member].Previous[topic] {
				if index < partitions[topic] {
					c.had[i] = append(c.had[i], topicPartition{topic, index})
				}
			}
		}
	}
	return found
}

// assign returns the partitions of each member of the cohort.
func (c *cohort) assign() [][]topicPartition {
	if len(c.all) == 0 {
		return nil
	}
	c.each = (len(c.members) + len(c.all) - 1) / len(c.all)
	c.given, c.lists = make(map[topicPartition]int, len(c.all)), make([][]topicPartition, len(c.members))
	for i, had := range c.had {
		for _, at := range had {
			if c.given[at] < c.each {
				c.give(i, at)
			}
		}
	}
	quotas := quotas(c.lists, len(c.all)*c.each)
	for i, list := range c.lists {
		for _, at := range list[min(quotas[i], len(list)):] {
			c.given[at]--
		}
		c.lists[i] = list[:min(quotas[i], len(list))]
	}
	full := func(at topicPartition) bool { return c.given[at] == c.each }
	free := slices.DeleteFunc(slices.Clone(c.all), full)
	for len(free) > 0 {
		for i := range c.lists {
			if len(c.lists[i]) < quotas[i] && len(free) > 0 {
				free = c.next(i, free)
			}
		}
	}
	return c.lists
}

func (c *cohort) give(i int, at topicPartition) {
	c.lists[i] = append(c.lists[i], at)
	c.given[at]++
}

func (c *cohort) has(i int, at topicPartition) bool {
	return c.given[at] > 0 && slices.Contains(c.lists[i], at)
}

// next gives a member one more partition, and returns those that still need members.
func (c *cohort) next(i int, free []topicPartition) []topicPartition {
	liveness.Advance()
	n := slices.IndexFunc(free, func(at topicPartition) bool { return !c.has(i, at) })
	if n < 0 {
		n = 0
		c.swap(i, free[0])
	} else {
		c.give(i, free[n])
	}
	switch {
	case c.given[free[n]] < c.each:
		return free
	case n == 0:
		return free[1:] // the common case, which needs no copying
	}
	return slices.Delete(free, n, n+1)
}

// swap is for a member that already has all partitions that need one more: another member gets such a
// partition, and gives up one that this member does not have. There always is one: a partition that is full
// has more members than the one that is not.
func (c *cohort) swap(i int, open topicPartition) {
	for other, list := range c.lists {
		if other == i || c.has(other, open) {
			continue
		}
		for n, at := range list {
			if !c.has(i, at) {
				c.lists[i] = append(c.lists[i], at)
				list[n] = open
				c.given[open]++
				return
			}
		}
	}
	panic("BUG: got no partition to swap, want one that is full")
}
