package pages

import (
	"time"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

func addOverviewPage() {
	add(page{
		name: "overview", path: "/{$}", title: "Overview", place: 1, every: 3 * time.Second, show: showOverview,
		fallback: "/topics", // Every login leads here, and should not end in a refusal.
	})
}

// overview shows what needs an operator's attention now.
type overview struct {
	Problems []problem
	// Missing says what the figures lack. These are not notes of the page, which would look like more alarms.
	Missing []string

	Status             *admin.Status
	Topics, Partitions int // These count what the user's list of topics has.
	Total              history.NodeSummary
	Clients            *clusterClients // It is nil if the user may not list clients.

	Lag     lagRanking
	Busiest topicRanking
	Skewed  list[skewedPartition]
	Events  []shownEvent
	Nodes   list[nodeLoad]
	Fullest nodeLoad // The disk of this node will be full first.
}

// maxEvents is how many events the overview lists.
const maxEvents = 30

func showOverview(v *pageRequest) (any, error) {
	own, err := v.node(v.host.NodeID).Status(v.ctx)
	if err != nil {
		return nil, err
	}
	o := &overview{Status: &own}
	var rows []nodeRow
	var summary history.Summary
	var recent events.Report // It has more than the page needs, since the user may not see all.
	v.concurrently(
		func() { rows = nodeRows(own, v.statuses(own)) },
		func() { summary = v.host.History(v.who).Summary(v.ctx) },
		func() { recent = v.events(events.Query{Limit: 5 * maxEvents}) },
		func() { o.Clients, _ = v.clients(admin.Optional(v.ctx), &own) }, // An error shows as a dash.
	)
	o.Problems, o.Missing = v.problemTracker.track(own.Alarms), summary.Notes
	topics := v.userTopics()
	for _, partitions := range topics {
		o.Topics, o.Partitions = o.Topics+1, o.Partitions+partitions
	}
	o.Total = totalOf(summary.Nodes)
	o.Lag, o.Busiest, o.Skewed = v.rankGroups(&summary), v.rankTopics(&summary, topics), v.rankSkew(&summary)
	o.Events = newestFirst(recent.Events[max(len(recent.Events)-maxEvents, 0):])
	loads := loadsOf(rows, summary.Nodes)
	o.Nodes, o.Fullest = tableOf(v, "nodes", loads, nodeLoadColumns()...), firstFull(loads)
	return o, nil
}

// userTopics returns the partition count of each topic that the user may describe, without internal topics.
// It reads the node's metadata directly, since a Kafka request could wait for a node that is down.
func (v *pageRequest) userTopics() map[string]int {
	topics := map[string]int{}
	for topic := range v.host.Env.Image().Topics() {
		if !topic.Internal() && v.host.May(v.who, acl.Describe, acl.Topic(topic.Name)) {
			topics[topic.Name] = len(topic.Partitions)
		}
	}
	return topics
}

// totalOf adds up the record rates of the nodes. Without a node they are unknown.
func totalOf(nodes []history.NodeSummary) (total history.NodeSummary) {
	if len(nodes) == 0 {
		return unknownLoad()
	}
	for _, node := range nodes {
		total.RecordsIn += node.RecordsIn
		total.RecordsOut += node.RecordsOut
	}
	return total
}
