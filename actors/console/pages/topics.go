package pages

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/console/history"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
)

func addTopicsPage() {
	add(page{
		name: "topics", path: "/topics", title: "Topics", place: 2, every: 5 * time.Second, show: showTopics,
		does: map[string]action{"create": {change: createTopic, direct: true, then: toNewTopic}},
	})
}

// topicRow is the summary of a topic with its throughput.
type topicRow struct {
	topics.Summary
	RecordsIn, BytesIn *float64 // per second
}

// State says in a few words whether a topic is well.
func (t *topicRow) State() string {
	switch {
	case t.Leaderless > 0:
		return fmt.Sprintf("%d offline", t.Leaderless)
	case t.Behind > 0:
		return fmt.Sprintf("%d under-replicated", t.Behind)
	case len(t.Blocked) > 0:
		return fmt.Sprintf("%d held back", len(t.Blocked))
	}
	return "ok"
}

// Mood is the colour of the state.
func (t *topicRow) Mood() string {
	switch {
	case t.Leaderless > 0:
		return "bad"
	case t.Behind > 0, len(t.Blocked) > 0:
		return "odd"
	}
	return "good"
}

// severity orders topics by their state. One offline partition outweighs all under-replicated ones.
func (t *topicRow) severity() int64 { return int64(t.Leaderless)<<32 + int64(t.Behind) }

// setRates takes the topic's throughput from a summary.
func (t *topicRow) setRates(summary *history.Summary) {
	if sample, found := summary.Topics[t.Name]; found {
		t.RecordsIn, t.BytesIn = sampled[float64](sample.RecordsIn), sampled[float64](sample.BytesIn)
	}
}

type topicsShown struct {
	List list[*topicRow]
}

func showTopics(v *pageRequest) (any, error) {
	rows, err := v.topicRows()
	if err != nil {
		return nil, err
	}
	summary := v.summary()
	for _, row := range rows {
		row.setRates(&summary)
		if sample, found := summary.Topics[row.Name]; found {
			row.Records, row.Bytes = sampled[int64](sample.Records), sampled[int64](sample.Size)
		}
	}
	name := func(t *topicRow) string { return t.Name }
	found, err := measuredListOf(v, rows, name, v.measureTopics,
		textColumn("name", "Topic", name).byDefault(),
		numberColumn("partitions", "Partitions", func(t *topicRow) int { return t.Partitions }),
		numberColumn("replicas", "Replicas", func(t *topicRow) int { return t.Replicas }),
		optionalColumn("records", "Records (at most)", func(t *topicRow) *int64 { return t.Records }),
		optionalColumn("records-in", "Records in/s", func(t *topicRow) *float64 { return t.RecordsIn }),
		optionalColumn("bytes-in", "Bytes in/s", func(t *topicRow) *float64 { return t.BytesIn }),
		optionalColumn("size", "Local size per replica", func(t *topicRow) *int64 { return t.Bytes }),
		numberColumn("state", "State", (*topicRow).severity).left())
	return &topicsShown{found}, err
}

// measureTopics replaces the record counts and sizes of rows with those that the leaders report now.
func (v *pageRequest) measureTopics(rows []*topicRow) error {
	request := &topics.List{By: "name"}
	byName := make(map[string]*topicRow, len(rows))
	for _, row := range rows {
		request.Topics, byName[row.Name] = append(request.Topics, row.Name), row
	}
	current, err := resultOf(v, request.Result)
	for _, topic := range current {
		byName[topic.Name].Records, byName[topic.Name].Bytes = topic.Records, topic.Bytes
		byName[topic.Name].Blocked = topic.Blocked
	}
	return err
}

// topicRows returns the topics that the user may describe, with the figures of their metadata. Internal
// topics are included only if the search begins with an underscore.
func (v *pageRequest) topicRows() ([]*topicRow, error) {
	one, err := v.clientPool.client(v.who)
	if err != nil {
		return nil, err
	}
	all, err := one.listTopics(v.ctx)
	internal := strings.HasPrefix(strings.TrimSpace(v.query.Get("q")), "_")
	var rows []*topicRow
	for _, topic := range all {
		if internal || !topic.Internal {
			rows = append(rows, &topic)
		}
	}
	return rows, err
}

// topicNames returns the names of the topicRows.
func (v *pageRequest) topicNames() ([]string, error) {
	rows, err := v.topicRows()
	names := make([]string, len(rows))
	for i, row := range rows {
		names[i] = row.Name
	}
	return names, err
}

// listTopics asks for all topics, in order. With 10,000 partitions that is a large answer, so all pages of a
// person share it for a moment.
func (c *client) listTopics(ctx context.Context) ([]topicRow, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.asked) < metadataTTL {
		return c.topics, nil
	}
	request := kmsg.NewPtrMetadataRequest() // without topics it is about all
	answer, err := request.RequestWith(ctx, c.Client)
	if err != nil {
		return nil, err
	}
	var found []topicRow
	for i := range answer.Topics {
		one := &answer.Topics[i]
		if one.Topic != nil && kerr.ErrorForCode(one.ErrorCode) == nil {
			found = append(found, topicRowOf(one))
		}
	}
	slices.SortFunc(found, func(a, b topicRow) int { return cmp.Compare(a.Name, b.Name) })
	c.topics, c.asked = found, time.Now()
	return found, nil
}

func topicRowOf(topic *kmsg.MetadataResponseTopic) topicRow {
	row := topics.Summary{Name: *topic.Topic, Internal: topic.IsInternal, Partitions: len(topic.Partitions)}
	for i := range topic.Partitions {
		p := &topic.Partitions[i]
		row.Replicas = max(row.Replicas, len(p.Replicas))
		if p.Leader < 0 {
			row.Leaderless++
		} else if len(p.ISR) < len(p.Replicas) {
			row.Behind++
		}
	}
	return topicRow{Summary: row}
}

// checkTopic refuses what cannot be the name of a topic: commands would take it for a pattern or a config.
func checkTopic(name string) error {
	if image.InvalidTopicName(name) != "" {
		return notFound("%q cannot be the name of a topic: that has letters, digits, . _ and - only", name)
	}
	return nil
}
