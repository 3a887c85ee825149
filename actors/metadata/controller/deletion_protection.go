package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

// CheckDeletable returns why a topic must not be deleted, or nil. layers are those of any broker, and
// guard is the result of GuardOf.
func CheckDeletable(layers kafkaconfig.Layers, topic *image.Topic, guard *systemtopics.Topic) error {
	switch {
	case isCoordinatorTopic(topic.Name):
		return errUndeletable(topic.Name)
	case !layers.BrokerBool(kafkaconfig.DeleteTopics):
		return refuse(protocol.TopicDeletionDisabled, "Topic deletion is disabled by topics.protect_all.")
	case kafkaconfig.IsProtected(topic.Configs):
		return refuse(protocol.PolicyViolation, "Topic %s is protected against deletion. Set its config %s to "+
			"false first.", topic.Name, kafkaconfig.DeletionProtection)
	case guard != nil && !guard.Disposable:
		return errGuarded(guard, "it cannot be deleted")
	}
	return nil
}

// keepProtection keeps the protection of a topic through a request that replaces all configs without naming
// it. A tool that was written for Kafka does not know the config, and would drop it. The protection is then
// marked as kept until a request names it, so that the tool finds exactly the configs that it has set.
func keepProtection(has image.Configs, next map[string]string, r AlterConfig) {
	delete(next, kafkaconfig.ProtectionKept)
	named := slices.ContainsFunc(r.Changes, func(change Change) bool {
		return change.Name == kafkaconfig.DeletionProtection
	})
	if !named && kafkaconfig.IsProtected(has) && (r.Replace || has[kafkaconfig.ProtectionKept] != "") {
		next[kafkaconfig.DeletionProtection] = has[kafkaconfig.DeletionProtection]
		next[kafkaconfig.ProtectionKept] = "true"
	}
}
