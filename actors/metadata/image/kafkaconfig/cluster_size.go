package kafkaconfig

import (
	"strconv"
	"strings"
)

// Unconfigured is a key of Layers.Static that names no config. Its value lists the replication configs that
// the operator has not set. Their static values are lower bounds, and grow with the number of brokers.
const Unconfigured = "(unconfigured)"

// The largest defaults of the replication factors and of min.insync.replicas.
const (
	fullReplication = 3
	fullMinInsync   = 2
)

// static returns the value of a config in the static layer.
func (l Layers) static(name string) (value string, set bool) {
	value, set = l.configured(name)
	if growing, _ := l.configured(Unconfigured); l.image == nil || !strings.Contains(growing, name) {
		return value, set
	}
	var grown int64
	switch name {
	case DefaultReplicationFactor, OffsetsReplication, TransactionsReplication:
		grown = int64(min(l.image.MemberCount(), fullReplication))
	case MinInsyncReplicas:
		if factor, set := l.static(DefaultReplicationFactor); set && mustInteger(name, factor) >= fullReplication {
			grown = fullMinInsync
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
