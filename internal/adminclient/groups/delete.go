package groups

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Delete deletes groups with their committed offsets.
type Delete struct {
	Group []string // Names, or patterns with * and ?.
	Yes   bool     // Skip the confirmation.
}

// Loss describes the committed offsets in one topic that are deleted with a group.
type Loss struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Positions int    `json:"positions"`
	Lag       *int64 `json:"lag"`
}

// prepare describes the groups, and fails if one of them has members.
func (d *Delete) prepare(s *ops.Session) (*cluster, []*Group, error) {
	c, err := connect(s)
	if err != nil {
		return nil, nil, err
	}
	groups, err := c.described(d.Group)
	if err != nil {
		return nil, nil, err
	}
	var used []error
	for _, one := range groups {
		used = append(used, one.inUse("deleted"))
	}
	return c, groups, errors.Join(used...)
}

// Run shows what is lost and deletes the groups.
func (d *Delete) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *Delete) Plan(s *ops.Session) (*ops.Plan, error) {
	c, groups, err := d.prepare(s)
	if err != nil {
		return nil, err
	}
	var names []string
	state := ""
	for _, one := range groups {
		names = append(names, one.Name)
		state = show.Digest(state, one.Name)
		for _, position := range one.Positions {
			state = show.Digest(state, position.Topic, position.Partition, offsetText(position.Offset))
		}
	}
	losses, named := lossesOf(groups), ops.Named(names, "group", "groups")
	plan := &ops.Plan{
		Question: "Delete " + named + "?", Verb: "Delete", Final: true, State: state, Done: named + " was deleted.",
		Facts: []string{"It has no committed offsets."},
		Table: ops.Table{Head: []string{"Topic", "Committed offsets"}, Texts: 1},
		Print: func() error { return printLosses(s, losses) },
		Send:  func() error { return c.deleteGroups(names) },
	}
	for _, loss := range losses {
		if loss.Positions > 0 {
			plan.Table.Rows = append(plan.Table.Rows, []string{loss.Topic, show.Count(int64(loss.Positions))})
			plan.Facts = []string{"Its committed offsets are deleted. Consumers that join it again start where " +
				"their auto.offset.reset says, by default at the latest offset."}
		}
	}
	return plan, nil
}

func (c *cluster) deleteGroups(names []string) error {
	answers, err := c.admin.DeleteGroups(c.ctx, names...)
	if err != nil {
		return err
	}
	var failed []error
	for _, one := range answers.Sorted() {
		if one.Err != nil {
			failed = append(failed, fmt.Errorf("group %s: %w", show.Text(one.Group), one.Err))
		}
	}
	c.session.Note("deleted %s", show.Counted(len(names)-len(failed), "group", "groups"))
	return errors.Join(failed...)
}

func lossesOf(groups []*Group) []Loss {
	losses := []Loss{}
	for _, one := range groups {
		if len(one.Positions) == 0 {
			losses = append(losses, Loss{Group: one.Name})
		}
		byTopic := make(map[string][]*Position)
		for _, position := range one.Positions {
			byTopic[position.Topic] = append(byTopic[position.Topic], position)
		}
		for _, topic := range keysOf(byTopic) {
			losses = append(losses, lossOf(one.Name, byTopic[topic]))
		}
	}
	return losses
}

func printLosses(s *ops.Session, losses []Loss) error {
	if s.JSON {
		return s.Value(losses)
	}
	table := s.Table("GROUP", "TOPIC", "POSITIONS", "LAG")
	for _, one := range losses {
		topic, lag := one.Topic, count(one.Lag)
		if topic == "" {
			topic, lag = none, show.Right(none)
		}
		table.Row(one.Group, topic, one.Positions, lag)
	}
	return table.End()
}

// lossOf sums up a group's positions in one topic. The lag is nil unless it is known for all of them.
func lossOf(name string, positions []*Position) Loss {
	lost := Loss{Group: name, Topic: positions[0].Topic, Lag: new(int64)}
	for _, one := range positions {
		if one.Offset != nil {
			lost.Positions++
		}
		if one.Lag == nil {
			lost.Lag = nil
		} else if lost.Lag != nil {
			*lost.Lag += *one.Lag
		}
	}
	return lost
}
