package kafkaconfig

import (
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Names of the topic configs that the broker itself looks at.
const (
	CleanupPolicy          = "cleanup.policy"
	CompressionType        = "compression.type"
	GzipLevel              = "compression.gzip.level"
	LZ4Level               = "compression.lz4.level"
	ZstdLevel              = "compression.zstd.level"
	DeleteRetention        = "delete.retention.ms"
	DeletionProtection     = "deletion.protection"
	FollowerThrottled      = "follower.replication.throttled.replicas"
	IndexIntervalBytes     = "index.interval.bytes"
	InternalSegmentBytes   = "internal.segment.bytes"
	LeaderThrottled        = "leader.replication.throttled.replicas"
	LocalRetentionBytes    = "local.retention.bytes"
	LocalRetentionMillis   = "local.retention.ms"
	MinCleanableRatio      = "min.cleanable.dirty.ratio"
	MaxCompactionLag       = "max.compaction.lag.ms"
	RegistryAccept         = "schema.registry.accept"
	MaxMessageBytes        = "max.message.bytes"
	MinCompactionLag       = "min.compaction.lag.ms"
	MinInsyncReplicas      = "min.insync.replicas"
	DefaultReplication     = "internal.replication.default"
	ProtectionKept         = "internal.protection.kept"
	RemoteBackup           = "remote.backup.enable"
	RemoteCopyDisable      = "remote.log.copy.disable"
	RemoteDeleteOnDisable  = "remote.log.delete.on.disable"
	RemoteRestored         = "internal.remote.restored"
	RemoteStorage          = "remote.storage.enable"
	RestorePending         = "internal.restore.pending"
	RetentionBytes         = "retention.bytes"
	RetentionMillis        = "retention.ms"
	SegmentBytes           = "segment.bytes"
	SegmentIndexBytes      = "segment.index.bytes"
	SegmentJitterMillis    = "segment.jitter.ms"
	SegmentMillis          = "segment.ms"
	TimestampAfterMax      = "message.timestamp.after.max.ms"
	TimestampBeforeMax     = "message.timestamp.before.max.ms"
	TimestampType          = "message.timestamp.type"
	PolicyCompact          = "compact"
	PolicyDelete           = "delete"
	TimestampCreateTime    = "CreateTime"
	TimestampLogAppendTime = "LogAppendTime"
)

// GoingOn is the advice to operators on unclean recovery of partitions whose other replicas will not come
// back.
const GoingOn = "If the others are lost for good, partitions go on with what is left once their nodes are " +
	"taken out: chronik-server cluster remove-node ID --force."

const (
	maxInt64      = "9223372036854775807"
	minuteMillis  = 60 * 1000
	hourMillis    = 60 * minuteMillis
	weekMillis    = "604800000"
	minSegment    = 1 << 20
	minBatchBytes = 14 // an empty record of the oldest format; what segments could be cut down to before 4.0
)

// Topic holds the topic configs of Kafka 4.4, and the hidden ones that only this broker has.
var Topic = newTable(append([]Definition{
	{
		Name: CleanupPolicy, Type: List, Default: PolicyDelete,
		accept: oneOf(PolicyCompact, PolicyDelete), acceptList: true,
		Synonyms: []Synonym{{Name: "log.cleanup.policy"}},
		Doc: "What happens to old records: delete removes segments past retention.ms and retention.bytes, " +
			"compact keeps the last record of each key whatever its age and requires a key in each record.",
	},
	{
		Name: GzipLevel, Type: Int, Default: "-1", accept: gzipLevel,
		Synonyms: []Synonym{{Name: "compression.gzip.level"}},
		Doc: "Compression level for batches that compression.type=gzip makes the broker compress again; -1 " +
			"is the default of the library.",
	},
	{
		Name: LZ4Level, Type: Int, Default: "9", accept: between(1, 17),
		Synonyms: []Synonym{{Name: "compression.lz4.level"}},
		Doc: "Compression level for batches that compression.type=lz4 makes the broker compress again. 9 " +
			"means the fast mode; any other takes many times as long for fewer bytes.",
	},
	{
		Name: CompressionType, Type: String, Default: "producer",
		accept:   oneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
		Synonyms: []Synonym{{Name: "compression.type"}},
		Doc: "Codec in which batches are stored: producer keeps that of the producer, any other makes the broker " +
			"compress batches with another codec again.",
	},
	{
		Name: ZstdLevel, Type: Int, Default: "3", accept: between(-131072, 22),
		Synonyms: []Synonym{{Name: "compression.zstd.level"}},
		Doc: "Compression level for batches that compression.type=zstd makes the broker compress again. " +
			"There are four: up to 2, up to 5, up to 9, and above.",
	},
	{
		Name: DeleteRetention, Type: Long, Default: "86400000", accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.cleaner.delete.retention.ms"}},
		Doc: "How long compaction keeps a record without a value, which deletes its key, after it has first " +
			"come by.",
	},
	{
		Name: DeadLettersEnabled, Type: Boolean, Default: "false",
		Doc: "Whether share groups may write records here that their members cannot process.",
	},
	{
		Name: "file.delete.delay.ms", Type: Long, Default: "60000", Effect: Inert, accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.segment.delete.delay.ms"}},
		Doc:      "How long a removed segment stays on disk. Here: until its last reader has finished.",
	},
	{
		Name: "flush.messages", Type: Long, Default: maxInt64, Effect: Inert, accept: atLeast(1),
		Synonyms: []Synonym{{Name: "log.flush.interval.messages"}},
		Doc:      "Records between two forced writes to disk. Every acknowledged record is on disk already.",
	},
	{
		Name: "flush.ms", Type: Long, Default: maxInt64, Effect: Inert, accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.flush.interval.ms"}, {Name: "log.flush.scheduler.interval.ms"}},
		Doc:      "Time between two forced writes to disk. Every acknowledged record is on disk already.",
	},
	{
		Name: FollowerThrottled, Type: List, accept: throttledReplica, acceptList: true,
		Doc: "Replicas, as partition:broker or *, that copy missing records no faster than " + FollowerThrottle +
			" allows. Replicas in sync are never throttled.",
	},
	{
		Name: IndexIntervalBytes, Type: Int, Default: "4096", accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.index.interval.bytes"}},
		Doc:      "Bytes of log between two entries of its index.",
	},
	{
		Name: InternalSegmentBytes, Type: Int, NoDefault: true, Hidden: true, accept: atLeast(minBatchBytes),
		Doc: "Segment size below the minimum of segment.bytes, for tests.",
	},
	{
		Name: LeaderThrottled, Type: List, accept: throttledReplica, acceptList: true,
		Doc: "Replicas, as partition:broker or *, that others copy from no faster than " + LeaderThrottle +
			" allows. Replicas in sync are never throttled.",
	},
	{
		Name: LocalRetentionBytes, Type: Long, Default: "-2", accept: atLeast(-2),
		Synonyms: []Synonym{{Name: "log.local.retention.bytes"}},
		Doc: "Size of a partition that stays on local disk under tiered storage; " +
			"-2 follows retention.bytes.",
	},
	{
		Name: LocalRetentionMillis, Type: Long, Default: "-2", accept: atLeast(-2),
		Synonyms: []Synonym{{Name: "log.local.retention.ms"}},
		Doc:      "Age up to which segments stay on local disk under tiered storage; -2 follows retention.ms.",
	},
	{
		Name: MaxCompactionLag, Type: Long, Default: maxInt64, accept: atLeast(1),
		Synonyms: []Synonym{{Name: "log.cleaner.max.compaction.lag.ms"}},
		Doc: "Age at which a record of a compacted topic must be compacted whatever the dirty ratio; its " +
			"segment is closed by then.",
	},
	{
		Name: "max.decompressed.message.bytes", Type: Int, Default: "2147483639", Effect: Absent,
		accept:   atLeast(1),
		Synonyms: []Synonym{{Name: "max.decompressed.message.bytes"}},
		Doc:      "Largest accepted batch after decompression. Here batches are decompressed as a stream.",
	},
	{
		Name: MaxMessageBytes, Type: Int, Default: "1048588", accept: atLeast(0),
		Synonyms: []Synonym{{Name: "message.max.bytes"}},
		Doc:      "Largest accepted record batch, as it is sent.",
	},
	{
		Name: TimestampAfterMax, Type: Long, Default: strconv.Itoa(hourMillis), accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.message.timestamp.after.max.ms"}},
		Doc: "How far the timestamp of a record may lie ahead of the broker's clock under CreateTime; " +
			"a batch beyond it is refused.",
	},
	{
		Name: TimestampBeforeMax, Type: Long, Default: maxInt64, accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.message.timestamp.before.max.ms"}},
		Doc: "How far the timestamp of a record may lie behind the broker's clock under CreateTime; " +
			"a batch beyond it is refused.",
	},
	{
		Name: TimestampType, Type: String, Default: TimestampCreateTime,
		accept:   oneOf(TimestampCreateTime, TimestampLogAppendTime),
		Synonyms: []Synonym{{Name: "log.message.timestamp.type"}},
		Doc: "Whether records keep the time of their producer (CreateTime) " +
			"or get the time of the broker (LogAppendTime).",
	},
	{
		Name: MinCleanableRatio, Type: Double, Default: "0.5", accept: ratio,
		Synonyms: []Synonym{{Name: "log.cleaner.min.cleanable.ratio"}},
		Doc:      "Share of a log that must be uncompacted before it is compacted.",
	},
	{
		Name: MinCompactionLag, Type: Long, Default: "0", accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.cleaner.min.compaction.lag.ms"}},
		Doc:      "Age below which a record is not compacted.",
	},
	{
		Name: MinInsyncReplicas, Type: Int, Default: "1", accept: atLeast(1),
		Synonyms: []Synonym{{Name: "min.insync.replicas"}},
		Doc: "Replicas that must be in sync for a produce with acks=all to be accepted. A record is acknowledged " +
			"when a majority of the replicas has it on disk, never earlier.",
	},
	{
		Name: "preallocate", Type: Boolean, Default: "false", Effect: Inert,
		Synonyms: []Synonym{{Name: "log.preallocate"}},
		Doc: "Whether segment files get their full size when they are created. " +
			"Files of the write-ahead log always do.",
	},
	{
		Name: RemoteBackup, Type: Boolean, NoDefault: true, Hidden: true,
		Doc: "Whether backups include the records of the topic. Where it is not set, remote.backup_topics decides.",
	},
	{
		Name: "remote.copy.lag.bytes", Type: Long, Default: "-1", Effect: Absent,
		Synonyms: []Synonym{{Name: "log.remote.copy.lag.bytes"}},
		Doc:      "Bytes that tiered storage may be behind. A segment is uploaded as soon as it is closed.",
	},
	{
		Name: "remote.copy.lag.ms", Type: Long, Default: "0", Effect: Absent,
		Synonyms: []Synonym{{Name: "log.remote.copy.lag.ms"}},
		Doc:      "Time that tiered storage may be behind. A segment is uploaded as soon as it is closed.",
	},
	{
		Name: RemoteCopyDisable, Type: Boolean, Default: "false",
		Doc: "Whether no more segments are copied to tiered storage. Those that are there stay readable.",
	},
	{
		Name: RemoteDeleteOnDisable, Type: Boolean, Default: "false",
		Doc: "Whether tiered storage may be switched off, which deletes the records that are there alone.",
	},
	{
		Name: RemoteRestored, Type: String, NoDefault: true, Hidden: true, State: true,
		Doc: "Backup that the topic was restored from. Its partitions begin with what the bucket has of them.",
	},
	{
		Name: RemoteStorage, Type: Boolean, Default: "false",
		Doc: "Whether segments are copied to tiered storage, the bucket of remote.url.",
	},
	{
		Name: DeletionProtection, Type: Boolean, NoDefault: true, Hidden: true,
		Doc: "Whether the controller refuses to delete the topic. Its records still expire. On a system " +
			"topic, false lifts the guard.",
	},
	{
		Name: ProtectionKept, Type: Boolean, NoDefault: true, Hidden: true, State: true,
		Doc: "Says that deletion.protection has stayed when a request replaced all configs. It is not described.",
	},
	{
		Name: LeaderRacks, Type: List, NoDefault: true, Hidden: true, Synonyms: []Synonym{{Name: LeaderRacks}},
		Doc: "Racks in which the partitions have their leaders while a replica there is healthy; empty for any.",
	},
	{
		Name: RegistryAccept, Type: String, NoDefault: true, Hidden: true,
		Doc: "Makes the schema registry accept that its topic has lost records. Its problem names the value.",
	},
	{
		Name: image.CopyConfig, Type: String, NoDefault: true, Hidden: true, State: true,
		Doc: "State of a topic that an import or a mirror fills, or that a standby cluster has made read-only.",
	},
	{
		Name: DefaultReplication, Type: Boolean, NoDefault: true, Hidden: true, State: true,
		Doc: "Says that the topic grows with the default replication factor. It is not described.",
	},
	{
		Name: RestorePending, Type: String, NoDefault: true, Hidden: true, State: true,
		Doc: "Backup from which the records of the topic are being restored. Clients cannot use it meanwhile.",
	},
	{
		Name: RetentionBytes, Type: Long, Default: "-1",
		Synonyms: []Synonym{{Name: "log.retention.bytes"}},
		Doc:      "Size of a partition above which its oldest segments are removed; -1 for no limit.",
	},
	{
		Name: RetentionMillis, Type: Long, Default: weekMillis, accept: atLeast(-1),
		Synonyms: []Synonym{
			{Name: "log.retention.ms"},
			{Name: "log.retention.minutes", Factor: minuteMillis},
			{Name: "log.retention.hours", Factor: hourMillis},
		},
		Doc: "Age above which segments are removed, by their newest record; -1 keeps them.",
	},
	{
		Name: SegmentBytes, Type: Int, Default: "1073741824", accept: atLeast(minSegment),
		Synonyms: []Synonym{{Name: "log.segment.bytes"}},
		Doc:      "Size at which a segment is closed and a new one begun. Retention works by whole segments.",
	},
	{
		Name: SegmentIndexBytes, Type: Int, Default: "10485760", accept: atLeast(4),
		Synonyms: []Synonym{{Name: "log.index.size.max.bytes"}},
		Doc:      "Largest index of a segment; a full one closes the segment.",
	},
	{
		Name: SegmentJitterMillis, Type: Long, Default: "0", accept: atLeast(0),
		Synonyms: []Synonym{{Name: "log.roll.jitter.ms"}, {Name: "log.roll.jitter.hours", Factor: hourMillis}},
		Doc:      "Random time subtracted from segment.ms, so that segments do not all close together.",
	},
	{
		Name: SegmentMillis, Type: Long, Default: weekMillis, accept: atLeast(1),
		Synonyms: []Synonym{{Name: "log.roll.ms"}, {Name: "log.roll.hours", Factor: hourMillis}},
		Doc:      "Age at which a segment is closed even if it is not full, so that retention can remove it.",
	},
	{
		Name: "unclean.leader.election.enable", Type: Boolean, Default: "false", Effect: Absent,
		Synonyms: []Synonym{{Name: "unclean.leader.election.enable"}},
		Doc:      "A replica that misses acknowledged records never leads. " + GoingOn,
	},
}, slices.Concat(schemaDefinitions(), queueDefinitions())...))

// IsProtected reports whether a topic with these configs of its own has DeletionProtection.
func IsProtected(configs map[string]string) bool { return isTrue(configs[DeletionProtection]) }
