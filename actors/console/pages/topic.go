package pages

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/groups"
	"github.com/chronik-go/chronik/actors/admin/client/topics"
)

func addTopicPage() {
	add(page{
		name: "topic", path: "/topics/{topic}", every: 3 * time.Second, show: showTopic,
		does: map[string]action{
			"set":        {do: setConfig},
			"partitions": {plan: planPartitions, do: addPartitions},
			"delete":     {plan: planDeletion, do: deleteTopic},
		},
	})
}

// topicShown is what topic show prints, and who reads the topic.
type topicShown struct {
	topicRow
	Details []partitionRow `json:"partition_details"`
	Configs []configRow    `json:"configs"`
	Groups  []struct {
		Group string `json:"group"`
	} `json:"groups"`

	Before  []float64
	List    list[partitionRow] `json:"-"`
	Readers []groupRow         `json:"-"`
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

type configRow struct {
	Key     string  `json:"key"`
	Value   string  `json:"value"`
	Default *string `json:"default"`
	Set     bool    `json:"set"`
}

// Meaning is the value with its unit.
func (c configRow) Meaning() string { return topics.Readable(c.Key, c.Value) }

// DefaultMeaning is what would hold without the topic's own value.
func (c configRow) DefaultMeaning() string {
	if c.Default == nil {
		return unknown
	}
	return topics.Readable(c.Key, *c.Default)
}

// AnySet reports whether a config is set for the topic.
func (t *topicShown) AnySet() bool {
	return slices.ContainsFunc(t.Configs, func(one configRow) bool { return one.Set })
}

// groupRow is what group list prints about a group.
type groupRow struct {
	Name    string   `json:"name"`
	State   string   `json:"state"`
	Members int      `json:"members"`
	Lag     *int64   `json:"lag"`
	Behind  *float64 `json:"lag_seconds"`
}

// maxReaders bounds the groups whose lag a topic shows.
const maxReaders = 20

func (v *pageRequest) topic() (*topicShown, error) {
	name := v.value("topic")
	if err := checkTopic(name); err != nil {
		return nil, err
	}
	v.title = name
	var found []*topicShown
	err := v.run(&topics.Show{Topics: []string{name}, All: true}, &found)
	switch {
	case err == nil && len(found) == 1:
		return found[0], nil
	case err == nil, strings.HasPrefix(err.Error(), "there is no topic"):
		return nil, notFound("There is no topic %s.", name)
	}
	return nil, err
}

// awaitMetadata polls done for up to settleTime, so that the next page shows a change that has yet to reach
// this node's metadata.
func (v *pageRequest) awaitMetadata(done func() bool) {
	ctx, cancel := context.WithTimeout(v.ctx, settleTime)
	defer cancel()
	for {
		v.clientPool.renew(v.who)
		if done() {
			return
		}
		select {
		case <-time.After(settleTime / 20):
		case <-ctx.Done():
			return
		}
	}
}

const settleTime = 2 * time.Second

func showTopic(v *pageRequest) (any, error) {
	t, err := v.topic()
	if err != nil {
		return nil, err
	}
	t.List = listOf(v, t.Details, func(partitionRow) string { return "" })
	t.PerSecond, t.Before = v.rate("records of "+t.Name, t.Records)
	var names []string
	for _, one := range t.Groups[:min(len(t.Groups), maxReaders)] {
		names = append(names, one.Group)
	}
	if len(names) > 0 {
		if err := v.run(&groups.List{Group: names}, &t.Readers); err != nil {
			v.note(sentence(err))
		}
	}
	return t, nil
}

func setConfig(v *pageRequest) (flash, to string, err error) {
	name, key, value := v.value("topic"), v.form.Get("key"), v.form.Get("value")
	if err := checkTopic(name); err != nil {
		return "", "", err
	}
	change := &topics.Set{Words: []string{name, key + "=" + value}}
	if value == "" {
		change = &topics.Set{Words: []string{name}, Reset: []string{key}}
	}
	if err := v.run(change, nil); err != nil {
		return "", "", err
	}
	if value == "" {
		return key + " has its default again.", "", nil
	}
	return key + " is " + value + " now.", "", nil
}

func planPartitions(v *pageRequest) (*plan, error) {
	wanted, err := v.number("partitions", 32)
	if err != nil {
		return nil, err
	}
	t, err := v.topic()
	if err != nil {
		return nil, err
	}
	if int(wanted) <= t.Partitions {
		return nil, misuse("%s has %s already, and they cannot become fewer.", t.Name,
			plural(t.Partitions, "partition", "partitions"))
	}
	return &plan{
		Title: "Add " + plural(int(wanted)-t.Partitions, "partition", "partitions") + " to " + t.Name + "?",
		Sentences: []string{
			"There can never be fewer again.",
			"New records with a key may go to another partition than older ones with the same key.",
		},
		Button: "Add",
	}, nil
}

func addPartitions(v *pageRequest) (flash, to string, err error) {
	wanted, err := v.number("partitions", 32)
	if err != nil {
		return "", "", err
	}
	err = v.run(&topics.Set{Words: []string{v.value("topic")}, Partitions: int32(wanted)}, nil)
	return "There are " + plural(int(wanted), "partition", "partitions") + " now.", "", err
}

func planDeletion(v *pageRequest) (*plan, error) {
	t, err := v.topic()
	if err != nil {
		return nil, err
	}
	p := &plan{Title: "Delete topic " + t.Name + "?", Word: t.Name, Button: "Delete for good"}
	p.Sentences = []string{
		number(t.Records, func(n float64) string { return plural(int(n), "record", "records") }) + " (" +
			bytesText(t.Bytes) +
			") will be gone. Nothing brings them back.",
	}
	for _, one := range t.Groups {
		p.Sentences = append(p.Sentences, "Group "+one.Group+" reads it.")
	}
	return p, nil
}

func deleteTopic(v *pageRequest) (flash, to string, err error) {
	name := v.value("topic")
	if err := checkTopic(name); err != nil {
		return "", "", err
	}
	if v.form.Get("word") != name { // the question has seen to it
		return "", "", errors.New("nothing was deleted: the name of the topic has to be typed")
	}
	if err := v.run(&topics.Delete{Topics: []string{name}, Yes: true}, nil); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool {
		names, err := v.topicNames()
		return err != nil || !slices.Contains(names, name)
	})
	return "Topic " + name + " was deleted.", "/topics", nil
}
