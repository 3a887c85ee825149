package pages

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/adminclient/groups"
)

func addGroupPage() {
	add(page{
		name: "group", path: "/groups/{group}", every: 3 * time.Second, show: showGroup,
		does: map[string]action{
			"move":   {plan: planMove, do: moveGroup},
			"delete": {plan: planGroupDeletion, do: deleteGroup},
		},
	})
}

// groupShown is what group show prints.
type groupShown struct {
	Name           string        `json:"name"`
	Type           string        `json:"type"`
	State          string        `json:"state"`
	Coordinator    int32         `json:"coordinator"`
	Lag            *int64        `json:"lag"`
	LagAtLeast     bool          `json:"lag_at_least"`
	TimeLag        *float64      `json:"lag_seconds"`
	TimeLagAtLeast bool          `json:"lag_seconds_at_least"`
	Members        []memberRow   `json:"members"`
	Positions      []positionRow `json:"partitions"`

	MemberList list[memberRow]   `json:"-"`
	List       list[positionRow] `json:"-"`
}

// Mood returns the CSS class for the group's state.
func (g *groupShown) Mood() string { return groupRow{State: g.State}.Mood() }

type memberRow struct {
	ID         string             `json:"id"`
	Instance   string             `json:"instance"`
	Client     string             `json:"client"`
	Host       string             `json:"host"`
	Partitions map[string][]int32 `json:"partitions"`
}

// Name returns the instance id of a static member, and otherwise the member id.
func (m memberRow) Name() string { return cmp.Or(m.Instance, m.ID) }

// Assignment lists the partitions of the member: "orders 0-3,7; refunds 1".
func (m memberRow) Assignment() string {
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(m.Partitions)) {
		parts = append(parts, topic+" "+groups.Ranges(m.Partitions[topic]))
	}
	return strings.Join(parts, "; ")
}

type positionRow struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Offset    *int64   `json:"position"`
	End       *int64   `json:"end"`
	Lag       *int64   `json:"lag"`
	TimeLag   *float64 `json:"lag_seconds"`
	Member    string   `json:"member"`
}

// groupAges is how many partitions of a group a page reads a record of, to measure the time lag.
const groupAges = 500

// group asks for a group by exactly this name. Commands take it for a pattern when no group has it.
func (v *pageRequest) group() (*groupShown, error) {
	name := v.value("group")
	v.title = name
	var found []*groupShown
	err := v.run(&groups.Show{Group: []string{name}, Ages: groupAges}, &found)
	switch {
	case err == nil && len(found) == 1 && found[0].Name == name:
		return found[0], nil
	case err == nil, strings.HasPrefix(err.Error(), "there is no group"):
		return nil, notFound("There is no group %s.", name)
	}
	return nil, err
}

func showGroup(v *pageRequest) (any, error) {
	g, err := v.group()
	if err != nil {
		return nil, err
	}
	g.MemberList = tableOf(v, "members", g.Members,
		textColumn("client", "Client ID", func(m memberRow) string { return m.Client }).byDefault(),
		textColumn("host", "Host", func(m memberRow) string { return m.Host }),
		textColumn("assignment", "Assignment", memberRow.Assignment),
		textColumn("id", "Member ID", memberRow.Name))
	offset := "Committed offset"
	if g.Type == "share" {
		offset = "Start offset"
	}
	topic := func(p positionRow) string { return p.Topic }
	g.List = listOf(v, g.Positions, topic,
		textColumn("topic", "Topic", topic).byDefault(),
		numberColumn("partition", "Partition", func(p positionRow) int32 { return p.Partition }).ascending(),
		optionalColumn("offset", offset, func(p positionRow) *int64 { return p.Offset }),
		optionalColumn("end", "End offset", func(p positionRow) *int64 { return p.End }),
		optionalColumn("lag", "Lag", func(p positionRow) *int64 { return p.Lag }),
		optionalColumn("time-lag", "Time lag", func(p positionRow) *float64 { return p.TimeLag }),
		textColumn("member", "Member", func(p positionRow) string { return p.Member }))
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
