package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// topicPartition identifies a partition.
type topicPartition struct {
	topic     string
	partition int32
}

// fetchOffsets sets the committed offsets and the lag of groups. Assigned partitions without a committed
// offset are included.
func (c *cluster) fetchOffsets(groups []*group) error {
	var names []string
	for _, one := range groups {
		if one.Type != shareType {
			names = append(names, one.Name)
		}
	}
	committed := c.admin.FetchManyOffsets(c.ctx, names...)
	for _, one := range groups {
		if one.Type == shareType {
			continue
		}
		answer := committed[one.Name]
		if answer.Err != nil {
			c.session.Note("the positions of group %s are not known: %v", show.Text(one.Name), answer.Err)
		}
		one.Positions = positionsOf(one, answer.Fetched)
	}
	if err := c.fetchShareOffsets(groups); err != nil {
		return err
	}
	topics := make(map[string]bool)
	for _, one := range groups {
		for _, position := range one.Positions {
			topics[position.Topic] = true
		}
	}
	if len(topics) == 0 {
		return nil
	}
	starts, ends, err := c.bounds(keysOf(topics))
	if err != nil {
		return err
	}
	for _, one := range groups {
		for _, position := range one.Positions {
			position.measure(starts, ends)
		}
	}
	return nil
}

func keysOf(set map[string]bool) []string {
	keys := make([]string, 0, len(set))
	for key := range set {
		keys = append(keys, key)
	}
	return slices.Sorted(slices.Values(keys))
}

// bounds returns the start and end offsets of all partitions of topics.
func (c *cluster) bounds(topics []string) (starts, ends kadm.ListedOffsets, err error) {
	starts, err = c.admin.ListStartOffsets(c.ctx, topics...)
	if err := c.toleratePartial(err); err != nil {
		return nil, nil, fmt.Errorf("asking where topics begin: %w", err)
	}
	ends, err = c.admin.ListEndOffsets(c.ctx, topics...)
	if err := c.toleratePartial(err); err != nil {
		return nil, nil, fmt.Errorf("asking where topics end: %w", err)
	}
	return starts, ends, nil
}

// positionsOf joins what a group has committed with what its members read, by topic and partition.
func positionsOf(g *group, committed kadm.OffsetResponses) []*position {
	found := make(map[topicPartition]*position)
	at := func(topic string, partition int32) *position {
		key := topicPartition{topic, partition}
		if found[key] == nil {
			found[key] = &position{Topic: topic, Partition: partition}
		}
		return found[key]
	}
	committed.Each(func(one kadm.OffsetResponse) {
		if one.Err == nil && one.At >= 0 {
			at(one.Topic, one.Partition).Offset = new(one.At)
		}
	})
	for i := range g.Members {
		for topic, partitions := range g.Members[i].Partitions {
			for _, partition := range partitions {
				at(topic, partition).Member = g.Members[i].name()
			}
		}
	}
	sorted := make([]*position, 0, len(found))
	for _, one := range found {
		sorted = append(sorted, one)
	}
	slices.SortFunc(sorted, byTopicPartition)
	return sorted
}

func byTopicPartition(a, b *position) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// measure sets the lag, unless the partition leader has reported it. Deleted records do not count. An offset
// beyond the end, as after a topic was recreated, has no lag.
func (p *position) measure(starts, ends kadm.ListedOffsets) {
	start, hasStart := starts.Lookup(p.Topic, p.Partition)
	end, hasEnd := ends.Lookup(p.Topic, p.Partition)
	if !hasStart || !hasEnd || start.Err != nil || end.Err != nil {
		return
	}
	p.Start, p.End = new(start.Offset), new(end.Offset)
	switch {
	case p.Lag != nil:
	case p.Offset != nil:
		p.Lag = new(max(0, end.Offset-p.next()))
	case start.Offset == end.Offset: // wherever the group begins, there is nothing
		p.Lag = new(int64(0))
	}
}

// next returns the committed offset, or the log start offset if that is larger.
func (p *position) next() int64 { return max(*p.Offset, valueOr(p.Start, 0)) }

// fetchShareOffsets sets the start offsets and the lag of share groups, which have no committed offsets. The
// partition leader computes the lag, since share consumers acknowledge records out of order.
func (c *cluster) fetchShareOffsets(groups []*group) error {
	byName := make(map[string]*group)
	for _, one := range groups {
		if one.Type == shareType {
			byName[one.Name] = one
		}
	}
	if len(byName) == 0 {
		return nil
	}
	names := make([]string, 0, len(byName))
	for name := range byName {
		names = append(names, name)
	}
	found, err := c.admin.DescribeShareGroupOffsets(c.ctx, names...)
	if err := c.toleratePartial(err); err != nil {
		return err
	}
	for name, one := range found {
		for _, offset := range one.Offsets.Sorted() {
			position := &position{Topic: offset.Topic, Partition: offset.Partition}
			if offset.Err == nil && offset.StartOffset >= 0 {
				position.Offset = new(offset.StartOffset)
			}
			if offset.Err == nil && offset.Lag >= 0 {
				position.Lag = new(offset.Lag)
			}
			position.Member = byName[name].readersOf(offset.Topic, offset.Partition)
			byName[name].Positions = append(byName[name].Positions, position)
		}
	}
	return nil
}

// readersOf says who reads a partition, which several members of a share group may do.
func (g *group) readersOf(topic string, partition int32) string {
	var names []string
	for i := range g.Members {
		if slices.Contains(g.Members[i].Partitions[topic], partition) {
			names = append(names, g.Members[i].name())
		}
	}
	if len(names) > 1 {
		return plural(len(names), "member")
	}
	return strings.Join(names, "")
}
