package groups

import (
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// unknown is what tables have for what is not known, and none for what there is not.
const (
	unknown = "?"
	none    = "-"
)

// List prints one line for each group.
type List struct {
	Group []string // Names, or patterns with * and ?.
	Ages  int      // The limit on partitions whose time lag is measured. 0 means maxAges.
}

// summary is what is printed about a group in a list.
type summary struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`
	State   string   `json:"state"`
	Members int      `json:"members"`
	Topics  int      `json:"topics"`
	Lag     *int64   `json:"lag"`
	Behind  *float64 `json:"lag_seconds"`
	AtLeast bool     `json:"lag_seconds_at_least,omitempty"`
}

// Run lists the groups.
func (l *List) Run(s *ops.Session) error {
	groups, err := read(s, l.Group, l.Ages)
	if err != nil {
		return err
	}
	if s.JSON {
		all := make([]summary, len(groups))
		for i, one := range groups {
			all[i] = summary{
				Name: one.Name, Type: one.Type, State: one.State, Members: len(one.Members),
				Topics: len(one.topics()), Lag: one.Lag, Behind: one.Behind, AtLeast: one.AtLeast,
			}
		}
		return s.Value(all)
	}
	table := s.Table("GROUP", "TYPE", "STATE", "MEMBERS", "TOPICS", "LAG", "BEHIND")
	for _, one := range groups {
		lag, behind := count(one.Lag), one.behind()
		if len(one.Positions) == 0 {
			lag, behind = show.Right(none), show.Right(none)
		}
		table.Row(one.Name, one.Type, one.State, len(one.Members), len(one.topics()), lag, behind)
	}
	return table.End()
}

// read returns groups with all that is printed about them. Ages bounds how many ages are looked up, 0: as
// many as it takes.
func read(s *ops.Session, patterns []string, ages int) ([]*group, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	groups, err := c.described(patterns)
	if err != nil {
		return nil, err
	}
	if err := c.measureTimeLag(groups, ages); err != nil {
		return nil, err
	}
	for _, one := range groups {
		one.sum()
	}
	return groups, nil
}

func count(known *int64) show.Cell {
	if known == nil {
		return show.Right(unknown)
	}
	return show.Right(show.Count(*known))
}

func (g *group) behind() show.Cell {
	if g.Behind != nil && g.AtLeast {
		return show.Right("> " + length(*g.Behind))
	}
	return seconds(g.Behind)
}

func seconds(known *float64) show.Cell {
	if known == nil {
		return show.Right(unknown)
	}
	return show.Right(length(*known))
}

func length(seconds float64) string {
	if seconds == 0 {
		return none
	}
	return show.Time(time.Duration(seconds * float64(time.Second)))
}
