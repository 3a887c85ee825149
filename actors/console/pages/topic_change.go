package pages

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/internal/adminclient/topics"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// configChange returns the change that the form asks for. An empty value stands for the default.
func (v *pageRequest) configChange() (change *topics.Set, key, value string, err error) {
	name := v.value("topic")
	key, value = strings.ToLower(strings.TrimSpace(v.form.Get("key"))), strings.TrimSpace(v.form.Get("value"))
	change = &topics.Set{Words: []string{name, key + "=" + value}}
	if value == "" {
		change = &topics.Set{Words: []string{name}, Reset: []string{key}}
	}
	return change, key, value, checkTopic(name)
}

// planConfig returns no plan for a change that deletes nothing and protects as much as before.
func planConfig(v *pageRequest) (*plan, error) {
	change, key, _, err := v.configChange()
	if err != nil {
		return nil, err
	}
	effects, err := resultOf(v, change.Effects)
	if err != nil || len(effects) == 0 {
		return nil, err
	}
	name := v.value("topic")
	return &plan{
		Title: "Change " + key + " of " + name + "?", Sentences: effects, Word: name, Button: "Change",
	}, nil
}

func setConfig(v *pageRequest) (flash, to string, err error) {
	change, key, value, err := v.configChange()
	if err != nil {
		return "", "", err
	}
	if err := v.run(change); err != nil {
		return "", "", err
	}
	if value == "" {
		return key + " has its default again.", "", nil
	}
	return key + " is " + value + " now.", "", nil
}

func planPartitions(v *pageRequest) (*plan, error) {
	wanted, err := v.partitionCount()
	if err != nil {
		return nil, err
	}
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	if int(wanted) <= t.Partitions {
		return nil, misuse("%s has %s already, and they cannot become fewer.", t.Name,
			show.Counted(t.Partitions, "partition", "partitions"))
	}
	return &plan{
		Title: "Add " + show.Counted(int(wanted)-t.Partitions, "partition", "partitions") + " to " + t.Name + "?",
		Sentences: []string{
			"There can never be fewer again.",
			"New records with a key may go to another partition than older ones with the same key.",
		},
		Button: "Add",
	}, nil
}

func addPartitions(v *pageRequest) (flash, to string, err error) {
	wanted, err := v.partitionCount()
	if err != nil {
		return "", "", err
	}
	err = v.run(&topics.Set{Words: []string{v.value("topic")}, Partitions: int32(wanted)})
	return "There are " + show.Counted(wanted, "partition", "partitions") + " now.", "", err
}

func planDeletion(v *pageRequest) (*plan, error) {
	t, err := v.topic(withGroups)
	if err != nil {
		return nil, err
	}
	if reason := v.whyUndeletable(t.Name); reason != "" {
		return nil, misuse("%s", reason)
	}
	p := &plan{Title: "Delete topic " + t.Name + "?", Word: t.Name, Button: "Delete for good"}
	p.Sentences = []string{
		"Its records, at most " + number(t.Records, whole) + " with " + bytesText(t.Bytes) +
			" on disk per replica, will be gone. Nothing brings them back.",
	}
	for _, one := range t.Groups {
		p.Sentences = append(p.Sentences, "Group "+one.Group+" consumes it.")
	}
	return p, nil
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

func deleteTopic(v *pageRequest) (flash, to string, err error) {
	name := v.value("topic")
	if err := checkTopic(name); err != nil {
		return "", "", err
	}
	if strings.TrimSpace(v.form.Get("word")) != name { // the question has seen to it
		return "", "", errors.New("nothing was deleted: the name of the topic has to be typed")
	}
	if err := v.run(&topics.Delete{Topics: []string{name}, Yes: true}); err != nil {
		return "", "", err
	}
	v.awaitMetadata(func() bool {
		names, err := v.topicNames()
		return err != nil || !slices.Contains(names, name)
	})
	return "Topic " + name + " was deleted.", "/topics", nil
}

// awaitMetadata polls done for up to settleTime, so that the next page shows a change that has yet to reach
// this node's metadata.
func (v *pageRequest) awaitMetadata(done func() bool) {
	ctx, cancel := context.WithTimeout(v.ctx, settleTime)
	defer cancel()
	for {
		v.clientPool.renew(v.who)
		if done() || backoff.Sleep(ctx, settleTime/20) != nil {
			return
		}
	}
}

const settleTime = 2 * time.Second
