package groups

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Show prints all about some groups.
type Show struct {
	Group []string // Names, or patterns with * and ?.
	Ages  int      // The limit on partitions whose time lag is measured. 0 means maxAges; see NoAges.
}

// Result describes the groups.
func (d *Show) Result(s *ops.Session) ([]*Group, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	return (&List{Group: d.Group, Ages: d.Ages}).read(c, slices.Clone)
}

// Run shows the groups.
func (d *Show) Run(s *ops.Session) error {
	groups, err := d.Result(s)
	if err != nil {
		return err
	}
	if s.JSON {
		for _, one := range groups { // an empty list reads better than null
			one.Members = append([]Member{}, one.Members...)
			one.Positions = append([]*Position{}, one.Positions...)
		}
		return s.Value(groups)
	}
	for i, one := range groups {
		if i > 0 {
			if err := s.Line(""); err != nil {
				return err
			}
		}
		if err := one.print(s); err != nil {
			return err
		}
	}
	return nil
}

func (g *Group) print(s *ops.Session) error {
	if err := s.Line("%s: %s", s.Title(show.Text(g.Name)), g.sentence(s.Printer)); err != nil {
		return err
	}
	if err := g.printDiagnosis(s); err != nil {
		return err
	}
	if len(g.Members) > 0 {
		members := s.Table("MEMBER", "CLIENT", "HOST", "PARTITIONS")
		for _, member := range g.Members {
			members.Row(member.Name(), member.Client, member.Host, cmp.Or(member.Assignment(), none))
		}
		if err := members.End(); err != nil {
			return err
		}
	}
	if len(g.Positions) == 0 {
		return nil
	}
	table := s.Table("TOPIC", "PARTITION", "POSITION", "END", "LAG", "BEHIND", "MEMBER")
	for _, one := range g.Positions {
		position := show.Right(none)
		if one.Offset != nil {
			position = show.Right(fmt.Sprint(*one.Offset))
		} else if one.failed {
			position = show.Right(unknown)
		}
		end := show.Right(unknown)
		if one.End != nil {
			end = show.Right(fmt.Sprint(*one.End))
		}
		lag := markedLag(s.Printer, one.Lag, one.NothingToRead)
		table.Row(one.Topic, one.Partition, position, end, lag, seconds(one.TimeLag), cmp.Or(one.Member, none))
	}
	return table.End()
}

func (g *Group) printDiagnosis(s *ops.Session) error {
	var lines []string
	for _, reason := range g.Reasons {
		lines = append(lines, s.Bad("Stuck:")+" "+reason.Summary)
		for _, fact := range reason.Facts {
			lines = append(lines, "  "+fact)
		}
		if reason.Advice != "" {
			lines = append(lines, "  What to do: "+reason.Advice)
		}
	}
	for _, gap := range g.Unchecked {
		lines = append(lines, "Not checked: "+gap)
	}
	if len(lines) == 0 {
		return nil
	}
	return s.Remark(strings.Join(lines, "\n"))
}

// sentence says how the group is: "consumer group, Stable, 2 members, 1 200 offsets behind, the oldest from
// 3m 2s ago".
func (g *Group) sentence(p *show.Printer) string {
	unit := p.Wording("record", "offset")
	kind := strings.TrimSpace(show.Text(g.Type) + " group")
	parts := []string{kind, show.Text(g.State), show.Counted(len(g.Members), "member", "members")}
	switch {
	case g.Lag == nil && g.incomplete():
		parts = append(parts, "lag unknown")
	case g.Lag == nil:
	case g.LagAtLeast:
		parts = append(parts, "at least "+show.Counted(*g.Lag, unit, unit+"s")+" behind")
	case *g.Lag == 0:
		parts = append(parts, "nothing left to read")
	case g.NothingToRead:
		parts = append(parts,
			"nothing left to read (the lag is only markers, skipped offsets, and aborted or compacted records)")
	default:
		parts = append(parts, show.Counted(*g.Lag, unit, unit+"s")+" behind")
	}
	if g.Lag != nil && g.unknown > 0 {
		parts = append(parts, show.Counted(g.unknown, "partition", "partitions")+" unknown")
	}
	if g.TimeLag != nil && *g.TimeLag > 0 {
		parts = append(parts, "the oldest from "+length(*g.TimeLag)+" ago")
	}
	if len(g.Reasons) > 0 && !p.Terminal() { // The diagnosis is a note then, which a script does not search.
		parts = append(parts, "Stuck: "+summarize([]*Group{g})[0].Stuck())
	}
	return strings.Join(parts, ", ")
}

// Assignment lists the partitions of a member: "orders 0-3,7; refunds 1".
func (m Member) Assignment() string {
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(m.Partitions)) {
		parts = append(parts, topic+" "+show.Ranges(m.Partitions[topic], ","))
	}
	return strings.Join(parts, "; ")
}
