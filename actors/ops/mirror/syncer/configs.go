package syncer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
)

// retentionConfigs are those that image.Mirror.KeepRetention leaves to the operator.
var retentionConfigs = []string{kafkaconfig.RetentionMillis, kafkaconfig.RetentionBytes}

// wantedConfigs returns the configs that a topic gets from its source, and those that this cluster does not
// take. topic is nil for a new one. It fails if the topic would treat records differently without one of
// them.
func wantedConfigs(local site.Local, source *site.Topic, topic *image.Topic, replicas int,
) (wanted map[string]string, leftOut []string, err error) {
	layers := local.Layers(local.Image(), nil)
	destination := rules.Destination{Defaults: map[string]string{}, Replicas: replicas}
	for key := range source.Configs.Effective {
		if kafkaconfig.Topic.Lookup(key) != nil {
			destination.Defaults[key] = layers.TopicValue(key)
		}
	}
	if topic != nil {
		destination.Own, destination.Copied = topic.Configs, topic.Copy.Configs
	}
	wanted = destination.Wanted(*source.Configs)
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		trial := map[string]string{key: wanted[key]}
		if topic != nil && topic.Configs[key] == wanted[key] {
			continue
		}
		for _, related := range relatedConfigs[key] {
			if value, set := wanted[related]; set {
				trial[related] = value
			}
		}
		refusal := kafkaconfig.ValidateTopic(trial, nil, layers)
		if refusal != nil && rules.DecidesRecords(key) {
			return nil, nil, fmt.Errorf("this cluster does not take its config %s=%s: %w", key, wanted[key], refusal)
		}
		if refusal != nil || local.Schemas == nil && kafkaconfig.SchemaValidationOf(trial).Enabled() {
			leftOut = append(leftOut, key+"="+wanted[key])
			delete(wanted, key)
		}
	}
	return wanted, leftOut, nil
}

// relatedConfigs has the configs on which it depends whether another one is valid.
var relatedConfigs = map[string][]string{
	kafkaconfig.MinCompactionLag: {kafkaconfig.MaxCompactionLag},
	kafkaconfig.MaxCompactionLag: {kafkaconfig.MinCompactionLag},
	kafkaconfig.RemoteStorage:    {kafkaconfig.CleanupPolicy},
}

// CheckConfigs returns the configs that a new copy of a topic would lack, or why there can be none.
func CheckConfigs(local site.Local, source *site.Topic) (leftOut []string, err error) {
	_, leftOut, err = wantedConfigs(local, source, nil, kafkaconfig.FullReplication)
	return leftOut, err
}

// LeftOutNote says that some topics lack a config of their source.
func LeftOutNote(config string, topics []string) string {
	return fmt.Sprintf("This cluster does not take %s, so it is left out for %s.", config, api.Few(topics))
}

// sharedConfigs returns those configs of a topic that decide about its records.
func sharedConfigs(topic *image.Topic) map[string]string {
	shared := rules.Merged(topic.Configs)
	maps.DeleteFunc(shared, func(key, _ string) bool { return !rules.DecidesRecords(key) })
	return shared
}

// reconfigure returns the request that gives a topic a copy state and the configs of its source. It removes
// only configs that the mirror has set.
func reconfigure(local site.Local, mirror *image.Mirror, source *site.Topic, topic *image.Topic,
	state image.Copy,
) (request controller.AlterConfig, leftOut []string, err error) {
	wanted, leftOut, err := wantedConfigs(local, source, topic, len(topic.Partitions[0].Replicas))
	if err != nil {
		return request, nil, err
	}
	isOperators := func(key string) bool {
		staysTiered := key == kafkaconfig.RemoteStorage && kafkaconfig.IsTiered(topic.Configs)
		return staysTiered || mirror.KeepRetention && slices.Contains(retentionConfigs, key)
	}
	maps.DeleteFunc(wanted, func(key, _ string) bool { return isOperators(key) })
	var changes []controller.Change
	for _, key := range slices.Sorted(maps.Keys(rules.Merged(topic.Copy.Configs, wanted))) {
		now, isSet := topic.Configs[key]
		switch value, isWanted := wanted[key]; {
		case isWanted && (!isSet || now != value):
			changes = append(changes, controller.Change{Name: key, Operation: controller.Set, Value: value})
		case !isWanted && isSet && now == topic.Copy.Configs[key] && !isOperators(key):
			changes = append(changes, controller.Change{Name: key, Operation: controller.Delete})
		}
	}
	state.Configs = wanted
	return controller.SetCopy(topic.Name, state, changes...), leftOut, nil
}
