package records

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// target is the topic that is written to.
type target struct {
	client          *kgo.Client // The client that has looked the topic up.
	topic           string
	partitions      int
	maxMessageBytes int // bytes of a batch with one record

	// matchOrigin is set from the creation of the topic until its first record, whose topic it takes.
	matchOrigin func(origin string) error

	retention      time.Duration // The age of a timestamp at which its record may be deleted. Negative: never.
	retentionKnown bool          // If it is false, retention is Kafka's default.

	validatesSchemas bool // It is false if the configs cannot be read.
}

const (
	defaultMaxMessageBytes = 1<<20 + 12 // max.message.bytes unless somebody has changed it
	maxRecordBytes         = 64 << 20   // memory that one record may take here

	defaultRetention = 7 * 24 * time.Hour

	createdWithin = 3 * time.Second // a topic that the cluster creates when it is asked for
)

// openTarget looks up a topic. A missing topic is created if the cluster allows automatic topic creation.
func openTarget(s *ops.Session, topic string) (*target, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	admin, created := kadm.NewClient(client), false
	for began := time.Now(); ; {
		found, err := admin.ListTopics(s.Context, topic)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", topic, err)
		}
		problem := found[topic].Err
		if problem == nil && len(found[topic].Partitions) > 0 {
			to := &target{client: client, topic: topic, partitions: len(found[topic].Partitions)}
			if created {
				s.Note("topic %s is new; the cluster has made it", show.Text(topic))
				to.matchOrigin = func(origin string) error { return to.addPartitionsOf(s, origin) }
			}
			to.readConfigs(s, admin)
			return to, nil
		}
		missing := problem == nil || errors.Is(problem, kerr.UnknownTopicOrPartition)
		if !missing && !errors.Is(problem, kerr.LeaderNotAvailable) {
			return nil, fmt.Errorf("topic %q: %w", topic, problem)
		}
		if missing && time.Since(began) > createdWithin {
			return nil, fmt.Errorf("there is no topic %q: chronik-server topic create makes one", topic)
		}
		if time.Since(began) > stallTimeout {
			return nil, fmt.Errorf("topic %q: %w", topic, problem)
		}
		if created {
			if err := backoff.Sleep(s.Context, retryBackoff); err != nil {
				return nil, err
			}
			continue
		}
		created = true
		req := kmsg.NewPtrMetadataRequest()
		req.AllowAutoTopicCreation = true
		wanted := kmsg.NewMetadataRequestTopic()
		wanted.Topic = &topic
		req.Topics = append(req.Topics, wanted)
		if _, err := req.RequestWith(s.Context, client); err != nil {
			return nil, err
		}
	}
}

// readConfigs sets the fields that depend on the configs of the topic.
func (t *target) readConfigs(s *ops.Session, admin *kadm.Client) {
	found, _ := admin.DescribeTopicConfigs(s.Context, t.topic) // Without them, Kafka's defaults are assumed.
	configs := map[string]string{}
	for _, topic := range found {
		for _, one := range topic.Configs {
			configs[one.Key] = one.MaybeValue()
		}
	}
	t.validatesSchemas = kafkaconfig.SchemaValidationOf(configs).Enabled()
	t.maxMessageBytes = defaultMaxMessageBytes
	if bytes, err := strconv.Atoi(configs["max.message.bytes"]); err == nil && bytes > 0 {
		t.maxMessageBytes = min(bytes, maxRecordBytes)
	}
	millis, err := strconv.ParseInt(configs["retention.ms"], 10, 64)
	switch t.retentionKnown = err == nil; {
	case err != nil:
		t.retention = defaultRetention
	case !strings.Contains(configs["cleanup.policy"], "delete"),
		configs["message.timestamp.type"] == "LogAppendTime", millis > math.MaxInt64/int64(time.Millisecond):
		t.retention = -1
	default:
		t.retention = time.Duration(millis) * time.Millisecond
	}
}

// retainedFrom returns the oldest timestamp that retention keeps now, in Unix milliseconds.
func (t *target) retainedFrom() int64 {
	if t.retention < 0 {
		return 0
	}
	return time.Now().Add(-t.retention).UnixMilli()
}

// warnExpired warns that count records were written with a timestamp before retainedFrom.
func (t *target) warnExpired(s *ops.Session, count int64) {
	retention := show.Time(t.retention)
	if !t.retentionKnown {
		retention = "it cannot be read; the default is " + retention
	}
	s.Note("warning: %s older than the retention of topic %s (%s) and may be deleted at any moment; "+
		"raise retention.ms, or write without times",
		show.Counted(count, "record is", "records are"), show.Text(t.topic), retention)
}

// batchBytes returns the batch size limit for a topic. franz-go also calls it with an empty name for the
// default, which must not be small.
func (t *target) batchBytes(topic string) int32 {
	if topic == t.topic {
		return int32(t.maxMessageBytes)
	}
	return defaultMaxMessageBytes
}

// check refuses a record that the topic does not take.
func (t *target) check(record *kgo.Record) error {
	const batchHeader = 61
	length := func(bytes int) int { return kbin.VarintLen(int32(bytes)) + bytes }
	body := 3 + length(len(record.Key)) + length(len(record.Value)) + kbin.VarintLen(int32(len(record.Headers)))
	for _, header := range record.Headers {
		body += length(len(header.Key)) + length(len(header.Value))
	}
	if size := batchHeader + length(body); size > t.maxMessageBytes {
		return fmt.Errorf("the record has %s bytes, and topic %q takes at most %s (max.message.bytes)",
			show.Count(int64(size)), t.topic, show.Count(int64(t.maxMessageBytes)))
	}
	return nil
}

// explainRefusal adds the usual remedy to INVALID_RECORD.
func (t *target) explainRefusal(err error) error {
	if !t.validatesSchemas || !errors.Is(err, kerr.InvalidRecord) {
		return err
	}
	return fmt.Errorf("%w; topic %q has schema validation, so records must be encoded with its subjects "+
		"(--value-subject, --key-subject)", err, t.topic)
}
