package kafkaconfig

import (
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Effective has the values of all active configs of a topic on one broker.
type Effective struct {
	Log                partitionlog.Config
	MaxMessageBytes    int32
	LogAppendTime      bool
	TimestampBeforeMax int64 // milliseconds
	TimestampAfterMax  int64 // milliseconds
	MinInsyncReplicas  int32
	MinInsyncGrown     bool   // MinInsyncReplicas applies only to partitions with FullReplication
	Delete, Compact    bool   // cleanup.policy
	Tiered             bool   // remote.storage.enable
	Restored           string // RemoteRestored of a tiered topic
	RestorePending     bool   // a restore is still loading its records
	Copy               *image.Copy
}

// EffectiveTopic returns the effective configs of a topic. Retention is off unless the cleanup policy has
// "delete". Neither retention nor compaction runs while a restore or an import loads the topic.
func EffectiveTopic(l Layers) Effective {
	grown := l.minInsyncGrown()
	var state *image.Copy
	if l.topic != nil {
		state = l.topic.Copy
	}
	l.topic = nil // The result must stay valid when the topic gets other replicas.
	l = l.leastDeleting()
	e := Effective{
		MinInsyncGrown:     grown,
		MaxMessageBytes:    int32(l.topicInt(MaxMessageBytes)),
		LogAppendTime:      l.TopicValue(TimestampType) == TimestampLogAppendTime,
		TimestampBeforeMax: l.topicInt(TimestampBeforeMax),
		TimestampAfterMax:  l.topicInt(TimestampAfterMax),
		MinInsyncReplicas:  int32(l.topicInt(MinInsyncReplicas)),
	}
	for _, policy := range Elements(l.TopicValue(CleanupPolicy)) {
		e.Delete = e.Delete || policy == PolicyDelete
		e.Compact = e.Compact || policy == PolicyCompact
	}
	e.RestorePending, e.Copy = l.Topic[RestorePending] != "", state
	loading := e.RestorePending || state.Is(image.Importing)
	e.Log = l.log(e.Delete && !loading)
	if e.Tiered = IsTiered(l.Topic); e.Tiered {
		e.Compact = false // the default of the brokers may have changed since the topic was checked
		e.Restored = l.TopicValue(RemoteRestored)
		l.tier(&e.Log)
	}
	e.Log.Compact = e.Compact && !loading
	return e
}

// log returns the part of the configs that the partition's log works with.
func (l Layers) log(retains bool) partitionlog.Config {
	c := partitionlog.Config{
		SegmentBytes:       l.topicInt(SegmentBytes),
		SegmentMs:          l.topicInt(SegmentMillis),
		SegmentJitterMs:    l.topicInt(SegmentJitterMillis),
		IndexIntervalBytes: max(1, int(l.topicInt(IndexIntervalBytes))), // 0 would be the log's own default
		MaxIndexBytes:      int(l.topicInt(SegmentIndexBytes)),
		RetentionBytes:     -1,
		RetentionMs:        -1,
		MinCleanableRatio:  mustFloat(MinCleanableRatio, strings.TrimSpace(l.TopicValue(MinCleanableRatio))),
		MinCompactionLagMs: l.topicInt(MinCompactionLag),
		MaxCompactionLagMs: l.topicInt(MaxCompactionLag),
		DeleteRetentionMs:  l.topicInt(DeleteRetention),
	}
	if retains {
		c.RetentionBytes = l.topicInt(RetentionBytes)
		c.RetentionMs = l.topicInt(RetentionMillis)
	}
	if internal := l.ResolveTopic(Topic.Lookup(InternalSegmentBytes)); !internal.Unset {
		c.SegmentBytes = mustInteger(InternalSegmentBytes, strings.TrimSpace(internal.Value))
	}
	return c
}
