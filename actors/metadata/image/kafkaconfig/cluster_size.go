package kafkaconfig

import (
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/internal/replicas"
)

// Unconfigured is a key of Layers.Static that names no config. Its value lists the replication configs that
// the operator has not set. Their static values are lower bounds, and grow with the number of brokers.
const Unconfigured = "(unconfigured)"

// FullReplication is the largest default of the replication factors.
const FullReplication = replicas.Full

// static returns the value of a config in the static layer.
func (l Layers) static(name string) (value string, set bool) {
	value, set = l.configured(name)
	if !l.unconfigured(name) {
		return value, set
	}
	var grown int64
	switch name {
	case DefaultReplicationFactor, OffsetsReplication, TransactionsReplication:
		grown = int64(replicas.Factor(l.image.MemberCount()))
	case MinInsyncReplicas:
		if first, found := l.topic.Partition(0); found && len(first.Original()) == 2 && l.minInsyncGrown() {
			return "1", true
		}
		if factor, set := l.static(DefaultReplicationFactor); set {
			grown = int64(replicas.MinInsync(int(mustInteger(name, factor))))
		}
	default:
		return value, set
	}
	least := value
	if !set {
		least = Broker.Lookup(name).Default
	}
	if grown > mustInteger(name, least) {
		return strconv.FormatInt(grown, 10), true
	}
	return value, set
}

func (l Layers) unconfigured(name string) bool {
	names, _ := l.configured(Unconfigured)
	return l.image != nil && strings.Contains(names, name)
}

// followsCluster reports whether no layer sets a replication config.
func (l Layers) followsCluster(name string) bool {
	return l.unconfigured(name) && l.Topic[name] == "" && l.Broker[name] == "" && l.Default[name] == ""
}

// minInsyncGrown reports whether the default of min.insync.replicas has risen since the topic was created.
// The initial voters tell the older topics, because two replicas begin with a witness wherever there is a
// third node.
func (l Layers) minInsyncGrown() bool {
	first, found := l.topic.Partition(0)
	older := found && len(first.Founders) < FullReplication
	return l.followsCluster(MinInsyncReplicas) && older
}

// TookDefaultFactor reports whether a topic was created with a default replication factor that was yet to
// grow. It then gets its missing replicas after those that GrowsWithCluster names.
func TookDefaultFactor(configs map[string]string) bool { return isTrue(configs[DefaultReplication]) }

// GrowsWithCluster reports whether a topic gets its missing replicas without a command, however it was
// created.
func GrowsWithCluster(topic string) bool { return systemtopics.Has(topic) }

// ReplicationFactor returns the default replication factor of a topic now, and when enough nodes have joined.
func ReplicationFactor(l Layers, topic string) (current, final int) {
	names := []string{DefaultReplicationFactor}
	if system := systemtopics.Lookup(topic); system != nil {
		names = system.Factors
	}
	for _, name := range names {
		if current = max(current, int(l.BrokerInt(name))); l.followsCluster(name) {
			final = FullReplication
		}
	}
	return current, max(current, final)
}
