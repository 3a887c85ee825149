package pages

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/adminclient/topics"
)

// The paths of a topic's tabs below /topics/NAME.
const (
	overviewTab = ""
	recordsTab  = "/records"
	groupsTab   = "/groups"
	schemasTab  = "/schemas"
	configsTab  = "/configs"
)

func addTopicPage() {
	const path, every = "/topics/{topic}", 3 * time.Second
	changes := map[string]action{
		"set":        {do: setConfig},
		"partitions": {plan: planPartitions, do: addPartitions},
		"delete":     {plan: planDeletion, do: deleteTopic},
	}
	add(page{name: "topic", path: path, every: every, show: showTopic, does: changes})
	add(page{name: "groups", path: path + groupsTab, every: every, show: showTopicGroups})
	add(page{name: "topic_configs", path: path + configsTab, show: showTopicConfigs, does: changes})
}

// topicTabs gives the page the title and the tabs of a topic, whose name has passed checkTopic.
func (v *pageRequest) topicTabs(topic, current string) {
	tab := func(title, path string) entry { return entry{title, "/topics/" + topic + path, path == current} }
	v.title = topic
	v.tabs = []entry{
		tab("Overview", overviewTab), tab("Records", recordsTab), tab("Consumer groups", groupsTab),
		tab("Schemas", schemasTab), tab("Configuration", configsTab),
	}
}

// topicShown is what topic show prints, and who reads the topic.
type topicShown struct {
	topicRow
	Details []partitionRow `json:"partition_details"`
	Configs []configRow    `json:"configs"`
	Groups  []struct {
		Group string `json:"group"`
	} `json:"groups"`

	List       list[partitionRow] `json:"-"`
	ConfigList list[configRow]    `json:"-"`
}

type partitionRow struct {
	Partition int32   `json:"partition"`
	Leader    int32   `json:"leader"`
	Replicas  []int32 `json:"replicas"`
	InSync    []int32 `json:"in_sync"`
	Start     *int64  `json:"start"`
	End       *int64  `json:"end"`
	Bytes     *int64  `json:"bytes"`
}

// Records returns the number of offsets in the partition, or nil if that is unknown.
func (p partitionRow) Records() *int64 {
	if p.Start == nil || p.End == nil {
		return nil
	}
	return new(*p.End - *p.Start)
}

// Finding the groups of a topic takes the offsets of every group, so it is done only where they are needed.
const withGroups, withoutGroups = true, false

// topic describes the topic that the URL names.
func (v *pageRequest) topic(groups bool) (*topicShown, error) {
	name := v.value("topic")
	if err := checkTopic(name); err != nil {
		return nil, err
	}
	v.title = name
	var found []*topicShown
	err := v.run(&topics.Show{Topics: []string{name}, All: true, SkipGroups: !groups}, &found)
	switch {
	case err == nil && len(found) == 1:
		return found[0], nil
	case err == nil, strings.HasPrefix(err.Error(), "there is no topic"):
		return nil, notFound("There is no topic %s.", name)
	}
	return nil, err
}

func showTopic(v *pageRequest) (any, error) {
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(t.Name, overviewTab)
	t.setRates(new(v.summary()))
	t.List = listOf(v, t.Details, func(p partitionRow) string { return joined(p.Partition, "") },
		numberColumn("partition", "Partition", func(p partitionRow) int32 { return p.Partition }).
			ascending().byDefault(),
		numberColumn("leader", "Leader", func(p partitionRow) int32 { return p.Leader }).ascending(),
		nodeListColumn("replicas", "Replicas", func(p partitionRow) []int32 { return p.Replicas }),
		nodeListColumn("isr", "ISR", func(p partitionRow) []int32 { return p.InSync }),
		optionalColumn("start", "Start offset", func(p partitionRow) *int64 { return p.Start }),
		optionalColumn("end", "End offset", func(p partitionRow) *int64 { return p.End }),
		optionalColumn("records", "Records", partitionRow.Records),
		optionalColumn("size", "Size", func(p partitionRow) *int64 { return p.Bytes }))
	overrides := slices.DeleteFunc(slices.Clone(t.Configs), func(c configRow) bool { return !c.Set })
	t.ConfigList = tableOf(v, "configs", overrides, configColumns()...)
	return t, nil
}

// nodeListColumn sorts the shortest list of nodes first, which brings under-replicated partitions to the top.
func nodeListColumn(key, title string, nodes func(partitionRow) []int32) column[partitionRow] {
	return column[partitionRow]{&columnSpec{key: key, title: title}, func(p partitionRow) sortKey {
		return sortKey{known: true, number: float64(len(nodes(p))), text: joined(nodes(p), ",")}
	}}
}
