package rules

import (
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// clusterLocal are the configs that name nodes, racks, backups or states of their cluster. None is copied.
var clusterLocal = []string{
	"leader.replication.throttled.replicas", "follower.replication.throttled.replicas",
	kafkaconfig.RemoteRestored, kafkaconfig.RestorePending, image.CopyConfig, kafkaconfig.LeaderRacks,
}

// recordConfigs decide which records a topic accepts and how long it keeps them. Their effective values are
// compared, because defaults differ and Kafka reports a value from log.retention.hours as a default.
var recordConfigs = []string{
	kafkaconfig.CleanupPolicy, kafkaconfig.RetentionMillis, kafkaconfig.RetentionBytes,
	kafkaconfig.MaxMessageBytes, kafkaconfig.DeleteRetention, kafkaconfig.SegmentMillis,
	kafkaconfig.MinCompactionLag, kafkaconfig.MaxCompactionLag, kafkaconfig.MinCleanableRatio,
	kafkaconfig.CompressionType, kafkaconfig.TimestampType, kafkaconfig.TimestampBeforeMax,
	kafkaconfig.TimestampAfterMax,
}

// DecidesRecords reports whether a copy without a config could lose or refuse records that its source has.
func DecidesRecords(key string) bool { return slices.Contains(recordConfigs, key) }

// Configs are the configs of a topic in one cluster.
type Configs struct {
	Effective map[string]string
	Own       map[string]string // Those that are set for the topic.
	Changed   map[string]string // Those that are set for the topic or for its cluster.
}

// ConfigsOf sorts the configs of a DescribeConfigs response, which should have synonyms.
func ConfigsOf(described []kmsg.DescribeConfigsResponseResourceConfig) Configs {
	c := Configs{Merged(), Merged(), Merged()}
	for i := range described {
		config := &described[i]
		if config.Value == nil {
			continue
		}
		if c.Effective[config.Name] = *config.Value; slices.Contains(clusterLocal, config.Name) {
			continue
		}
		if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
			c.Own[config.Name] = *config.Value
		}
		if differs(config) {
			c.Changed[config.Name] = *config.Value
		}
	}
	return c
}

// differs reports whether a config with a value is set on the topic or differs from the built-in default.
func differs(config *kmsg.DescribeConfigsResponseResourceConfig) bool {
	if config.Source == kmsg.ConfigSourceDefaultConfig {
		return false
	}
	if config.Source == kmsg.ConfigSourceDynamicTopicConfig {
		return true
	}
	for _, other := range config.ConfigSynonyms {
		if other.Source == kmsg.ConfigSourceDefaultConfig {
			return other.Value == nil || *other.Value != *config.Value
		}
	}
	return true
}

// Merged returns a new map with the configs of all layers, of which the last one counts.
func Merged(layers ...map[string]string) map[string]string {
	all := map[string]string{}
	for _, layer := range layers {
		maps.Copy(all, layer)
	}
	return all
}

// Destination is the topic that gets the configs.
type Destination struct {
	Defaults map[string]string // the effective configs of a topic without any of its own
	Own      map[string]string // those that are set for the topic
	Copied   map[string]string // those that were set because of the source
	Replicas int
}

// OperatorConfigs returns the configs of the topic that were not copied.
func (d Destination) OperatorConfigs() map[string]string {
	configs := Merged(d.Own)
	maps.DeleteFunc(configs, func(key, value string) bool {
		copied, set := d.Copied[key]
		return set && copied == value
	})
	return configs
}

// StaysTiered reports whether the topic keeps its tiered storage against its source. Without it, its records
// in the bucket would be deleted.
func (d Destination) StaysTiered(source Configs) bool {
	return d.Own[kafkaconfig.RemoteStorage] == "true" && source.Changed[kafkaconfig.RemoteStorage] != "true"
}

// Wanted returns the configs that the topic needs in order to treat records as its source does.
func (d Destination) Wanted(source Configs) map[string]string {
	wanted, otherwise := Merged(source.Changed), Merged(d.Defaults, d.OperatorConfigs())
	for _, key := range recordConfigs {
		if value, known := source.Effective[key]; known && value != otherwise[key] {
			wanted[key] = value
		}
	}
	if d.StaysTiered(source) {
		delete(wanted, kafkaconfig.RemoteStorage)
	}
	// The topic has to remain writable.
	if least, err := strconv.Atoi(wanted[kafkaconfig.MinInsyncReplicas]); err == nil && least > d.Replicas {
		wanted[kafkaconfig.MinInsyncReplicas] = strconv.Itoa(d.Replicas)
	}
	maps.DeleteFunc(wanted, func(key, value string) bool {
		_, isOwn := source.Own[key]
		// A config that decides about records is set, so that a later change of the default deletes none.
		return !isOwn && !DecidesRecords(key) && d.inherits(key, value)
	})
	return wanted
}

// inherits reports whether the topic has a value without a config of its own. Tools that compare configs
// with a declaration then find the same in the copy as in its source.
func (d Destination) inherits(key, value string) bool {
	if key == kafkaconfig.MinInsyncReplicas && d.Replicas == 2 { // Such a topic may get less than the default.
		return false
	}
	byDefault, known := d.Defaults[key]
	own, isSet := d.Own[key]
	copied, isCopied := d.Copied[key]
	isReplacedCopy := isCopied && own == copied && own != value // It is removed; an unchanged one stays.
	return known && byDefault == value && (!isSet || isReplacedCopy)
}
