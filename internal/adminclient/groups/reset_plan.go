package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// plan returns the new offsets, sorted by topic and partition. Without selections it covers all partitions of
// the group's topics, even those without a committed offset, so that nothing depends on the clients'
// auto.offset.reset. Unless saved is nil, it has the offsets of a file, which replace those of another group.
func (c *cluster) plan(g *Group, to target, saved kadm.OffsetResponses, selections []selection,
) ([]Move, error) {
	topics := g.topics()
	like := saved
	if to.kind == likeGroup && like == nil {
		var err error
		if like, err = c.positionsLike(to.group); err != nil {
			return nil, err
		}
	}
	if like != nil {
		topics = like.Partitions().Topics()
	}
	selections, err := expandPatterns(topics, selections)
	if err != nil {
		return nil, err
	}
	if len(selections) == 0 {
		return nil, nil
	}
	partitions, err := c.partitions(g, selections)
	if err == nil {
		err = c.checkSaved(saved, partitions)
	}
	if err != nil {
		return nil, err
	}
	offsetResolver, err := c.offsetResolver(to.resolve(partitions), like, selections)
	if err != nil {
		return nil, err
	}
	var moves []Move
	for _, one := range partitions {
		if then, goes := offsetResolver(one); goes {
			moves = append(moves, one.moved(then))
		}
	}
	return moves, nil
}

// positionsLike returns where another group is.
func (c *cluster) positionsLike(name string) (kadm.OffsetResponses, error) {
	found, err := c.admin.FetchOffsets(c.ctx, name)
	if err != nil {
		return nil, fmt.Errorf("group %s: %w", show.Text(name), err)
	}
	found.KeepFunc(func(one kadm.OffsetResponse) bool { return one.Err == nil && one.At >= 0 })
	if len(found.Partitions()) == 0 {
		return nil, fmt.Errorf("group %s has no positions", show.Text(name))
	}
	return found, nil
}

// expandPatterns replaces patterns by the topics that they match. Without selections it selects all topics.
func expandPatterns(topics []string, selections []selection) ([]selection, error) {
	var exact []selection
	if len(selections) == 0 {
		for _, topic := range topics {
			exact = append(exact, selection{topic: topic})
		}
		return exact, nil
	}
	for _, one := range selections {
		if !strings.ContainsAny(one.topic, "*?") {
			exact = append(exact, one)
			continue
		}
		picked, unmatched := ops.MatchNames(topics, []string{one.topic})
		if len(unmatched) > 0 {
			return nil, fmt.Errorf("the group has no position in a topic like %s", show.Text(one.topic))
		}
		for _, topic := range picked {
			exact = append(exact, selection{topic, one.partitions})
		}
	}
	return exact, nil
}

// partitions returns what was chosen, with the bounds of each partition and the group's position.
func (c *cluster) partitions(g *Group, selections []selection) ([]*Position, error) {
	if err := c.listLogs(topicsOf(selections)); err != nil {
		return nil, err
	}
	now := make(map[topicPartition]Position)
	for _, one := range g.Positions {
		now[topicPartition{one.Topic, one.Partition}] = *one
	}
	found := make(map[topicPartition]*Position)
	for _, chosen := range selections {
		logs := c.logs[chosen.topic]
		if logs.err != nil {
			return nil, fmt.Errorf("topic %s: %w", show.Text(chosen.topic), logs.err)
		}
		for number := range chosen.partitions {
			if logs.partitions[number] == nil {
				return nil, fmt.Errorf("topic %s has no partition %d", show.Text(chosen.topic), number)
			}
		}
		for number, log := range logs.partitions {
			if chosen.partitions != nil && !chosen.partitions[number] {
				continue
			}
			at := topicPartition{chosen.topic, number}
			one := &Position{Topic: at.topic, Partition: number, Offset: now[at].Offset, failed: now[at].failed}
			if one.measure(log); one.Lag == nil {
				return nil, fmt.Errorf("partition %d of %s does not answer; try again", number, show.Text(at.topic))
			}
			found[at] = one
		}
	}
	sorted := slices.AppendSeq(make([]*Position, 0, len(found)), maps.Values(found))
	slices.SortFunc(sorted, byTopicPartition)
	return sorted, nil
}

func topicsOf(selections []selection) []string {
	names := make(map[string]bool)
	for _, one := range selections {
		names[one.topic] = true
	}
	return keysOf(names)
}

// offsetResolver returns a function that computes the new offset of a partition, or reports that the
// partition is left alone.
func (c *cluster) offsetResolver(
	to target, like kadm.OffsetResponses, selections []selection,
) (func(*Position) (offset int64, goes bool), error) {
	switch to.kind {
	case toStart:
		return func(p *Position) (int64, bool) { return *p.Start, true }, nil
	case toEnd:
		return func(p *Position) (int64, bool) { return *p.End, true }, nil
	case toOffset:
		return func(*Position) (int64, bool) { return to.number, true }, nil
	case byRecords:
		return func(p *Position) (int64, bool) {
			if p.Offset == nil {
				return 0, false
			}
			length := *p.End - *p.Start // no move goes farther, and so none overflows
			return min(p.next(), *p.End) + min(max(to.number, -length), length), true
		}, nil
	case likeGroup:
		return func(p *Position) (int64, bool) {
			other, has := like.Lookup(p.Topic, p.Partition)
			return other.At, has
		}, nil
	case toTimestamp:
		found, err := c.admin.ListOffsetsAfterMilli(c.ctx, to.moment.UnixMilli(), topicsOf(selections)...)
		if err := cmp.Or(err, found.Error()); err != nil {
			return nil, fmt.Errorf("looking for records of that time: %w", err)
		}
		return func(p *Position) (int64, bool) {
			first, has := found.Lookup(p.Topic, p.Partition)
			return first.Offset, has
		}, nil
	}
	panic(fmt.Sprintf("BUG: no target %d", to.kind))
}

// moved clamps the offset then to the partition's log, and counts the records that the move skips or repeats.
func (p *Position) moved(then int64) Move {
	then = min(max(then, *p.Start), *p.End)
	one := Move{Topic: p.Topic, Partition: p.Partition, Now: p.Offset, Then: then}
	now := min(p.next(), *p.End)
	one.Skipped, one.Repeated = max(0, then-now), max(0, now-then)
	return one
}
