package pages

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/queues"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
)

// The paths of a topic's tabs below /topics/NAME.
const (
	overviewTab    = ""
	recordsTab     = "/records"
	groupsTab      = "/groups"
	schemasTab     = "/schemas"
	configsTab     = "/configs"
	permissionsTab = "/permissions"
)

func addTopicPage() {
	const path, every = "/topics/{topic}", 3 * time.Second
	changes := map[string]action{
		"set":        {change: setConfig, direct: true},
		"partitions": {change: addPartitions},
		"delete":     {change: deleteTopic, then: toRemainingTopics},
	}
	add(page{name: "topic", path: path, every: every, show: showTopic, does: changes})
	add(page{name: "groups", path: path + groupsTab, every: every, show: showTopicGroups})
	add(page{name: "topic_configs", path: path + configsTab, show: showTopicConfigs, does: changes})
	add(page{name: "topic_permissions", path: path + permissionsTab, show: showTopicPermissions})
}

// topicTabs gives the page the title and the tabs of a topic, whose name has passed checkTopic.
func (v *pageRequest) topicTabs(topic, current string) {
	tab := func(title, path string) entry { return entry{title, "/topics/" + topic + path, path == current} }
	v.title = topic
	v.tabs = []entry{
		tab("Overview", overviewTab), tab("Records", recordsTab), tab("Consumer groups", groupsTab),
		tab("Schemas", schemasTab), tab("Configuration", configsTab),
	}
	if v.host.May(v.who, acl.Describe, acl.Cluster) {
		v.tabs = append(v.tabs, tab("Permissions", permissionsTab))
	}
}

// topicShown is the data of a topic's overview and of its tab Configuration.
type topicShown struct {
	topicRow
	Configs     []topics.Config // It is nil if the user may not see them.
	List        list[topics.Partition]
	ConfigList  list[topics.Config]
	BlockedList list[transactions.Blocked]
	Queues      []queues.Queue // It has an entry for each group if the topic is a work queue.
	Tenant      string         // It is empty if the topic has none that the user may see.
	Undeletable string         // It says why the topic cannot be deleted, and is empty if it can.
}

// Finding the groups of a topic takes the offsets of every group, so it is done only where they are needed.
const withGroups, withoutGroups = true, false

// topic describes the topic that the URL names.
func (v *pageRequest) topic(groups bool) (*topics.Description, error) {
	name := v.value("topic")
	if err := checkTopic(name); err != nil {
		return nil, err
	}
	v.title = name
	found, err := resultOf(v, (&topics.Show{Topics: []string{name}, All: true, SkipGroups: !groups}).Result)
	switch {
	case err == nil && len(found) == 1:
		return &found[0], nil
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
	shown := &topicShown{topicRow: topicRow{Summary: t.Summary}, Configs: t.Configs}
	if owner := image.Tenants(v.host.Env.Image()).OfTopic(t.Name); owner != nil && v.maySeeTenant(owner) {
		shown.Tenant = owner.Name
	}
	shown.setRates(new(v.summary()))
	shown.List = listOf(v, t.Details, func(p topics.Partition) string { return joined(p.Partition, "") },
		numberColumn("partition", "Partition", func(p topics.Partition) int32 { return p.Partition }).
			ascending().byDefault(),
		numberColumn("leader", "Leader", func(p topics.Partition) int32 { return p.Leader }).ascending(),
		nodeListColumn("replicas", "Replicas", func(p topics.Partition) []int32 { return p.Replicas }),
		nodeListColumn("isr", "ISR", func(p topics.Partition) []int32 { return p.InSync }),
		optionalColumn("start", "Start offset", func(p topics.Partition) *int64 { return p.Start }),
		optionalColumn("end", "End offset", func(p topics.Partition) *int64 { return p.End }),
		optionalColumn("records", "Records (at most)", topics.Partition.Records),
		optionalColumn("size", "Local size per replica", func(p topics.Partition) *int64 { return p.Bytes }))
	shown.BlockedList = tableOf(v, "blocked", t.Blocked, blockedColumns()...)
	overrides := slices.DeleteFunc(slices.Clone(t.Configs), func(c topics.Config) bool { return !c.Set })
	shown.ConfigList = tableOf(v, "configs", overrides, configColumns()...)
	namesGroups := func(c topics.Config) bool { return kafkaconfig.IsQueue(map[string]string{c.Key: c.Value}) }
	if slices.ContainsFunc(overrides, namesGroups) {
		shown.Queues, err = resultOf(v, (&queues.Show{Topics: []string{t.Name}, Now: true}).Result)
	}
	return shown, err
}

// nodeListColumn sorts the shortest list of nodes first, which brings under-replicated partitions to the top.
func nodeListColumn(key, title string, nodes func(topics.Partition) []int32) column[topics.Partition] {
	return column[topics.Partition]{&columnSpec{key: key, title: title}, func(p topics.Partition) sortKey {
		return sortKey{known: true, number: float64(len(nodes(p))), text: joined(nodes(p), ",")}
	}}
}
