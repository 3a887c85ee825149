package policy

import (
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/config/settingtags"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/replicas"
)

// KafkaConfigs returns the settings of cluster scope that are broker configs, by Kafka's names.
func KafkaConfigs(c *config.Config) map[string]string {
	configs := map[string]string{}
	for key, r := range rules {
		if r.kafka != "" {
			configs[r.kafka] = r.toKafka(c.Get(key))
		}
	}
	return configs
}

// KeyOf returns the key of the setting of cluster scope that a broker config stands for, and the value of the
// config as that of the setting. The key is empty if there is no such setting.
func KeyOf(name, value string) (key, converted string) {
	for key, r := range rules {
		if r.kafka == name && name != "" {
			return key, r.fromKafka(key, value)
		}
	}
	return "", ""
}

// staticConfigs returns the entries that replace the static configs of every broker.
func (p *Policy) staticConfigs() map[string]string {
	configs := map[string]string{kafka.Unconfigured: ""}
	for _, key := range slices.Sorted(maps.Keys(rules)) {
		r, value := rules[key], p.value(key)
		if r.kafka == "" {
			continue
		}
		if _, given := p.given(key); r.grows && !given {
			if value = p.replicationDefault(key, p.Peers); p.Peers < kafka.FullReplication || key == keyMinInsync {
				configs[kafka.Unconfigured] += r.kafka + " "
			}
		}
		standard := r.toKafka(defaults.Get(key))
		if definition := kafka.Broker.Lookup(r.kafka); !definition.NoDefault {
			standard = definition.Default
		}
		if configs[r.kafka] = r.toKafka(value); configs[r.kafka] == standard {
			configs[r.kafka] = ""
		}
	}
	return configs
}

// replicationDefault returns the default of a replication setting for a number of nodes.
func (p *Policy) replicationDefault(key string, nodes int) string {
	if minimum, given := p.given(keyMinInsync); given && key == keyReplication {
		nodes = max(nodes, int(magnitude(minimum)))
	}
	factor := replicas.Factor(nodes)
	if key != keyMinInsync {
		return itoa(factor)
	}
	if named, given := p.given(keyReplication); given {
		factor = int(magnitude(named))
	}
	return itoa(replicas.MinInsync(factor))
}

func (r rule) toKafka(value string) string {
	if r.separator != "" {
		return strings.Join(elements(value, r.separator), ",")
	}
	return r.setting.ToKafka(value)
}

// fromKafka returns a text that is no valid value as it is, for the error that its caller reports.
func (r rule) fromKafka(key, value string) string {
	if r.separator != "" {
		return strings.Join(elements(value, ","), r.separator)
	}
	value, unit := strings.TrimSpace(value), settingtags.Unit(r.kafka)
	switch number, err := strconv.ParseInt(value, 10, 64); {
	case err != nil || r.setting.Kind != "duration":
	case number < 0 || number > math.MaxInt64/int64(unit):
		value = "unlimited"
	default:
		value = (time.Duration(number) * unit).String()
	}
	var parsed config.Config
	if parsed.Set(key, value) != nil {
		return value
	}
	if r.setting.Inverted {
		return strconv.FormatBool(parsed.Get(key) == "false")
	}
	return parsed.Get(key)
}

// isDynamic reports whether Kafka's tools can change the setting for all brokers.
func (r rule) isDynamic() bool { return r.kafka != "" && kafka.Broker.Lookup(r.kafka).Dynamic }
