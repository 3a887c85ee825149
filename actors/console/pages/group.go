package pages

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/groups"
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
	Name        string        `json:"name"`
	Type        string        `json:"type"`
	State       string        `json:"state"`
	Coordinator int32         `json:"coordinator"`
	Lag         *int64        `json:"lag"`
	Behind      *float64      `json:"lag_seconds"`
	AtLeast     bool          `json:"lag_seconds_at_least"`
	Members     []memberRow   `json:"members"`
	Positions   []positionRow `json:"partitions"`

	LagBefore, BehindBefore []float64
	Hidden                  int // members that are not shown
	List                    list[positionRow]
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

// Reads lists the partitions of the member, one topic each: "orders 0-3,7".
func (m memberRow) Reads() []string {
	var parts []string
	for _, topic := range slices.Sorted(maps.Keys(m.Partitions)) {
		parts = append(parts, topic+" "+groups.Ranges(m.Partitions[topic]))
	}
	return parts
}

type positionRow struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Offset    *int64   `json:"position"`
	End       *int64   `json:"end"`
	Lag       *int64   `json:"lag"`
	Behind    *float64 `json:"lag_seconds"`
	Member    string   `json:"member"`
	Before    []float64
}

const (
	// groupAges is how many partitions of a group a page reads a record of, to find out how old it is.
	groupAges = 500
	// maxMembers bounds the members that are shown.
	maxMembers = 100
)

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
	if g.Lag != nil {
		g.LagBefore = v.curve("lag of "+g.Name, float64(*g.Lag))
	}
	if g.Behind != nil {
		g.BehindBefore = v.curve("time behind of "+g.Name, *g.Behind)
	}
	g.Hidden = max(0, len(g.Members)-maxMembers)
	g.Members = g.Members[:len(g.Members)-g.Hidden]
	g.List = listOf(v, g.Positions, func(one positionRow) string { return one.Topic })
	for i := range g.List.Rows {
		one := &g.List.Rows[i]
		if one.Lag != nil {
			at := strings.Join([]string{"lag of", g.Name, one.Topic, strconv.Itoa(int(one.Partition))}, "\x00")
			one.Before = v.curve(at, float64(*one.Lag))
		}
	}
	return g, nil
}
