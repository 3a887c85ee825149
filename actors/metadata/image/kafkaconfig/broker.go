package kafkaconfig

import (
	"maps"
	"slices"
	"strconv"
)

// Names of the broker configs that the broker itself looks at, beside the defaults of topic configs.
const (
	AdvertisedListeners        = "advertised.listeners"
	AutoCreateTopics           = "auto.create.topics.enable"
	BrokerID                   = "broker.id"
	CleanerBackoff             = "log.cleaner.backoff.ms"
	CleanerKeyBytes            = "log.cleaner.dedupe.buffer.size"
	CleanerRate                = "log.cleaner.io.max.bytes.per.second"
	CleanerThreads             = "log.cleaner.threads"
	BrokerRack                 = "broker.rack"
	ConnectionsMaxIdle         = "connections.max.idle.ms"
	DefaultReplicationFactor   = "default.replication.factor"
	DeleteTopics               = "delete.topic.enable"
	FetchMaxBytes              = "fetch.max.bytes"
	FollowerThrottle           = "follower.replication.throttled.rate"
	FetchSessionSlots          = "max.incremental.fetch.session.cache.slots"
	ConsumerAssignors          = "group.consumer.assignors"
	ConsumerHeartbeat          = "group.consumer.heartbeat.interval.ms"
	ConsumerMaxHeartbeat       = "group.consumer.max.heartbeat.interval.ms"
	ConsumerMaxSession         = "group.consumer.max.session.timeout.ms"
	ConsumerMaxSize            = "group.consumer.max.size"
	ConsumerMinHeartbeat       = "group.consumer.min.heartbeat.interval.ms"
	ConsumerMinSession         = "group.consumer.min.session.timeout.ms"
	ConsumerMigration          = "group.consumer.migration.policy"
	ConsumerSession            = "group.consumer.session.timeout.ms"
	GroupInitialDelay          = "group.initial.rebalance.delay.ms"
	GroupMaxSession            = "group.max.session.timeout.ms"
	GroupMaxSize               = "group.max.size"
	GroupMinSession            = "group.min.session.timeout.ms"
	LeaderThrottle             = "leader.replication.throttled.rate"
	Listeners                  = "listeners"
	LogDirs                    = "log.dirs"
	MaxConnections             = "max.connections"
	MaxPerHost                 = "max.connections.per.ip"
	MaxPerHostOverrides        = "max.connections.per.ip.overrides"
	NodeID                     = "node.id"
	NumPartitions              = "num.partitions"
	OffsetMetadataMaxBytes     = "offset.metadata.max.bytes"
	OffsetsCheckInterval       = "offsets.retention.check.interval.ms"
	OffsetsPartitions          = "offsets.topic.num.partitions"
	RegistryIDGaps             = "schema.registry.id.gaps"
	RegistryTopicID            = "schema.registry.topic.id"
	OffsetsReplication         = "offsets.topic.replication.factor"
	OffsetsRetention           = "offsets.retention.minutes"
	ProducerExpiration         = "producer.id.expiration.ms"
	QueuedMaxRequestBytes      = "queued.max.request.bytes"
	RemoteSystem               = "remote.log.storage.system.enable"
	RequestPartitionLimit      = "max.request.partition.size.limit"
	RetentionCheckInterval     = "log.retention.check.interval.ms"
	SocketRequestMaxBytes      = "socket.request.max.bytes"
	TransactionalIDExpiration  = "transactional.id.expiration.ms"
	TransactionsAbortInterval  = "transaction.abort.timed.out.transaction.cleanup.interval.ms"
	TransactionsExpiryInterval = "transaction.remove.expired.transaction.cleanup.interval.ms"
	TransactionsMaxTimeout     = "transaction.max.timeout.ms"
	TransactionsPartitions     = "transaction.state.log.num.partitions"
	TransactionsReplication    = "transaction.state.log.replication.factor"
)

// Broker holds the broker configs that exist here: those that give topic configs their defaults, and
// those of the broker itself.
var Broker = newTable(slices.Concat(topicDefaults(), tuning(), absent(), forGroups(), []Definition{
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
		Name: BrokerRack, Type: String, NoDefault: true,
		Doc: "Location of the broker; replicas of a partition are spread over racks.",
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
		Name: ConnectionsMaxIdle, Type: Long, Default: "600000",
		Doc: "A connection without requests is closed after this time.",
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
		Name: DeleteTopics, Type: Boolean, Default: "true",
		Doc: "Whether topics can be deleted.",
	},
	{
		Name: FetchMaxBytes, Type: Int, Default: "57671680", accept: atLeast(1024),
		Doc: "Largest fetch reply, whatever the client asks for.",
	},
	{
		Name: FetchSessionSlots, Type: Int, Default: "1000", accept: atLeast(0),
		Doc: "Most incremental fetch sessions; further clients send full requests.",
	},
	{
		Name: ConsumerAssignors, Type: List, Default: "uniform,range",
		Doc: "Assignors that members of the KIP-848 protocol may choose from; the first is the default.",
	},
	{
		Name: ConsumerHeartbeat, Type: Int, Default: "5000", accept: atLeast(1),
		Doc: "How often members of the KIP-848 protocol are told to send heartbeats.",
	},
	{
		Name: ConsumerMaxHeartbeat, Type: Int, Default: "15000", accept: atLeast(1),
		Doc: "Largest consumer.heartbeat.interval.ms that a group may be configured with.",
	},
	{
		Name: ConsumerMaxSession, Type: Int, Default: "60000", accept: atLeast(1),
		Doc: "Largest consumer.session.timeout.ms that a group may be configured with.",
	},
	{
		Name: ConsumerMinHeartbeat, Type: Int, Default: "5000", accept: atLeast(1),
		Doc: "Smallest consumer.heartbeat.interval.ms that a group may be configured with.",
	},
	{
		Name: ConsumerMinSession, Type: Int, Default: "45000", accept: atLeast(1),
		Doc: "Smallest consumer.session.timeout.ms that a group may be configured with.",
	},
	{
		Name: ConsumerMaxSize, Type: Int, Default: "2147483647", accept: atLeast(1),
		Doc: "Most members in a group of the KIP-848 protocol.",
	},
	{
		Name: ConsumerMigration, Type: String, Default: "bidirectional",
		Doc: "Which groups may change protocol while they have members.",
	},
	{
		Name: ConsumerSession, Type: Int, Default: "45000", accept: atLeast(1),
		Doc: "A member of the KIP-848 protocol that sends nothing for this long is removed.",
	},
	{
		Name: FollowerThrottle, Type: Long, Default: maxInt64, Dynamic: true, Hidden: true, accept: atLeast(0),
		Doc: "Bytes per second that this broker receives, in all, for new or lagging replicas that " +
			FollowerThrottled + " names.",
	},
	{
		Name: GroupInitialDelay, Type: Int, Default: "3000", accept: atLeast(0),
		Doc: "How long an empty group waits for more members before its first rebalance.",
	},
	{
		Name: GroupMaxSession, Type: Int, Default: "1800000", accept: atLeast(1),
		Doc: "Longest session timeout that a member may ask for.",
	},
	{
		Name: GroupMaxSize, Type: Int, Default: "2147483647", accept: atLeast(1),
		Doc: "Most members in a group of the classic protocol.",
	},
	{
		Name: GroupMinSession, Type: Int, Default: "6000", accept: atLeast(1),
		Doc: "Shortest session timeout that a member may ask for.",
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
		Name: OffsetMetadataMaxBytes, Type: Int, Default: "4096", accept: atLeast(0),
		Doc: "Longest text that a client may store with an offset.",
	},
	{
		Name: OffsetsCheckInterval, Type: Long, Default: "600000", accept: atLeast(1),
		Doc: "How often to look for offsets and groups that expire.",
	},
	{
		Name: OffsetsPartitions, Type: Int, Default: "50", accept: atLeast(1),
		Doc: "Partitions of __consumer_offsets when it is created.",
	},
	{
		Name: OffsetsReplication, Type: Short, Default: "3", accept: atLeast(1),
		Doc: "Replicas of __consumer_offsets when it is created.",
	},
	{
		Name: OffsetsRetention, Type: Int, Default: "10080", accept: atLeast(1),
		Doc: "How long offsets are kept after the last member has left their group.",
	},
	{
		Name: ProducerExpiration, Type: Int, Default: "86400000", Dynamic: true, accept: atLeast(1),
		Doc: "How long a partition remembers an idle producer, by the timestamps of its records.",
	},
	{
		Name: QueuedMaxRequestBytes, Type: Long, Default: "268435456",
		Doc: "Memory for unanswered requests; at this limit the broker stops reading. -1 for no limit.",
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
		Name: RetentionCheckInterval, Type: Long, Default: "300000", accept: atLeast(1),
		Doc: "How often retention is checked.",
	},
	{
		Name: SocketRequestMaxBytes, Type: Int, Default: "104857600", accept: atLeast(1),
		Doc: "Largest request; a larger one closes its connection.",
	},
	{
		Name: TransactionsAbortInterval, Type: Int, Default: "10000", accept: atLeast(1),
		Doc: "How often to look for transactions that have timed out.",
	},
	{
		Name: TransactionsExpiryInterval, Type: Int, Default: "3600000", accept: atLeast(1),
		Doc: "How often to look for transactional ids that expire.",
	},
	{
		Name: TransactionsMaxTimeout, Type: Int, Default: "900000", accept: atLeast(1),
		Doc: "Longest transaction timeout that a producer may ask for.",
	},
	{
		Name: TransactionsPartitions, Type: Int, Default: "50", accept: atLeast(1),
		Doc: "Partitions of __transaction_state when it is created.",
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
	{
		Name: TransactionalIDExpiration, Type: Int, Default: "604800000", accept: atLeast(1),
		Doc: "How long an unused transactional id is remembered.",
	},
}, forDisks()))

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
