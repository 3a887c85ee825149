package topics

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// countTimeout limits all counting for one change. After it, a topic is reported as one that may lose
// records.
const countTimeout = 6 * time.Second

// logCounter looks at the logs of the topics of one change. It sends each request once, and only if it is
// needed. What a request has not answered is unknown.
type logCounter struct {
	session *ops.Session
	client  *kadm.Client
	topics  []kadm.TopicDetail

	offsets, sizes *sample
	firstKept      map[int64]kadm.ListedOffsets // by retention.ms
}

func newLogCounter(
	s *ops.Session, client *kadm.Client, topics []kadm.TopicDetail,
) (*logCounter, context.CancelFunc) {
	bounded := *s
	ctx, cancel := context.WithTimeout(s.Context, countTimeout)
	bounded.Context = ctx
	return &logCounter{
		session: &bounded, client: client, topics: topics, firstKept: map[int64]kadm.ListedOffsets{},
	}, cancel
}

// bounds returns the start and end offsets of a partition, and whether they are known.
func (l *logCounter) bounds(topic string, partition int32) (start, end int64, known bool) {
	if l.offsets == nil {
		l.offsets = new(sample)
		_ = l.offsets.listOffsets(l.session.Context, l.client, namesOf(l.topics)) // Offsets may stay unknown.
	}
	first, last := offset(l.offsets.starts, topic, partition), offset(l.offsets.ends, topic, partition)
	if first == nil || last == nil {
		return 0, 0, false
	}
	return *first, *last, true
}

// isEmpty reports whether a topic is known to have no records.
func (l *logCounter) isEmpty(topic kadm.TopicDetail) bool {
	for partition := range topic.Partitions {
		if start, end, known := l.bounds(topic.Topic, partition); !known || start < end {
			return false
		}
	}
	return true
}

// olderThan counts the offsets of a topic before the first record that a retention keeps.
func (l *logCounter) olderThan(topic kadm.TopicDetail, millis int64) (records int64, known bool) {
	listed, asked := l.firstKept[millis]
	if !asked && len(topic.Partitions) > 0 { // A topic that is to be created has none.
		since := max(time.Now().UnixMilli()-millis, 0) // A negative time would ask for the start or the end.
		listed, _ = l.client.ListOffsetsAfterMilli(l.session.Context, since, namesOf(l.topics)...)
		l.firstKept[millis] = listed
	}
	for partition := range topic.Partitions {
		start, end, known := l.bounds(topic.Topic, partition)
		kept := offset(listed, topic.Topic, partition)
		if !known || kept == nil {
			return 0, false
		}
		records += max(min(*kept, end)-start, 0)
	}
	return records, true
}

// above sums the bytes by which the partitions of a topic exceed a size.
func (l *logCounter) above(topic kadm.TopicDetail, limit int64) (bytes int64, known bool) {
	if l.sizes == nil && len(topic.Partitions) > 0 {
		if l.sizes, _ = takeSample(l.session, l.client, l.topics); l.sizes == nil {
			l.sizes = new(sample)
		}
	}
	for index, partition := range topic.Partitions {
		size := l.sizes.size(partition.Leader, topic.Topic, index)
		if size == nil {
			return 0, false
		}
		bytes += max(*size-limit, 0)
	}
	return bytes, true
}

// loweredRetention returns the new value of retention.ms or retention.bytes if that deletes more than before.
// Those configs have no effect unless the cleanup policy deletes.
func (c *configChange) loweredRetention(config string) (limit int64, isLowered bool) {
	inEffect := func(configs map[string]string) string {
		return when(hasPolicy(configs, kafkaconfig.PolicyDelete), configs[config])
	}
	limit, err := strconv.ParseInt(inEffect(c.after), 10, 64)
	return limit, err == nil && kafkaconfig.IsLowerLimit(inEffect(c.after), inEffect(c.before))
}

func (c *configChange) lossByAge() string {
	millis, isLowered := c.loweredRetention(kafkaconfig.RetentionMillis)
	if !isLowered {
		return ""
	}
	age := fmt.Sprintf("%d ms", millis)
	if millis >= 1000 && millis <= math.MaxInt64/int64(time.Millisecond) {
		age = show.Time(time.Duration(millis) * time.Millisecond)
	}
	switch records, known := c.logs.olderThan(c.topic, millis); {
	case !known:
		return "loses its records that are older than " + age + ", which cannot be counted now"
	case records > 0:
		return "loses its records that are older than " + age + ": " + show.RecordsAtMost(records) + " now"
	}
	return when(kafkaconfig.IsShortRetention(millis, -1), "loses each record once it is older than "+age)
}

func (c *configChange) lossBySize() string {
	limit, isLowered := c.loweredRetention(kafkaconfig.RetentionBytes)
	if !isLowered {
		return ""
	}
	clause := "loses the oldest records of each partition above " + show.Bytes(limit)
	switch bytes, known := c.logs.above(c.topic, limit); {
	case c.logs.isEmpty(c.topic):
	case !known || kafkaconfig.IsTiered(c.before): // The sizes leave out what is only in the bucket.
		return clause + ", which cannot be counted now"
	case bytes > 0:
		return clause + ": about " + show.Bytes(bytes) + " now"
	}
	return when(kafkaconfig.IsShortRetention(-1, limit), clause)
}
