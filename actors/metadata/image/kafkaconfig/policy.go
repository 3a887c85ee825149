package kafkaconfig

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// configured returns the value that configuration files give a config. The policy of the cluster has an entry
// for each config of cluster scope, which is empty for the default, and replaces this broker's own value.
func (l Layers) configured(name string) (value string, set bool) {
	if value, shared := l.policy[name]; shared {
		return value, value != ""
	}
	value, set = l.Static[name]
	return value, set
}

// WithPolicy returns the layers with the static configs of a policy that may not be stored yet.
func (l Layers) WithPolicy(static map[string]string) Layers {
	l.policy = static
	return l
}

// retentionConfigs are the topic configs that decide which records are kept.
var retentionConfigs = []string{
	CleanupPolicy, RetentionBytes, RetentionMillis, DeleteRetention, MinCompactionLag,
}

// DifferingRetention returns the broker configs behind retentionConfigs that are set for single brokers, and
// not alike for all.
func DifferingRetention(i *image.Image) (names []string) {
	for _, name := range retentionConfigs {
		if differs(i, name) {
			names = append(names, Topic.Lookup(name).Synonyms[0].Name)
		}
	}
	return names
}

func differs(i *image.Image, topicConfig string) bool {
	return i.BrokerConfigDiffers(Topic.Lookup(topicConfig).Synonyms[0].Name)
}

// leastDeleting returns the layers with the retention of the broker that deletes least. Kafka lets each
// broker have its own, but here the leader deletes for all replicas.
func (l Layers) leastDeleting() Layers {
	for _, name := range retentionConfigs {
		if l.image == nil || !differs(l.image, name) {
			continue
		}
		other := l
		other.Topic = nil
		value := other.TopicValue(name)
		for _, broker := range l.image.Brokers() {
			other.Broker = l.image.BrokerConfigs(broker.ID)
			value = deletesLess(name, value, other.TopicValue(name))
		}
		own := map[string]string{}
		maps.Copy(own, l.Broker)
		own[Topic.Lookup(name).Synonyms[0].Name], l.Broker = value, own
	}
	return l
}

func deletesLess(name, a, b string) string {
	if name == CleanupPolicy {
		onlyInA := func(policy string) bool { return !slices.Contains(Elements(b), policy) }
		return strings.Join(slices.DeleteFunc(Elements(a), onlyInA), ",")
	}
	if IsLowerLimit(a, b) {
		return b
	}
	return a
}

// IsLowerLimit reports whether the value a of a config is a lower limit than b. A negative value is
// unlimited, and so is a text that is no number.
func IsLowerLimit(a, b string) bool {
	limit := func(value string) int64 {
		if number, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64); err == nil && number >= 0 {
			return number
		}
		return math.MaxInt64
	}
	return limit(a) < limit(b)
}

// IsShortRetention reports whether a retention is below an hour or 1 MiB, so that its unit has probably been
// left out. A negative value is unlimited.
func IsShortRetention(millis, bytes int64) bool {
	return 0 <= millis && millis < time.Hour.Milliseconds() || 0 <= bytes && bytes < 1<<20
}
