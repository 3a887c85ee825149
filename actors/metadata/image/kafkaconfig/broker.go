package kafkaconfig

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/config/settingtags"
)

// Names of the broker configs that the broker itself looks at, beside the defaults of topic configs.
const (
	AdvertisedListeners      = "advertised.listeners"
	AutoCreateTopics         = "auto.create.topics.enable"
	BrokerID                 = "broker.id"
	CleanerBackoff           = "log.cleaner.backoff.ms"
	CleanerKeyBytes          = "log.cleaner.dedupe.buffer.size"
	CleanerRate              = "log.cleaner.io.max.bytes.per.second"
	CleanerThreads           = "log.cleaner.threads"
	DefaultReplicationFactor = "default.replication.factor"
	DeleteTopics             = "delete.topic.enable"
	FollowerThrottle         = "follower.replication.throttled.rate"
	ConsumerHeartbeat        = "group.consumer.heartbeat.interval.ms"
	ConsumerMaxHeartbeat     = "group.consumer.max.heartbeat.interval.ms"
	ConsumerMaxSession       = "group.consumer.max.session.timeout.ms"
	ConsumerMinHeartbeat     = "group.consumer.min.heartbeat.interval.ms"
	ConsumerMinSession       = "group.consumer.min.session.timeout.ms"
	ConsumerSession          = "group.consumer.session.timeout.ms"
	LeaderThrottle           = "leader.replication.throttled.rate"
	Listeners                = "listeners"
	LogDirs                  = "log.dirs"
	MaxConnections           = "max.connections"
	MaxPerHost               = "max.connections.per.ip"
	MaxPerHostOverrides      = "max.connections.per.ip.overrides"
	NodeID                   = "node.id"
	NumPartitions            = "num.partitions"
	OffsetsPartitions        = "offsets.topic.num.partitions"
	RegistryIDGaps           = "schema.registry.id.gaps"
	RegistryTopicID          = "schema.registry.topic.id"
	OffsetsReplication       = "offsets.topic.replication.factor"
	ProducerExpiration       = "producer.id.expiration.ms"
	RemoteSystem             = "remote.log.storage.system.enable"
	RequestPartitionLimit    = "max.request.partition.size.limit"
	TransactionsPartitions   = "transaction.state.log.num.partitions"
	TransactionsReplication  = "transaction.state.log.replication.factor"
)

// Broker holds the broker configs that exist here: those that give topic configs their defaults, and
// those of the broker itself. The config of a setting is listed here only if it is dynamic, and so has bounds
// of its own, or if its default is not that of the setting. withSettings derives the others.
var Broker = newTable(append(absent(), withSettings(topicDefaults(), tuning(), forGroups(), []Definition{
	{
		Name: AdvertisedListeners, Type: List, NoDefault: true,
		Doc: "Addresses that clients connect to.",
	},
	{
		Name: AutoCreateTopics, Type: Boolean, Default: "true", Dynamic: true,
		Doc: "Whether a topic is created when a client asks for its metadata and allows that.",
	},
	{
		Name: BrokerID, Type: Int, Default: "-1",
		Doc: "Id of this broker; the same as node.id.",
	},
	{
		Name: DeadLettersCreate, Type: Boolean, Default: "false", Dynamic: true,
		Doc: "Whether the dead-letter topic of a share group is created when there is none.",
	},
	{
		Name: DeadLettersPrefix, Type: String, Default: "dlq.", Dynamic: true,
		Doc: "What the names of dead-letter topics begin with.",
	},
	{
		Name: CleanerBackoff, Type: Long, Default: "15000", Dynamic: true, accept: atLeast(0),
		Doc: "How often to look for logs to compact.",
	},
	{
		Name: CleanerKeyBytes, Type: Long, Default: "67108864", Dynamic: true, accept: atLeast(1 << 20),
		Doc: "Memory for keys, shared by the threads of compaction; more keys go through a temporary file.",
	},
	{
		Name: CleanerRate, Type: Double, Default: "1.7976931348623157E308", Dynamic: true, accept: rate,
		Doc: "Bytes per second that compaction may read and write. While it is not set, the rate adapts.",
	},
	{
		Name: CleanerThreads, Type: Int, Default: "1", Dynamic: true, accept: atLeast(0),
		Doc: "Logs that are compacted at once. 0 takes the node's log.compaction_threads.",
	},
	{
		Name: "telemetry.max.bytes", Type: Int, Default: "1048576", Effect: Fixed,
		Doc: "Most bytes of a report that a client sends about itself.",
	},
	{
		Name: DefaultReplicationFactor, Type: Int, Default: "1", Dynamic: true, accept: between(1, 1<<15-1),
		Doc: "Replicas of a topic that is created without a replication factor.",
	},
	{
		Name: FollowerThrottle, Type: Long, Default: maxInt64, Dynamic: true, Hidden: true, accept: atLeast(0),
		Doc: "Bytes per second that this broker receives, in all, for new or lagging replicas that " +
			FollowerThrottled + " names.",
	},
	{
		Name: LeaderThrottle, Type: Long, Default: maxInt64, Dynamic: true, Hidden: true, accept: atLeast(0),
		Doc: "Bytes per second that this broker sends to all new or lagging replicas together of partitions " +
			"that " + LeaderThrottled + " names.",
	},
	{
		Name: Listeners, Type: List, NoDefault: true,
		Doc: "Addresses that the broker listens on.",
	},
	{
		Name: LogDirs, Type: List, NoDefault: true,
		Doc: "Directories for data, one for each disk.",
	},
	{
		Name: MaxConnections, Type: Int, Default: "20000", Dynamic: true, accept: atLeast(1),
		Doc: "Most client connections at once; at least one, or nobody could change it back.",
	},
	{
		Name: MaxPerHost, Type: Int, Default: "2147483647", Dynamic: true, accept: atLeast(1),
		Doc: "Most connections of one client address at once.",
	},
	{
		Name: MaxPerHostOverrides, Type: String, Dynamic: true, accept: hosts,
		Doc: "Client addresses with another number of connections, such as 10.0.0.1:100,10.0.0.2:5.",
	},
	{
		Name: NodeID, Type: Int, NoDefault: true,
		Doc: "Id of this broker, which never changes for a data directory.",
	},
	{
		Name: NumPartitions, Type: Int, Default: "1", Dynamic: true, accept: atLeast(1),
		Doc: "Partitions of a topic that is created without a number.",
	},
	{
		Name: OffsetsReplication, Type: Short, Default: "3", accept: atLeast(1),
		Doc: "Replicas of __consumer_offsets when it is created.",
	},
	{
		Name: ProducerExpiration, Type: Int, Default: "86400000", Dynamic: true, accept: atLeast(1),
		Doc: "How long a partition remembers an idle producer, by the timestamps of its records.",
	},
	{
		Name: RequestPartitionLimit, Type: Int, Default: "2000", accept: atLeast(1),
		Doc: "Most partitions in one answer to DescribeTopicPartitions; the client asks again for the rest.",
	},
	{
		Name: RemoteSystem, Type: Boolean, Default: "false",
		Doc: "Whether topics can have tiered storage: the node has a remote.url.",
	},
	{
		Name: RegistryIDGaps, Type: List, NoDefault: true, Dynamic: true, Hidden: true,
		Doc: "Set by the schema registry, restores and imports: the schema ids that are skipped after a loss.",
	},
	{
		Name: RegistryTopicID, Type: String, NoDefault: true, Dynamic: true, Hidden: true,
		Doc: "Set by the schema registry: the id of its topic, by which it notices that the topic was deleted.",
	},
	{
		Name: TransactionsReplication, Type: Short, Default: "3", accept: atLeast(1),
		Doc: "Replicas of __transaction_state when it is created.",
	},
}, forDisks())...))

// withSettings adds a definition for each setting whose broker config has none. Such a config needs no
// bounds, because its value comes only from a setting that has passed its own range.
func withSettings(lists ...[]Definition) []Definition {
	definitions := slices.Concat(lists...)
	for _, s := range settingtags.All {
		if s.Kafka == "" || slices.ContainsFunc(definitions, func(d Definition) bool { return d.Name == s.Kafka }) {
			continue
		}
		definitions = append(definitions, Definition{
			Name: s.Kafka, Type: typeNames[s.KafkaType], Default: s.ToKafka(s.Default), NoDefault: s.Default == "",
			Doc: cmp.Or(s.Tag.Get("kafka_doc"), strings.ToUpper(s.Help[:1])+s.Help[1:]+"."),
		})
	}
	return definitions
}

// tuning returns configs that operators alter while brokers run, and that mean nothing here.
func tuning() []Definition {
	definition := func(name string, kind Type, standard string, least int64, doc string) Definition {
		return Definition{
			Name: name, Type: kind, Default: standard, Effect: Inert, Dynamic: true,
			accept: atLeast(least), Doc: doc,
		}
	}
	return []Definition{
		definition("background.threads", Int, "10", 1, "Threads for work in the background."),
		definition("num.io.threads", Int, "8", 1, "Threads that process requests."),
		definition("num.network.threads", Int, "3", 1, "Threads for each listener."),
		definition("num.recovery.threads.per.data.dir", Int, "2", 1, "Threads that read logs during a start."),
		definition("num.replica.fetchers", Int, "1", 1, "Threads that fetch from each other broker."),
	}
}

// topicDefaults derives the broker configs behind the topic configs. The first name is the one that can
// be altered while the broker runs. Of several names the last carries the built-in default, in its own
// unit, and the others are unset, as in Kafka.
func topicDefaults() []Definition {
	var definitions []Definition
	for _, topic := range Topic.All() {
		last := len(topic.Synonyms) - 1
		for i, synonym := range topic.Synonyms {
			definition := Definition{
				Name:      synonym.Name,
				Type:      topic.Type,
				NoDefault: i != last || topic.NoDefault,
				Hidden:    topic.Hidden,
				Effect:    topic.Effect,
				Dynamic:   i == 0 && topic.Effect != Fixed,
				Doc:       "Default of the topic config " + topic.Name + ". " + topic.Doc,
				Synonyms:  others(topic.Synonyms, synonym),
			}
			if i == last {
				definition.Default = inUnit(topic.Default, synonym.Factor)
			}
			if synonym.Factor == 0 {
				definition.accept, definition.acceptList = topic.accept, topic.acceptList
			} else {
				definition.Type = Int
			}
			definitions = append(definitions, definition)
		}
	}
	return definitions
}

// others returns the synonyms of a topic config in the order of preference, the given one first.
func others(synonyms []Synonym, first Synonym) []Synonym {
	list := []Synonym{first}
	for _, synonym := range synonyms {
		if synonym != first {
			list = append(list, synonym)
		}
	}
	return list
}

// inUnit turns a value in a topic config's unit into that of a synonym.
func inUnit(value string, factor int64) string {
	if factor == 0 {
		return value
	}
	number, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		panic("BUG: got default " + value + ", want a number")
	}
	return strconv.FormatInt(number/factor, 10)
}

// fromUnit turns a value in a synonym's unit into the topic config's. A negative value means "no bound"
// in every unit.
func fromUnit(value string, factor int64) string {
	if factor == 0 {
		return value
	}
	number, err := strconv.ParseInt(value, 10, 64)
	switch {
	case err != nil:
		return value
	case number < 0:
		return "-1"
	}
	return strconv.FormatInt(number*factor, 10)
}

// CheckStatic returns the errors in the configs of a broker's file, by name in order, or nil.
func CheckStatic(static map[string]string) []string {
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(static)) {
		if name == Unconfigured {
			continue
		}
		definition := Broker.Lookup(name)
		if definition == nil {
			problems = append(problems, "Unknown broker config name: "+name)
		} else if reason := definition.Check(static[name]); reason != "" {
			problems = append(problems, reason)
		}
	}
	return problems
}
