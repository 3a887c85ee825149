package pages

import (
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/groups"
)

func addGroupsPage() {
	add(page{
		name: "groups", path: "/groups", title: "Groups", place: 4, every: 3 * time.Second, show: showGroups,
	})
}

// groupMood returns the CSS class for a group's state. A rebalance stands out: it interrupts consumers.
func groupMood(state string) string {
	switch state {
	case "Stable":
		return "good"
	case "Empty", "":
		return ""
	}
	return "odd"
}

// groupsShown is a table of all groups, or of those that consume Topic.
type groupsShown struct {
	Topic string
	List  list[*groups.Summary]
}

// listAges is how many partitions a list reads a record of, to measure the time lag. The partitions with the
// largest lag in their group come first.
const listAges = 4 * rowsOfPage

func showGroups(v *pageRequest) (any, error) {
	rows, err := resultOf(v, (&groups.List{MembersOnly: true}).Result)
	if err != nil {
		return nil, err
	}
	if len(rows) > rowsOfPage && v.query.Has("sort") {
		samples := v.summary().Groups
		for _, row := range rows {
			row.Topics, row.Lag, row.TimeLag = nil, nil, nil
			if sample, found := samples[row.Name]; found {
				row.Topics, row.Lag = new(int64(len(sample.TopicLag))), sampled[int64](sample.Lag)
			}
		}
	}
	return v.groupTable("", rows)
}

// showTopicGroups lists the groups that consume a topic, with their lag in that topic alone.
func showTopicGroups(v *pageRequest) (any, error) {
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(t.Name, groupsTab)
	rows, err := resultOf(v, (&groups.List{Topic: t.Name, Ages: groups.NoAges}).Result)
	if err != nil {
		return nil, err
	}
	return v.groupTable(t.Name, rows)
}

// groupTable selects a page of rows and measures its lag, in one topic or, if topic is empty, in all.
func (v *pageRequest) groupTable(topic string, rows []*groups.Summary) (*groupsShown, error) {
	for _, row := range rows {
		if row.TimeLag = nil; row.Lag != nil && *row.Lag == 0 {
			row.TimeLag = new(0.0)
		}
	}
	name := func(g *groups.Summary) string { return g.Name }
	columns := []column[*groups.Summary]{
		textColumn("name", "Group", name).byDefault(),
		textColumn("type", "Type", func(g *groups.Summary) string { return g.Type }),
		textColumn("state", "State", func(g *groups.Summary) string { return g.State }),
		numberColumn("members", "Members", func(g *groups.Summary) int { return g.Members }),
	}
	if topic == "" {
		columns = append(columns,
			optionalColumn("topics", "Topics", func(g *groups.Summary) *int64 { return g.Topics }))
	}
	columns = append(columns,
		optionalColumn("lag", "Lag", func(g *groups.Summary) *int64 { return g.Lag }),
		optionalColumn("time-lag", "Time lag", func(g *groups.Summary) *float64 { return g.TimeLag }),
		textColumn("stuck", "Stuck", (*groups.Summary).Stuck))
	measure := func(some []*groups.Summary) error { return v.measureGroups(topic, some) }
	found, err := measuredListOf(v, rows, name, measure, columns...)
	return &groupsShown{Topic: topic, List: found}, err
}

// measureGroups replaces the figures of rows with current ones. A group that has gone is left without
// figures.
func (v *pageRequest) measureGroups(topic string, rows []*groups.Summary) error {
	request := &groups.List{Topic: topic, Ages: max(listAges, len(rows)), SkipMissing: true}
	byName := make(map[string]*groups.Summary, len(rows))
	for _, row := range rows {
		request.Group, byName[row.Name] = append(request.Group, row.Name), row
		row.Topics, row.Lag, row.TimeLag = nil, nil, nil
	}
	current, err := resultOf(v, request.Result)
	for _, group := range current {
		if row := byName[group.Name]; row != nil {
			*row = *group
		}
	}
	return err
}
