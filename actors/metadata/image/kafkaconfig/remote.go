package kafkaconfig

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The special values of local.retention.*.
const (
	unlimited = -1
	asTotal   = -2
)

// IsTiered reports whether a topic with these configs of its own has tiered storage. Brokers have no default
// for that.
func IsTiered(configs map[string]string) bool { return isTrue(configs[RemoteStorage]) }

// Uploads reports whether a topic with these configs of its own copies new records to tiered storage.
func Uploads(configs map[string]string) bool {
	return IsTiered(configs) && !isTrue(configs[RemoteCopyDisable])
}

// BackupChoice returns the value of remote.backup.enable in a topic's own configs, and whether it is set.
func BackupChoice(configs map[string]string) (included, set bool) {
	value, set := configs[RemoteBackup]
	return isTrue(value), set
}

func isTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// tier adds the tiered storage settings to a log's configuration. As in Kafka, local retention applies even
// if the cleanup policy deletes nothing.
func (l Layers) tier(c *partitionlog.Config) {
	c.Uploads = !isTrue(l.TopicValue(RemoteCopyDisable))
	if c.LocalRetentionBytes = l.topicInt(LocalRetentionBytes); c.LocalRetentionBytes == asTotal {
		c.LocalRetentionBytes = l.topicInt(RetentionBytes)
	}
	if c.LocalRetentionMs = l.topicInt(LocalRetentionMillis); c.LocalRetentionMs == asTotal {
		c.LocalRetentionMs = l.topicInt(RetentionMillis)
	}
}

// validateTiered checks the configs of a topic against each other by Kafka's rules for tiered storage
// (KIP-405, KIP-950). has are those before the change.
func (l Layers) validateTiered(has map[string]string) error {
	switch tiered, was := IsTiered(l.Topic), IsTiered(has); {
	case !tiered && was && !isTrue(l.TopicValue(RemoteDeleteOnDisable)):
		return protocol.Errorf(protocol.InvalidConfig, "It is invalid to disable remote storage without deleting "+
			"remote data. Set %s=true along with it to delete them, or leave it on and set %s=true to keep them.",
			RemoteDeleteOnDisable, RemoteCopyDisable)
	case !tiered:
		return nil
	case !was && !l.BrokerBool(RemoteSystem):
		return protocol.Errorf(protocol.InvalidConfig, "Tiered Storage functionality is disabled in the broker. "+
			"Give all nodes a remote.url before a topic gets %s=true.", RemoteStorage)
	case slices.Contains(Elements(l.TopicValue(CleanupPolicy)), PolicyCompact):
		return protocol.Errorf(protocol.InvalidConfig, "A topic with %s=true cannot be compacted: %s has to be "+
			"%s or empty.", RemoteStorage, CleanupPolicy, PolicyDelete)
	}
	if err := l.validateLocal(LocalRetentionBytes, RetentionBytes); err != nil {
		return err
	}
	return l.validateLocal(LocalRetentionMillis, RetentionMillis)
}

// validateLocal compares a local retention with the whole one.
func (l Layers) validateLocal(localName, totalName string) error {
	local, total := l.topicInt(localName), l.topicInt(totalName)
	switch {
	case local == asTotal || local == total:
	case isTrue(l.TopicValue(RemoteCopyDisable)):
		return protocol.Errorf(protocol.InvalidConfig, "With %s=true nothing leaves the local disk early, so %s "+
			"has to be %d or the same as %s.", RemoteCopyDisable, localName, asTotal, totalName)
	case total >= 0 && (local == unlimited || local > total):
		return protocol.Errorf(protocol.InvalidConfig,
			"Invalid value %d for configuration %s: Value must not be more than %s, which is %d",
			local, localName, totalName, total)
	}
	return nil
}
