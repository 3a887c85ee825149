package broker

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/config/settingtags"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
)

// Problems returns a sentence for each setting that would keep a node from starting although it has passed
// config.Config.Complete. The node exposes settings as Kafka broker configs, which have their own valid
// ranges.
func Problems(settings config.Config) []string { return kafka.CheckStatic(staticConfigs(settings)) }

// staticConfigs returns the Kafka broker configs that c sets to other values than their defaults.
// DescribeConfigs shows them as static broker configs, and topics inherit them.
func staticConfigs(c config.Config) map[string]string {
	standard := config.Default()
	if _, err := standard.Complete(); err != nil {
		panic("BUG: the default configuration is refused: " + err.Error())
	}
	static, untouched := brokerConfigs(c), brokerConfigs(standard)
	maps.DeleteFunc(static, func(name, value string) bool {
		standard := untouched[name]
		if definition := kafka.Broker.Lookup(name); !definition.NoDefault {
			standard = definition.Default
		}
		return value == standard && !slices.Contains(alwaysStatic, name)
	})
	for _, s := range settingtags.All {
		if c.GrowsWithCluster(s.Key) || s.Kafka == kafka.MinInsyncReplicas && c.DefaultsMinInsync() {
			static[kafka.Unconfigured] += s.Kafka + " "
		}
	}
	return static
}

// alwaysStatic lists the per-broker configs, which count as static even at their default values.
var alwaysStatic = []string{
	kafka.BrokerID, kafka.NodeID, kafka.Listeners, kafka.AdvertisedListeners, kafka.LogDirs,
}

// brokerConfigs translates a configuration into Kafka's broker configs. Both sides write "no bound" as -1.
func brokerConfigs(c config.Config) map[string]string {
	configs := policy.KafkaConfigs(&c)
	for _, s := range settingtags.All {
		if s.Kafka != "" && s.Scope == config.NodeScope {
			configs[s.Kafka] = s.ToKafka(c.Get(s.Key))
		}
	}
	configs[kafka.BrokerID] = configs[kafka.NodeID]
	configs[kafka.Listeners] = addressList(c, func(l config.Listener) string { return l.Bind })
	configs[kafka.AdvertisedListeners] = addressList(c, func(l config.Listener) string { return l.Advertise })
	configs[kafka.LogDirs] = strings.Join(c.Disks(), ",")
	if c.Log.CompactionRate == 0 { // The rate adapts, which Kafka has no value for.
		delete(configs, kafka.CleanerRate)
	} else if c.Log.CompactionRate == config.Unlimited {
		configs[kafka.CleanerRate] = strconv.FormatInt(math.MaxInt64, 10)
	}
	if c.Log.CompactionThreads == 0 {
		delete(configs, kafka.CleanerThreads)
	}
	if c.Remote.URL != "" {
		configs[kafka.RemoteSystem] = "true"
	}
	return configs
}

// addressList formats the listeners as Kafka's listeners config, NAME://HOST:PORT. The listener of
// bind.kafka is named after its security protocol, like Kafka's default listener.
func addressList(c config.Config, address func(config.Listener) string) string {
	var all []string
	for i, one := range c.KafkaListeners() {
		name := one.Name
		if i == 0 && c.Bind.Kafka != config.Off {
			name = one.Protocol()
		}
		all = append(all, name+"://"+address(one))
	}
	return strings.Join(all, ",")
}

// configs returns a function that reads the current broker configs, including the dynamic ones.
func (r *resources) configs() func() kafka.Layers {
	node, static, current := r.options.Config.NodeID, staticConfigs(r.options.Config), r.current
	return func() kafka.Layers {
		return kafka.LayersOf(current.Image(), node, static, nil).WithPolicy(r.policy.State().Static)
	}
}

// paceOf returns the limits of log compaction. Kafka compacts nothing with 0 threads; here that would break
// the deadlines of erasure, so it stands for the node's own setting.
func paceOf(configs kafka.Layers) cleaner.Pace {
	own := kafka.Layers{Static: configs.Static}
	pace := cleaner.Pace{
		Interval: time.Duration(configs.BrokerInt(kafka.CleanerBackoff)) * time.Millisecond,
		Threads:  int(cmp.Or(configs.BrokerInt(kafka.CleanerThreads), own.BrokerInt(kafka.CleanerThreads))),
		KeyBytes: configs.BrokerInt(kafka.CleanerKeyBytes),
	}
	if configs.ResolveBroker(kafka.Broker.Lookup(kafka.CleanerRate)).Source != kafka.SourceDefault {
		pace.Rate = int64(min(configs.BrokerFloat(kafka.CleanerRate), math.MaxInt64/2))
	}
	return pace
}
