package topics

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// hidden stands for the value of a sensitive config, which brokers do not return.
const hidden = "(hidden)"

// Config is one config of a topic.
type Config struct {
	Key     string  `json:"key"`
	Value   string  `json:"value"`
	Default *string `json:"default"` // of this cluster: what holds without the topic's own; nil: it does not say
	Set     bool    `json:"set"`     // for the topic
}

// Meaning returns the value with its unit.
func (c Config) Meaning() string { return ops.ReadableConfig(c.Key, c.Value) }

// DefaultMeaning returns the default with its unit, or ifUnknown.
func (c Config) DefaultMeaning(ifUnknown string) string {
	if c.Default == nil {
		return ifUnknown
	}
	return ops.ReadableConfig(c.Key, *c.Default)
}

// Source returns "topic" if the value is set on the topic, and otherwise "default".
func (c Config) Source() string {
	if c.Set {
		return "topic"
	}
	return "default"
}

// configsOf returns the configs of topics, by name.
func configsOf(ctx context.Context, client *kadm.Client, names []string) (map[string][]Config, error) {
	answers, err := client.DescribeTopicConfigs(ctx, names...)
	if err != nil {
		return nil, fmt.Errorf("configs: %w", err)
	}
	found := make(map[string][]Config, len(answers))
	for _, one := range answers {
		if err := ops.Refused(one.Err, one.ErrMessage); err != nil {
			return nil, fmt.Errorf("configs of %s: %w", quoted(one.Name), err)
		}
		settings := make([]Config, len(one.Configs))
		for i := range one.Configs {
			settings[i] = configOf(&one.Configs[i])
		}
		found[one.Name] = settings
	}
	return found, nil
}

// optionalConfigs is like configsOf, but sends no request that is known to be refused.
func optionalConfigs(s *ops.Session, client *kadm.Client, names []string) (map[string][]Config, error) {
	for _, name := range names {
		if s.Lacks(acl.DescribeConfigs, acl.Topic(name)) {
			return nil, fmt.Errorf("configs of %s: %w", quoted(name), kerr.TopicAuthorizationFailed)
		}
	}
	return configsOf(s.Context, client, names)
}

func configOf(one *kadm.Config) Config {
	found := Config{Key: one.Key, Value: one.MaybeValue()}
	found.Set = kafkaconfig.IsStoredOnTopic(one.Key, kafkaconfig.Source(one.Source))
	if one.Sensitive {
		found.Value = hidden
	}
	if !found.Set {
		found.Default = &found.Value
		return found
	}
	found.Default = defaultOf(one)
	return found
}

// defaultOf returns the value that a config would have if the topic did not set it, or nil if that is
// unknown. Brokers list synonyms in their own units, such as log.retention.hours. Like Kafka, they list none
// for some configs that no broker setting overrides, and Kafka's built-in default holds for those.
func defaultOf(one *kadm.Config) *string {
	definition := kafkaconfig.Topic.Lookup(one.Key)
	for _, other := range one.Synonyms {
		if other.Source == kmsg.ConfigSourceDynamicTopicConfig || other.Value == nil {
			continue
		}
		if definition != nil {
			layers := kafkaconfig.Layers{Broker: map[string]string{other.Key: *other.Value}}
			if converted := layers.ResolveTopic(definition); converted.Source == kafkaconfig.SourceBroker {
				return &converted.Value
			}
		}
		return other.Value
	}
	if definition == nil || definition.NoDefault || len(one.Synonyms) == 0 { // Old brokers send no synonyms.
		return nil
	}
	return new(definition.Default)
}

// setOn returns the configs that are set for a topic.
func setOn(settings []Config) map[string]string {
	found := map[string]string{}
	for _, one := range settings {
		if one.Set {
			found[one.Key] = one.Value
		}
	}
	return found
}

// noteIgnored names the configs that were stored and change nothing.
func noteIgnored(s *ops.Session, configs map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		s.NoteIgnoredConfig(kafkaconfig.Topic, key)
	}
}

// split separates arguments into topic names and KEY=VALUE configs. A topic name cannot contain an equals
// sign.
func split(words []string) (names []string, configs map[string]string, err error) {
	configs = map[string]string{}
	for _, word := range words {
		key, value, isConfig := strings.Cut(word, "=")
		if !isConfig {
			if !slices.Contains(names, word) {
				names = append(names, word)
			}
			continue
		}
		key, value = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(value)
		if _, twice := configs[key]; twice || key == "" {
			return nil, nil, ops.Misuse("%s: a config is KEY=VALUE, and each is given once", quoted(word))
		}
		if len(key) > maxStringBytes || len(value) > maxStringBytes {
			return nil, nil, ops.Misuse("%s is too long: a config has %d bytes at most", quoted(word), maxStringBytes)
		}
		if configs[key], err = ops.ParseConfig(kafkaconfig.Topic, key, value); err != nil {
			return nil, nil, err
		}
	}
	if len(names) == 0 {
		return nil, nil, ops.Misuse("no topic is named")
	}
	return names, configs, checkLength(names)
}
