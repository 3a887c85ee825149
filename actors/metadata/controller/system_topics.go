package controller

import (
	"maps"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

// GuardOf returns the row of a system topic that is guarded now, and nil for any other topic. isOn is
// Cluster.IsOn, and may be nil. A system topic has no guard:
//
//   - while its feature is off;
//   - while it has deletion.protection=false, with which an operator lifts the guard;
//   - while another cluster or a backup has its records, since imports, mirrors and restores give it the
//     partitions and configs of its original, and are begun anew by deleting it.
func GuardOf(i *image.Image, topic *image.Topic, isOn func(systemtopics.Feature) bool) *systemtopics.Topic {
	system := systemtopics.Lookup(topic.Name)
	if system == nil || !isInUse(i, system.Feature, isOn) {
		return nil
	}
	isCopy := topic.Copy.Follows() || topic.Copy.Is(image.Importing, image.Sealed) ||
		topic.Configs[kafkaconfig.RestorePending] != ""
	if HasLiftedGuard(topic) || isCopy {
		return nil
	}
	return system
}

// HasLiftedGuard reports whether a system topic has deletion.protection=false.
func HasLiftedGuard(topic *image.Topic) bool {
	_, isSet := topic.Configs[kafkaconfig.DeletionProtection]
	return isSet && !kafkaconfig.IsProtected(topic.Configs)
}

func (p *Planner) guardOf(tail *image.Image, topic *image.Topic) *systemtopics.Topic {
	return GuardOf(tail, topic, p.cluster.IsOn)
}

func isInUse(i *image.Image, feature systemtopics.Feature, isOn func(systemtopics.Feature) bool) bool {
	switch feature {
	case "":
		return false
	case systemtopics.Coordinators:
		return true
	case systemtopics.Importer:
		for topic := range i.Topics() {
			if topic.Copy.Is(image.Importing) {
				return true
			}
		}
		return false
	}
	return isOn != nil && isOn(feature)
}

func errGuarded(guard *systemtopics.Topic, consequence string) error {
	return refuse(protocol.PolicyViolation, "Topic %s is in use by %s, so %s. %s", guard.Name, guard.Feature,
		consequence, systemtopics.Advice(guard.Name))
}

// CheckWritable returns why no client may append to a topic, or nil. guard is the result of GuardOf. The
// topics of the coordinators are left to Kafka's rule for internal topics, which admits its repair tools.
func CheckWritable(guard *systemtopics.Topic) error {
	if guard == nil || guard.Disposable || guard.Feature == systemtopics.Coordinators {
		return nil
	}
	return errGuarded(guard, "clients cannot write to it")
}

// CheckNewSystemTopic refuses the request of a client for a topic that would be guarded at once, and is not
// as its feature needs it. It could not be corrected later. layers are those of any broker.
func CheckNewSystemTopic(
	i *image.Image, layers kafkaconfig.Layers, r CreateTopic, isOn func(systemtopics.Feature) bool,
) error {
	if !systemtopics.Has(r.Name) || i.Topic(r.Name) != nil {
		return nil
	}
	topic := &image.Topic{Name: r.Name, Configs: image.Configs{}}
	for name, value := range r.Configs {
		if value != nil {
			topic.Configs[name] = *value
		}
	}
	guard := GuardOf(i, topic, isOn)
	if guard == nil || guard.Disposable {
		return nil
	}
	partitions := int64(1)
	if guard.Partitions != "" {
		partitions = layers.BrokerInt(guard.Partitions)
	}
	given := int64(r.Partitions)
	if len(r.Assignments) > 0 {
		given = int64(len(r.Assignments))
	} else if given == FromDefault {
		given = layers.BrokerInt(kafkaconfig.NumPartitions)
	}
	// The configs are judged as a change of a topic that has the right policy, and no limits of its own.
	fitting := image.Configs{kafkaconfig.CleanupPolicy: guard.Policy}
	if given != partitions || enforceCompaction(r.Name, nil, topic.Configs) != nil ||
		checkGuardedConfigs(guard, layers, fitting, topic.Configs) != nil {
		return refuse(protocol.PolicyViolation, "Topic %s belongs to %s, and is created when it is needed. It "+
			"must have a partition count of %d, %s=%s, and no lower limits than its guard allows. To create another "+
			"one, give it %s=false.", r.Name, guard.Feature, partitions, kafkaconfig.CleanupPolicy, guard.Policy,
			kafkaconfig.DeletionProtection)
	}
	return nil
}

// keepGuardedConfigs keeps the configs that the feature of a topic depends on through a request that
// replaces all configs without naming them. guard may be nil.
func keepGuardedConfigs(guard *systemtopics.Topic, has image.Configs, next map[string]string, r AlterConfig) {
	if guard == nil || !r.Replace {
		return
	}
	kept := []string{kafkaconfig.CleanupPolicy, kafkaconfig.RegistryAccept}
	for _, name := range slices.AppendSeq(kept, maps.Keys(guard.Floors)) {
		_, named := next[name]
		if value, set := has[name]; set && !named {
			next[name] = value
		}
	}
}

// checkGuardedConfigs refuses the valid configs next if they harm a guarded topic more than its configs has.
// So a topic that is in a bad state already can be changed and repaired.
func checkGuardedConfigs(
	guard *systemtopics.Topic, layers kafkaconfig.Layers, has, next image.Configs,
) error {
	before, after := layers, layers
	before.Topic, after.Topic = has, next
	policies := kafkaconfig.Elements(after.TopicValue(kafkaconfig.CleanupPolicy))
	// Without any policy no record is deleted, but the users of compacted topics insist on compaction.
	fits := slices.Equal(policies, []string{guard.Policy}) ||
		len(policies) == 0 && guard.Policy == kafkaconfig.PolicyDelete
	if !fits && !slices.Equal(policies, kafkaconfig.Elements(before.TopicValue(kafkaconfig.CleanupPolicy))) {
		return errGuarded(guard, "it needs "+kafkaconfig.CleanupPolicy+"="+guard.Policy)
	}
	for _, name := range slices.Sorted(maps.Keys(guard.Floors)) {
		floor, value := guard.Floors[name], after.TopicValue(name)
		if kafkaconfig.IsLowerLimit(value, before.TopicValue(name)) &&
			kafkaconfig.IsLowerLimit(value, strconv.FormatInt(floor, 10)) {
			return errGuarded(guard, "its "+name+" cannot be lowered below "+strconv.FormatInt(floor, 10))
		}
	}
	if kafkaconfig.SchemaValidationOf(next).Enabled() && !kafkaconfig.SchemaValidationOf(has).Enabled() {
		return errGuarded(guard, "it cannot have schema validation")
	}
	if kafkaconfig.IsQueue(next) && !kafkaconfig.IsQueue(has) {
		return errGuarded(guard, "it cannot be a queue")
	}
	return nil
}
