package pages

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/protocol"
)

func createTopic(v *pageRequest) (ops.Change, error) {
	name := strings.TrimSpace(v.form.Get("name"))
	partitions, err1 := v.partitionCount()
	replicas, err2 := numberField("Replication factor", v.form.Get("copies"), 1, math.MaxInt16)
	if err := cmp.Or(checkTopic(name), err1, err2); err != nil {
		return nil, err
	}
	words := []string{name}
	for _, line := range linesIn(v.form.Get("configs")) {
		if !strings.Contains(line, "=") {
			return nil, misuse("%q is no config: write one a line, such as retention.ms=7d", line)
		}
		words = append(words, line)
	}
	return &topics.Create{Words: words, Partitions: int32(partitions), Replicas: int16(replicas)}, nil
}

func toNewTopic(_ *pageRequest, change ops.Change) string {
	return "/topics/" + change.(*topics.Create).Words[0]
}

// setConfig takes an empty value for the default.
func setConfig(v *pageRequest) (ops.Change, error) {
	name, key, value := v.value("topic"), v.form.Get("key"), strings.TrimSpace(v.form.Get("value"))
	if value == "" {
		return &topics.Set{Words: []string{name}, Reset: []string{key}}, checkTopic(name)
	}
	return &topics.Set{Words: []string{name, strings.TrimSpace(key) + "=" + value}}, checkTopic(name)
}

func addPartitions(v *pageRequest) (ops.Change, error) {
	wanted, err := v.partitionCount()
	name := v.value("topic")
	return &topics.Set{Words: []string{name}, Partitions: int32(wanted)}, cmp.Or(checkTopic(name), err)
}

func deleteTopic(v *pageRequest) (ops.Change, error) {
	name := v.value("topic")
	return &topics.Delete{Topics: []string{name}}, checkTopic(name)
}

func toRemainingTopics(v *pageRequest, _ ops.Change) string {
	v.awaitMetadata(func() bool {
		names, err := v.topicNames()
		return err != nil || !slices.Contains(names, v.value("topic"))
	})
	return "/topics"
}

// whyUndeletable returns the reason with which the controller would refuse to delete a topic, or "".
func (v *pageRequest) whyUndeletable(name string) string {
	i := v.host.Env.Image()
	if topic := i.Topic(name); topic != nil {
		guard := v.host.Env.GuardOf(i, topic)
		if err := controller.CheckDeletable(v.host.Env.Layers(i, nil), topic, guard); err != nil {
			return *protocol.MessageOf(err)
		}
	}
	return ""
}
