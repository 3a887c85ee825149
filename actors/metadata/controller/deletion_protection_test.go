package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func TestAProtectedTopicIsNotDeleted(t *testing.T) {
	set := func(name, value string) controller.AlterConfig {
		return controller.AlterConfig{Topic: "a", Replace: true, Changes: []controller.Change{{Name: name, Operation: controller.Set, Value: value}}}
	}
	w := newWorld(t, 2, nil)
	w.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1})
	w.do(set(kafkaconfig.DeletionProtection, " TRUE"))
	w.do(set(kafkaconfig.RetentionMillis, "1000"))
	for _, request := range []controller.DeleteTopic{{Name: "a"}, {ID: w.tail.Topic("a").ID}} {
		w.refuses(request, protocol.PolicyViolation, "Topic a is protected against deletion. Set its config deletion.protection to false first.")
	}
	w.do(set(kafkaconfig.DeletionProtection, "false"))
	w.do(controller.DeleteTopic{Name: "a"})
}

func TestThePolicyOfTheClusterDisablesDeletion(t *testing.T) {
	w := newWorld(t, 1, map[string]string{kafkaconfig.DeleteTopics: "true"})
	w.do(controller.CreateTopic{Name: "a", Partitions: 1, ReplicationFactor: 1})
	w.do(controller.AlterConfig{Broker: image.PolicyBroker, Changes: []controller.Change{
		{Name: image.PolicyRevision, Operation: controller.Set, Value: "1"},
		{Name: kafkaconfig.DeleteTopics, Operation: controller.Set, Value: "false"},
	}})
	w.refuses(controller.DeleteTopic{Name: "a"}, protocol.TopicDeletionDisabled, "Topic deletion is disabled by topics.protect_all.")
}
