package groups

import (
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/adminclient/show"
)

// Delete deletes groups with their committed offsets.
type Delete struct {
	Group []string // Names, or patterns with * and ?.
	Yes   bool     // Skip the confirmation.
}

// loss describes the committed offsets in one topic that are deleted with a group.
type loss struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	Positions int    `json:"positions"`
	Lag       *int64 `json:"lag"`
}

// Run shows what is lost and deletes the groups.
func (d *Delete) Run(s *ops.Session) error {
	c, err := connect(s)
	if err != nil {
		return err
	}
	groups, err := c.described(d.Group)
	if err != nil {
		return err
	}
	var used []error
	for _, one := range groups {
		used = append(used, one.inUse("deleted"))
	}
	if err := errors.Join(used...); err != nil {
		return err
	}
	if err := printLosses(s, groups); err != nil {
		return err
	}
	question := fmt.Sprintf("Delete %s and forget these positions?", plural(len(groups), "group"))
	if err := s.Confirm(d.Yes, question); err != nil {
		return err
	}
	names := make([]string, len(groups))
	for i, one := range groups {
		names[i] = one.Name
	}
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
	s.Note("deleted %s", plural(len(names)-len(failed), "group"))
	return errors.Join(failed...)
}

func printLosses(s *ops.Session, groups []*group) error {
	losses := []loss{}
	for _, one := range groups {
		if len(one.Positions) == 0 {
			losses = append(losses, loss{Group: one.Name})
		}
		byTopic := make(map[string][]*position)
		for _, position := range one.Positions {
			byTopic[position.Topic] = append(byTopic[position.Topic], position)
		}
		for _, topic := range keysOf(byTopic) {
			losses = append(losses, lossOf(one.Name, byTopic[topic]))
		}
	}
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
func lossOf(name string, positions []*position) loss {
	lost := loss{Group: name, Topic: positions[0].Topic, Lag: new(int64)}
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
