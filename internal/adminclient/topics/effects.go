package topics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// configChange has the values that are in effect for one topic, before and after a change of its configs.
type configChange struct {
	topic         kadm.TopicDetail
	before, after map[string]string
	logs          *logCounter
}

// harm is one way in which a change of topic configs deletes data or protects it less.
type harm struct {
	configs []string // those whose change can cause it
	// describe returns what happens to the topic, as a clause after its name, or "".
	describe func(*configChange) string
}

// losses lists the harms that delete the records which a topic has.
var losses = []harm{
	{[]string{kafkaconfig.RetentionMillis, kafkaconfig.CleanupPolicy}, (*configChange).lossByAge},
	{[]string{kafkaconfig.RetentionBytes, kafkaconfig.CleanupPolicy}, (*configChange).lossBySize},
	{[]string{kafkaconfig.CleanupPolicy}, (*configChange).lossByCompaction},
	earlierCompaction(kafkaconfig.MinCompactionLag, "replaced records"),
	earlierCompaction(kafkaconfig.DeleteRetention, "tombstones"),
	{[]string{kafkaconfig.QueueGroups}, func(c *configChange) string {
		after := kafkaconfig.Elements(c.after[kafkaconfig.QueueGroups])
		isRemoved := func(group string) bool { return !slices.Contains(after, group) }
		return when(slices.ContainsFunc(kafkaconfig.Elements(c.before[kafkaconfig.QueueGroups]), isRemoved),
			"stops being a queue of a group, whose unfinished jobs can then expire, or come early or out of order")
	}},
	{[]string{kafkaconfig.RemoteStorage}, func(c *configChange) string {
		return when(kafkaconfig.IsTiered(c.before) && !kafkaconfig.IsTiered(c.after),
			"loses all records that are only in the bucket")
	}},
}

// weakenings lists the other harms.
var weakenings = []harm{
	{[]string{kafkaconfig.RemoteCopyDisable}, func(c *configChange) string {
		return when(kafkaconfig.Uploads(c.before) && kafkaconfig.IsTiered(c.after) && !kafkaconfig.Uploads(c.after),
			"no longer copies its new records to the bucket")
	}},
	{[]string{kafkaconfig.RemoteBackup}, (*configChange).lossOfBackups},
	{[]string{kafkaconfig.DeletionProtection}, (*configChange).lossOfProtection},
	{[]string{
		kafkaconfig.KeyValidation, "confluent." + kafkaconfig.KeyValidation,
		kafkaconfig.ValueValidation, "confluent." + kafkaconfig.ValueValidation,
	}, func(c *configChange) string {
		before, after := kafkaconfig.SchemaValidationOf(c.before), kafkaconfig.SchemaValidationOf(c.after)
		return when(after.Key.Level < before.Key.Level || after.Value.Level < before.Value.Level,
			"accepts records that its schema validation refuses now")
	}},
}

// addEffects adds a sentence to a plan for each harm that valid changes do to a topic. It is only a warning
// unless stored records may be lost. current has the present configs, and is nil if the user may not read
// them.
func addEffects(
	plan *ops.Plan, topic kadm.TopicDetail, alter []kadm.AlterConfig, current []Config, logs *logCounter,
) {
	add := func(deletes bool, clause string) {
		if sentence := "Topic " + topic.Topic + " " + clause + "."; deletes {
			plan.Harms = append(plan.Harms, sentence)
		} else {
			plan.Warnings = append(plan.Warnings, sentence)
		}
	}
	c := configChange{topic: topic, before: map[string]string{}, logs: logs}
	for _, config := range current {
		c.before[config.Key] = config.Value
	}
	c.after = maps.Clone(c.before)
	for _, wanted := range alter {
		at := slices.IndexFunc(current, func(config Config) bool { return config.Key == wanted.Name })
		switch {
		case wanted.Value != nil:
			c.after[wanted.Name] = *wanted.Value
		case at >= 0 && current[at].Default != nil:
			c.after[wanted.Name] = *current[at].Default
		default:
			delete(c.after, wanted.Name)
		}
	}
	for i, h := range slices.Concat(losses, weakenings) {
		causes := func(wanted kadm.AlterConfig) bool { return slices.Contains(h.configs, wanted.Name) }
		switch {
		case !slices.ContainsFunc(alter, causes):
		case current == nil:
			add(i < len(losses), "may lose records or protection; its configs cannot be read")
			return
		default:
			if clause := h.describe(&c); clause != "" {
				add(i < len(losses) && !logs.isEmpty(topic), clause)
			}
		}
	}
}

func when(holds bool, clause string) string {
	if holds {
		return clause
	}
	return ""
}

func hasPolicy(configs map[string]string, policy string) bool {
	return slices.Contains(kafkaconfig.Elements(configs[kafkaconfig.CleanupPolicy]), policy)
}

func (c *configChange) lossByCompaction() string {
	begins := hasPolicy(c.after, kafkaconfig.PolicyCompact) && !hasPolicy(c.before, kafkaconfig.PolicyCompact)
	return when(begins && !c.logs.isEmpty(c.topic), "loses all records but the newest of each key")
}

// earlierCompaction is the harm of a lower value of a config that keeps compaction from deleting records.
func earlierCompaction(config, records string) harm {
	return harm{[]string{config}, func(c *configChange) string {
		before, after := c.before[config], c.after[config]
		isEarlier := hasPolicy(c.after, kafkaconfig.PolicyCompact) && kafkaconfig.IsLowerLimit(after, before)
		return when(isEarlier && !c.logs.isEmpty(c.topic), fmt.Sprintf("can lose its %s after %s=%s instead of %s",
			records, config, ops.ReadableConfig(config, after), ops.ReadableConfig(config, before)))
	}}
}

func (c *configChange) lossOfBackups() string {
	wasIncluded, wasSet := kafkaconfig.BackupChoice(c.before)
	switch isIncluded, isSet := kafkaconfig.BackupChoice(c.after); {
	case isSet && !isIncluded && (wasIncluded || !wasSet):
		return "has no records in the next backups"
	case !isSet && wasIncluded:
		return "has records in the next backups only if remote.backup_topics includes it"
	}
	return ""
}

func (c *configChange) lossOfProtection() string {
	if liftsGuard(c.after) && !liftsGuard(c.before) && systemtopics.Has(c.topic.Topic) {
		return "loses its guard, so any tool can delete or break it until you reset " +
			kafkaconfig.DeletionProtection
	}
	return when(kafkaconfig.IsProtected(c.before) && !kafkaconfig.IsProtected(c.after),
		"is no longer protected against deletion")
}

// liftsGuard reports whether configs would lift the guard of a system topic.
func liftsGuard(configs map[string]string) bool {
	return strings.EqualFold(strings.TrimSpace(configs[kafkaconfig.DeletionProtection]), "false")
}
