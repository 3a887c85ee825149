package controller

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

// isCoordinatorTopic reports whether coordinators keep their state in a topic. The number of partitions
// decides which of them a group or a transactional id belongs to, and their whole state is the newest
// record of each key. So the number must not change, the topic must not be deleted, and old records must
// not be deleted:
//
//	one more partition   groups and producers move to coordinators that know nothing of them: offsets are
//	                     gone, and a producer that was replaced writes on
//	deleted              nobody is left who could end the transactions that are open, and readers wait for ever
//	not only compacted   offsets that did not change for the retention time of the topic are gone
//
// Kafka's tools refuse the first two, its brokers nothing of this. These three rules hold even if the guard
// of the topic is lifted.
func isCoordinatorTopic(topic string) bool {
	system := systemtopics.Lookup(topic)
	return system != nil && system.Feature == systemtopics.Coordinators
}

func errUndeletable(topic string) error {
	return refuse(protocol.InvalidTopicException,
		"Topic %s is a kafka internal topic and is not allowed to be marked for deletion.", topic)
}

// errFixedPartitions is the error for adding partitions to a coordinator's topic, or to one with a guard. It
// must come after all other checks of the count, because coordinators use CreatePartitions to find out
// whether the topic exists.
func errFixedPartitions(topic string, guard *systemtopics.Topic) error {
	if !isCoordinatorTopic(topic) {
		return errGuarded(guard, "it cannot get more partitions")
	}
	return refuse(protocol.InvalidTopicException,
		"The number of partitions for the internal topic %s cannot be changed.", topic)
}

// enforceCompaction keeps a coordinator's topic at cleanup.policy=compact. It rejects a change to any other
// policy. A policy that is unset (Kafka's default is delete) or unchanged is overwritten in configs.
func enforceCompaction(topic string, before image.Configs, configs map[string]string) error {
	if !isCoordinatorTopic(topic) {
		return nil
	}
	policy, set := configs[kafkaconfig.CleanupPolicy]
	if set && policy != before[kafkaconfig.CleanupPolicy] && !onlyCompacts(policy) {
		return refuse(protocol.InvalidConfig, "Invalid value %s for configuration %s: the internal topic %s can "+
			"only be compacted.", policy, kafkaconfig.CleanupPolicy, topic)
	}
	configs[kafkaconfig.CleanupPolicy] = kafkaconfig.PolicyCompact
	return nil
}

func onlyCompacts(policy string) bool {
	return slices.Equal(kafkaconfig.Elements(policy), []string{kafkaconfig.PolicyCompact})
}
