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
	for _, one := range []struct{ key, name string }{
		{"replication_factor", kafka.DefaultReplicationFactor},
		{"min_insync_replicas", kafka.MinInsyncReplicas},
		{"groups.offsets_replication_factor", kafka.OffsetsReplication},
		{"transactions.state_replication_factor", kafka.TransactionsReplication},
	} {
		if c.GrowsWithCluster(one.key) || one.name == kafka.MinInsyncReplicas && c.DefaultsMinInsync() {
			static[kafka.Unconfigured] += one.name + " "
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
	number := strconv.Itoa(int(c.NodeID))
	configs := map[string]string{
		kafka.BrokerID:                   number,
		kafka.NodeID:                     number,
		kafka.Listeners:                  addressList(c, func(l config.Listener) string { return l.Bind }),
		kafka.AdvertisedListeners:        addressList(c, func(l config.Listener) string { return l.Advertise }),
		kafka.LogDirs:                    strings.Join(c.Disks(), ","),
		kafka.MaxConnections:             strconv.Itoa(int(c.Limits.Connections)),
		kafka.ConnectionsMaxIdle:         millis(c.Limits.IdleTime),
		kafka.SocketRequestMaxBytes:      size(c.Limits.RequestBytes),
		kafka.QueuedMaxRequestBytes:      size(c.Limits.RequestMemory),
		kafka.FetchMaxBytes:              size(c.Limits.FetchBytes),
		kafka.FetchSessionSlots:          strconv.Itoa(int(c.Limits.FetchSessions)),
		kafka.RetentionCheckInterval:     millis(c.Log.RetentionCheckInterval),
		kafka.CleanerBackoff:             millis(c.Log.CompactionCheckInterval),
		kafka.CleanerKeyBytes:            size(c.Log.CompactionMemory),
		kafka.ConsumerAssignors:          c.Groups.ConsumerAssignors,
		kafka.ConsumerHeartbeat:          millis(c.Groups.ConsumerHeartbeat),
		kafka.ConsumerMaxSize:            strconv.Itoa(int(c.Groups.ConsumerMaxSize)),
		kafka.ConsumerMigration:          c.Groups.ConsumerMigration,
		kafka.ConsumerSession:            millis(c.Groups.ConsumerSessionTime),
		kafka.ConsumerMinSession:         millis(c.Groups.ConsumerMinSession),
		kafka.ConsumerMaxSession:         millis(c.Groups.ConsumerMaxSession),
		kafka.ConsumerMinHeartbeat:       millis(c.Groups.ConsumerMinHeartbeat),
		kafka.ConsumerMaxHeartbeat:       millis(c.Groups.ConsumerMaxHeartbeat),
		kafka.GroupInitialDelay:          millis(c.Groups.InitialRebalanceDelay),
		kafka.GroupMaxSession:            millis(c.Groups.MaxSessionTime),
		kafka.GroupMaxSize:               strconv.Itoa(int(c.Groups.MaxSize)),
		kafka.GroupMinSession:            millis(c.Groups.MinSessionTime),
		kafka.OffsetMetadataMaxBytes:     size(c.Groups.OffsetMetadataBytes),
		kafka.OffsetsCheckInterval:       millis(c.Groups.RetentionCheckInterval),
		kafka.TransactionsAbortInterval:  millis(c.Transactions.AbortCheckInterval),
		kafka.TransactionsExpiryInterval: millis(c.Transactions.ExpiryCheckInterval),
		kafka.TransactionsMaxTimeout:     millis(c.Transactions.MaxTime),
		"log.index.interval.bytes":       size(c.Log.IndexIntervalBytes),
		"log.index.size.max.bytes":       size(c.Log.IndexBytes),
	}
	maps.Copy(configs, policy.KafkaConfigs(&c))
	if rate := c.Log.CompactionRate; rate > 0 {
		configs[kafka.CleanerRate] = size(rate)
	} else if rate == config.Unlimited {
		configs[kafka.CleanerRate] = size(math.MaxInt64)
	}
	if c.Log.CompactionThreads > 0 {
		configs[kafka.CleanerThreads] = strconv.Itoa(int(c.Log.CompactionThreads))
	}
	if c.Remote.URL != "" {
		configs[kafka.RemoteSystem] = "true"
	}
	if c.Rack != "" {
		configs[kafka.BrokerRack] = c.Rack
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

func size(s config.Size) string { return strconv.FormatInt(int64(s), 10) }

func millis(d time.Duration) string {
	if d == config.Unlimited {
		return "-1"
	}
	return strconv.FormatInt(d.Milliseconds(), 10)
}
