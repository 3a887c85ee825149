package groups

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// DeleteOffsets deletes the offsets that a group has in some topics. A consumer group may go on with others.
type DeleteOffsets struct {
	Group string
	Topic []string // Selections such as "orders", "orders-*" or "orders:0-3,7".
	Yes   bool     // Skip the confirmation.
}

// Run shows what is lost and deletes the offsets.
func (d *DeleteOffsets) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *DeleteOffsets) Plan(s *ops.Session) (*ops.Plan, error) {
	selections, err := parseSelections(d.Topic)
	if err != nil {
		return nil, err
	}
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	groups, err := c.described([]string{d.Group})
	if err != nil {
		return nil, err
	}
	if len(groups) != 1 || len(selections) == 0 {
		return nil, ops.Misuse("name one group, and at least one topic")
	}
	g := groups[0]
	if err := g.keepSelected(selections); err != nil {
		return nil, fmt.Errorf("group %s: %w", show.Text(g.Name), err)
	}
	named := show.Counted(len(g.Positions), "offset", "offsets") + " of group " + g.Name
	plan := &ops.Plan{
		Question: "Delete " + named + "?", Verb: "Delete", Final: true, Done: "The offsets were deleted.",
		Print: func() error { return printLosses(s, lossesOf(groups)) },
		Send:  func() error { return c.deleteOffsets(g) },
	}
	for _, position := range g.Positions {
		plan.State = show.Digest(plan.State, position.Topic, position.Partition, offsetText(position.Offset))
	}
	return plan, nil
}

// keepSelected leaves a group only the committed positions that are selected. It refuses those that are in
// use.
func (g *Group) keepSelected(selections []selection) error {
	if g.offsetsErr != nil {
		return g.offsetsErr
	}
	selections, err := expandPatterns(g.topics(), selections)
	if err != nil {
		return err
	}
	var kept []*Position
	for _, chosen := range selections {
		before := len(kept)
		for _, p := range g.Positions {
			isChosen := p.Topic == chosen.topic && (chosen.partitions == nil || chosen.partitions[p.Partition])
			if isChosen && p.Offset != nil {
				kept = append(kept, p)
			}
		}
		isSubscribed := func(m Member) bool {
			return slices.Contains(m.subscribed, chosen.topic) || len(m.Partitions[chosen.topic]) > 0
		}
		switch topic := show.Text(chosen.topic); {
		case len(kept) == before:
			return fmt.Errorf("it has no such offsets in topic %s", topic)
		case g.Type == shareType && chosen.partitions != nil:
			return ops.Misuse("a share group loses the offsets of a topic only together: name no partitions")
		case slices.ContainsFunc(g.Members, isSubscribed):
			return fmt.Errorf("its members read topic %s: the offsets can be deleted when they have stopped", topic)
		}
	}
	slices.SortFunc(kept, byTopicPartition)
	g.Positions = slices.Compact(kept)
	return nil
}

// deleteOffsets deletes the offsets of a group's positions.
func (c *cluster) deleteOffsets(g *Group) (err error) {
	var chosen kadm.TopicsSet
	for _, p := range g.Positions {
		chosen.Add(p.Topic, p.Partition)
	}
	var answers interface{ Error() error }
	if g.Type == shareType {
		answers, err = c.admin.DeleteShareGroupOffsets(c.ctx, g.Name, chosen.Topics()...)
	} else {
		answers, err = c.admin.DeleteOffsets(c.ctx, g.Name, chosen)
	}
	switch err := cmp.Or(err, answers.Error()); {
	case errors.Is(err, kerr.GroupSubscribedToTopic), errors.Is(err, kerr.NonEmptyGroup):
		return fmt.Errorf("group %s has members: the offsets can be deleted when they have stopped (%w)",
			show.Text(g.Name), err)
	case err != nil:
		return fmt.Errorf("group %s: %w", show.Text(g.Name), err)
	}
	c.session.Note("deleted %s of group %s", show.Counted(len(g.Positions), "offset", "offsets"),
		show.Text(g.Name))
	return nil
}
