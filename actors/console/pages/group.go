package pages

import (
	"cmp"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
	"github.com/chronik-go/chronik/internal/show"
)

func addGroupPage() {
	add(page{
		name: "group", path: "/groups/{group}", every: 3 * time.Second, show: showGroup,
		does: map[string]action{
			"move":   {change: resetOffsets},
			"delete": {change: deleteGroup, then: goTo("/groups")},
		},
	})
}

type groupShown struct {
	*groups.Group
	MemberList list[groups.Member]
	List       list[*groups.Position]
}

// groupAges is how many partitions of a group a page reads a record of, to measure the time lag.
const groupAges = 500

// group asks for a group by exactly this name. Commands take it for a pattern when no group has it.
func (v *pageRequest) group() (*groupShown, error) {
	name := v.value("group")
	v.title = name
	found, err := resultOf(v, (&groups.Show{Group: []string{name}, Ages: groupAges}).Result)
	switch {
	case err == nil && len(found) == 1 && found[0].Name == name:
		return &groupShown{Group: found[0]}, nil
	case err == nil:
		return nil, notFound("There is no group %s.", name)
	case strings.HasPrefix(err.Error(), "there is no group"):
		denial := strings.TrimPrefix(err.Error(), "there is no group "+show.Text(name))
		return nil, notFound("There is no group %s%s", name, cmp.Or(denial, "."))
	}
	return nil, err
}

func showGroup(v *pageRequest) (any, error) {
	g, err := v.group()
	if err != nil {
		return nil, err
	}
	g.MemberList = tableOf(v, "members", g.Members,
		textColumn("client", "Client ID", func(m groups.Member) string { return m.Client }).byDefault(),
		textColumn("host", "Host", func(m groups.Member) string { return m.Host }),
		textColumn("assignment", "Assignment", groups.Member.Assignment),
		textColumn("id", "Member ID", groups.Member.Name))
	offset := "Committed offset"
	if g.Type == "share" {
		offset = "Start offset"
	}
	topic := func(p *groups.Position) string { return p.Topic }
	g.List = listOf(v, g.Positions, topic,
		textColumn("topic", "Topic", topic).byDefault(),
		numberColumn("partition", "Partition", func(p *groups.Position) int32 { return p.Partition }).ascending(),
		optionalColumn("offset", offset, func(p *groups.Position) *int64 { return p.Offset }),
		optionalColumn("end", "End offset", func(p *groups.Position) *int64 { return p.End }),
		optionalColumn("lag", "Lag", func(p *groups.Position) *int64 { return p.Lag }),
		optionalColumn("time-lag", "Time lag", func(p *groups.Position) *float64 { return p.TimeLag }),
		textColumn("member", "Member", func(p *groups.Position) string { return p.Member }))
	return g, nil
}

// Uncommitted returns the number of partitions whose lag is counted without a committed offset.
func (g *groupShown) Uncommitted() (count int) {
	for _, p := range g.Positions {
		if p.Offset == nil && p.Lag != nil && g.Type != "share" {
			count++
		}
	}
	return count
}
