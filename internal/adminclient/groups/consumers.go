package groups

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Consumer is a group with the topics that count towards its lag.
type Consumer struct {
	Group, State string
	Topics       []string // sorted
	Err          error    // why the group may have further topics
}

// Consumers are the groups that a user may see.
type Consumers struct {
	Groups   []Consumer // sorted by name
	Unlisted error      // why there may be further groups
}

// ListConsumers returns the topics of all groups. It writes no notes, and fails if no node lists its groups.
func ListConsumers(s *ops.Session) (Consumers, error) {
	c, err := connect(s)
	if err != nil {
		return Consumers{}, err
	}
	c.quiet = true
	groups, err := c.list()
	if err != nil {
		return Consumers{}, err
	}
	c.fetchOffsets(groups)
	// A single group that the user may not describe would fail the description of all others.
	permitted := slices.DeleteFunc(withMembers(groups), func(g *Group) bool { return g.offsetsErr != nil })
	failed := c.describe(permitted)
	found := Consumers{Unlisted: c.unlisted}
	for _, one := range groups {
		err := one.offsetsErr
		if one.membersErr != nil {
			err = cmp.Or(failed, one.membersErr)
		}
		if !errors.Is(err, kerr.GroupIDNotFound) { // Otherwise the group was deleted since it was listed.
			found.Groups = append(found.Groups, Consumer{one.Name, one.State, one.topics(), err})
		}
	}
	return found, nil
}

// onlyTopic returns the groups that read a topic, and removes their other topics.
func onlyTopic(groups []*Group, topic string) []*Group {
	for _, g := range groups {
		g.Positions = slices.DeleteFunc(g.Positions, func(p *Position) bool { return p.Topic != topic })
		g.subscribed = slices.DeleteFunc(g.subscribed, func(name string) bool { return name != topic })
	}
	return slices.DeleteFunc(groups, func(g *Group) bool { return len(g.Positions)+len(g.subscribed) == 0 })
}
