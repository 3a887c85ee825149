package pages

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/admin/client/topics"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

func addTopicsPage() {
	add(page{
		name: "topics", path: "/topics", title: "Topics", place: 2, every: 5 * time.Second, show: showTopics,
		does: map[string]action{"create": {do: createTopic}},
	})
}

// topicRow is what topic list prints about a topic, and how it is doing.
type topicRow struct {
	Name       string `json:"name"`
	Partitions int    `json:"partitions"`
	Replicas   int    `json:"copies"`
	Records    *int64 `json:"records"`
	Bytes      *int64 `json:"bytes"`
	DiskBytes  *int64 `json:"disk_bytes"`
	Leaderless int    `json:"partitions_without_leader"`
	Behind     int    `json:"partitions_behind"`
	PerSecond  *float64
}

// State says in a few words whether a topic is well.
func (t *topicRow) State() string {
	switch {
	case t.Leaderless > 0:
		return fmt.Sprintf("%d without leader", t.Leaderless)
	case t.Behind > 0:
		return fmt.Sprintf("%d behind", t.Behind)
	}
	return "ok"
}

// Mood is the colour of the state.
func (t *topicRow) Mood() string {
	switch {
	case t.Leaderless > 0:
		return "bad"
	case t.Behind > 0:
		return "odd"
	}
	return "good"
}

type topicsShown struct {
	List   list[string]
	Topics []topicRow
}

// showTopics lists all names, which is cheap, and asks for the rest of those that are shown.
func showTopics(v *pageRequest) (any, error) {
	names, err := v.topicNames()
	if err != nil {
		return nil, err
	}
	shown := &topicsShown{List: listOf(v, names, func(name string) string { return name })}
	if len(shown.List.Rows) == 0 {
		return shown, nil
	}
	if err := v.run(&topics.List{Topics: shown.List.Rows, By: "name"}, &shown.Topics); err != nil {
		return nil, err
	}
	for i := range shown.Topics {
		one := &shown.Topics[i]
		one.PerSecond, _ = v.rate("records of "+one.Name, one.Records)
	}
	return shown, nil
}

// topicName is a topic as the metadata lists it.
type topicName struct {
	name     string
	internal bool
}

// topicNames returns the topics that the person may see, without the cluster's own unless they are searched
// for.
func (v *pageRequest) topicNames() ([]string, error) {
	one, err := v.clientPool.client(v.who)
	if err != nil {
		return nil, err
	}
	all, err := one.listTopics(v.ctx)
	if err != nil {
		return nil, err
	}
	internal := strings.HasPrefix(v.query.Get("q"), "_")
	var names []string
	for _, topic := range all {
		if internal || !topic.internal {
			names = append(names, topic.name)
		}
	}
	return names, nil
}

// listTopics asks for all topics, in order. With 10,000 partitions that is a large answer, so all pages of a
// person share it for a moment.
func (c *client) listTopics(ctx context.Context) ([]topicName, error) {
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
	var found []topicName
	for i := range answer.Topics {
		one := &answer.Topics[i]
		if one.Topic != nil && kerr.ErrorForCode(one.ErrorCode) == nil {
			found = append(found, topicName{*one.Topic, one.IsInternal})
		}
	}
	slices.SortFunc(found, func(a, b topicName) int { return cmp.Compare(a.name, b.name) })
	c.topics, c.asked = found, time.Now()
	return found, nil
}

func createTopic(v *pageRequest) (flash, to string, err error) {
	name := strings.TrimSpace(v.form.Get("name"))
	if err := checkTopic(name); err != nil {
		return "", "", err
	}
	partitions, err1 := v.number("partitions", 32)
	replicas, err2 := v.number("copies", 16)
	if err := cmp.Or(err1, err2); err != nil {
		return "", "", err
	}
	words := []string{name}
	for line := range strings.Lines(v.form.Get("configs")) {
		if line = strings.TrimSpace(line); line != "" && !strings.Contains(line, "=") {
			return "", "", misuse("%q is no config: write one a line, such as retention.ms=7d", line)
		} else if line != "" {
			words = append(words, line)
		}
	}
	create := &topics.Create{Words: words, Partitions: int32(partitions), Replicas: int16(replicas)}
	if err := v.run(create, nil); err != nil {
		return "", "", err
	}
	return "Topic " + name + " was created.", "/topics/" + name, nil
}

// number reads a number of a form; -1, which is Kafka's word for the usual, if nothing was typed.
func (v *pageRequest) number(field string, bits int) (int64, error) {
	text := strings.TrimSpace(v.form.Get(field))
	if text == "" {
		return -1, nil
	}
	number, err := strconv.ParseInt(text, 10, bits)
	if err != nil || number < 1 {
		return 0, misuse("%s: %q is no number from 1 on", field, text)
	}
	return number, nil
}

// checkTopic refuses what cannot be the name of a topic: commands would take it for a pattern or a config.
func checkTopic(name string) error {
	if image.InvalidTopicName(name) != "" {
		return notFound("%q cannot be the name of a topic: that has letters, digits, . _ and - only", name)
	}
	return nil
}
