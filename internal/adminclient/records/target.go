package records

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/show"
)

// target is the topic that is written to.
type target struct {
	client          *kgo.Client // The client that has looked the topic up.
	topic           string
	partitions      int
	maxMessageBytes int // bytes of a batch with one record

	// matchOrigin is set from the creation of the topic until its first record, whose topic it takes.
	matchOrigin func(origin string, withPartitions bool) error

	configs map[string]string // It is empty if the configs cannot be read.

	retention      time.Duration // The age of a timestamp at which its record may be deleted. Negative: never.
	retentionKnown bool          // If it is false, retention is Kafka's default.

	retainedFrom int64 // The oldest timestamp that retention kept at the start, in Unix milliseconds.

	mayCompact       bool // It is true if the configs cannot be read.
	setsTimes        bool // It replaces the times of records by those of their appends.
	validatesSchemas bool // It is false if the configs cannot be read.
	subjects         serde.Subjects

	// Each of these is nil unless the options of the write allow its use.
	keys       *topicKeys
	schemas    *schemas
	compressor *fitter
}

const (
	defaultMaxMessageBytes = 1<<20 + 12 // max.message.bytes unless somebody has changed it
	maxRecordBytes         = 64 << 20   // memory that one record may take here

	defaultRetention = 7 * 24 * time.Hour

	createdWithin = 3 * time.Second // a topic that the cluster creates when it is asked for
)

// openTarget looks up a topic. A missing topic is created like the topic model, or if that is empty, where
// the cluster allows automatic topic creation.
func openTarget(s *ops.Session, topic, model string) (*target, error) {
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
			to.setConfigs(readConfigs(s.Context, admin, topic))
			if created && model == "" {
				s.Note("topic %s is new; the cluster has made it", show.Text(topic))
				to.matchOrigin = func(origin string, all bool) error { return to.becomeLike(s, origin, all) }
			}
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
		if err := create(s, client, topic, model); err != nil {
			return nil, err
		}
	}
}

// readConfigs returns the configs of a topic, or none if they cannot be read.
func readConfigs(ctx context.Context, admin *kadm.Client, topic string) map[string]string {
	found, _ := admin.DescribeTopicConfigs(ctx, topic) // Without them, Kafka's defaults are assumed.
	configs := map[string]string{}
	for _, topic := range found {
		for _, one := range topic.Configs {
			configs[one.Key] = one.MaybeValue()
		}
	}
	return configs
}

// setConfigs sets the fields that depend on the configs of the topic.
func (t *target) setConfigs(configs map[string]string) {
	policy := configs["cleanup.policy"]
	t.configs, t.mayCompact = configs, policy == "" || strings.Contains(policy, "compact")
	t.setsTimes = configs["message.timestamp.type"] == "LogAppendTime"
	t.subjects = SubjectsOf(t.topic, kafkaconfig.SchemaValidationOf(configs))
	t.validatesSchemas = kafkaconfig.SchemaValidationOf(configs).Enabled()
	t.maxMessageBytes = defaultMaxMessageBytes
	if bytes, err := strconv.Atoi(configs["max.message.bytes"]); err == nil && bytes > 0 {
		t.maxMessageBytes = min(bytes, maxRecordBytes)
	}
	millis, err := strconv.ParseInt(configs["retention.ms"], 10, 64)
	switch t.retentionKnown = err == nil; {
	case err != nil:
		t.retention = defaultRetention
	case !strings.Contains(policy, "delete"), t.setsTimes, millis > math.MaxInt64/int64(time.Millisecond):
		t.retention = -1
	default:
		t.retention = time.Duration(millis) * time.Millisecond
	}
	if t.retainedFrom = 0; t.retention >= 0 {
		t.retainedFrom = time.Now().Add(-t.retention).UnixMilli()
	}
}

// isExpired reports whether retention may delete a record at once.
func (t *target) isExpired(record *kgo.Record) bool {
	millis := record.Timestamp.UnixMilli()
	return millis >= 0 && millis < t.retainedFrom
}

// warnExpired warns that count records were written that are older than the retention.
func (t *target) warnExpired(s *ops.Session, count int64) {
	retention := show.Time(t.retention)
	if !t.retentionKnown {
		retention = "it cannot be read; the default is " + retention
	}
	s.Note("warning: %s older than the retention of topic %s (%s) and may be deleted at any moment; "+
		"raise retention.ms, or give --new-times",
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

// maxPlainBytes returns the size that a batch with one record may have before it is compressed.
func (t *target) maxPlainBytes() int {
	if t.compressor != nil {
		return maxRecordBytes
	}
	return t.maxMessageBytes
}

// check refuses a record that the topic does not take.
func (t *target) check(record *kgo.Record) error {
	size, advice := plainBatchBytes(record), ""
	switch {
	case size <= t.maxMessageBytes, size <= t.maxPlainBytes() && t.compressor.fits(record):
		return nil
	case t.compressor == nil:
		advice = "; --compression may make it fit"
	case size <= t.maxPlainBytes():
		advice = "; compression does not make it fit"
	}
	return fmt.Errorf("the record has %s bytes, and topic %q takes at most %s (max.message.bytes)%s",
		show.Count(int64(size)), t.topic, show.Count(int64(t.maxMessageBytes)), advice)
}

// explainRefusal adds the usual remedy to INVALID_RECORD.
func (t *target) explainRefusal(err error) error {
	if !t.validatesSchemas || !errors.Is(err, kerr.InvalidRecord) {
		return err
	}
	return fmt.Errorf("%w; topic %q has schema validation, so records must be encoded with its subjects "+
		"(--value-subject, --key-subject)", err, t.topic)
}
