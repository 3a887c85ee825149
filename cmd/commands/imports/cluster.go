package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/retriable"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Requests are retried with exponential backoff for retryTimeout, which covers a leader election, a node
// restart or the clearing of a full disk.
const retryTimeout = 2 * time.Minute

var retryBackoff = backoff.Policy{Min: 20 * time.Millisecond, Max: 2 * time.Second}

// cluster is a client of the source or the target cluster, with cached partition leaders.
type cluster struct {
	role    string // in errors: "the source"
	client  *kgo.Client
	admin   *kadm.Client
	leaders *logreader.Leaders
}

// errRecreated is returned when a topic is deleted and created again during the import.
var errRecreated = errors.New("the topic was deleted and made anew meanwhile: run the command again")

// topicPartition identifies a partition.
type topicPartition struct {
	topic  string
	number int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

func connect(s *session.Session, role string, options ...kgo.Opt) (*cluster, error) {
	client, err := s.Client(options...)
	if err != nil {
		return nil, err
	}
	// franz-go treats EOF on a new connection as a TLS or SASL misconfiguration, and does not retry. The
	// first client has shown that both are correct, so a second client may retry.
	if retrying, err := s.Client(append(options, kgo.AlwaysRetryEOF())...); err == nil {
		client = retrying
	}
	return newCluster(client, role), nil
}

func newCluster(client *kgo.Client, role string) *cluster {
	return &cluster{role, client, kadm.NewClient(client), logreader.NewLeaders(client)}
}

// uncached has kadm ask the cluster for metadata. Its cache may lack new partitions, or have deleted topics.
func uncached(ctx context.Context) context.Context { return kadm.WithAuthorizedOps(ctx) }

// atLeader calls ask with the leader of a partition, and retries for up to retryTimeout.
func (c *cluster) atLeader(ctx context.Context, at topicPartition, ask func(logreader.Reader) error) error {
	return c.retry(ctx, at.topic, func() error { return c.leaders.Do(ctx, at.topic, at.number, ask) })
}

// retry retries a request about a topic, and names the cluster and the topic in its error.
func (c *cluster) retry(ctx context.Context, topic string, try func() error) error {
	err := retry(ctx, try)
	if errors.Is(err, logreader.ErrRecreated) {
		err = errRecreated
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s, topic %s: %w", c.role, topic, err)
	}
	return err
}

// retry calls try until it succeeds, fails permanently or exceeds retryTimeout.
func retry(ctx context.Context, try func() error) error {
	for began, retries := time.Now(), 0; ; retries++ {
		err := try()
		if err == nil || ctx.Err() != nil || isFinal(err) || time.Since(began) > retryTimeout {
			return err
		}
		if err := backoff.Sleep(ctx, retryBackoff.Pause(retries)); err != nil {
			return err
		}
	}
}

// isFinal reports whether err is not retriable.
func isFinal(err error) bool {
	recreated := errors.Is(err, errRecreated) || errors.Is(err, logreader.ErrRecreated)
	return recreated || errors.Is(err, errMisplaced) || !retriable.Error(err)
}

// fetchWait is how long a leader may wait for records, which it may have to read from tiered storage.
const fetchWait = 5 * time.Second

// errLogEnds is returned for a fetch beyond the end of the log.
var errLogEnds = errors.New("the log ends")

// fetch reads committed records from an offset on, at most loadBytes, but one batch at least. It also returns
// the offset at which the log continues. If that is a later one, records were deleted, and it returns none.
// Callers ask only for offsets that the log has had, so an empty answer is asked for again.
func (c *cluster) fetch(
	ctx context.Context, at topicPartition, from protocol.Offset,
) (logreader.Fetched, protocol.Offset, error) {
	var found logreader.Fetched
	next, options := int64(from), logreader.Options{MaxBytes: loadBytes, MaxWait: fetchWait, Committed: true}
	err := c.atLeader(ctx, at, func(reader logreader.Reader) (err error) {
		switch found, err = reader.Fetch(ctx, next, options); {
		case errors.Is(err, logreader.ErrEmpty):
			err = fmt.Errorf("partition %d: nothing comes from offset %d on", at.number, from)
		case errors.Is(err, kerr.OffsetOutOfRange):
			next, err = reader.SkipDeleted(ctx, next)
		}
		return err
	})
	if errors.Is(err, kerr.OffsetOutOfRange) {
		err = fmt.Errorf("%s, partition %s: %w before offset %d", c.role, at, errLogEnds, from)
	}
	return found, protocol.Offset(next), err
}

// offset asks where the log of a partition begins or ends.
func (c *cluster) offset(ctx context.Context, at topicPartition, which int64) (protocol.Offset, error) {
	var found int64
	err := c.atLeader(ctx, at, func(reader logreader.Reader) (err error) {
		found, err = reader.Offset(ctx, which)
		return err
	})
	return protocol.Offset(found), err
}

// errMisplaced is returned when a batch's offset is not the log end offset. Some or all batches of the
// request may have been written.
var errMisplaced = errors.New("the log does not end where the batch belongs")

// produceTimeout is how long the leader may wait for replication.
const produceTimeout = 30 * time.Second

// holdDelay is how long a leader may take to learn that its topic is being imported. Until then it applies
// the topic's own rules, by which a batch may be too large or lack keys.
const holdDelay = 15 * time.Second

// write appends batches at their explicit offsets. After an error, some of them may have been written.
func (c *cluster) write(ctx context.Context, at topicPartition, batches []batch.Batch) error {
	for began, retries := time.Now(), 0; ; retries++ {
		err := c.writeAtLeader(ctx, at, batches)
		breaksRule := errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.InvalidRecord)
		if !breaksRule || time.Since(began) > holdDelay {
			return err
		}
		if err := backoff.Sleep(ctx, retryBackoff.Pause(retries)); err != nil {
			return err
		}
	}
}

func (c *cluster) writeAtLeader(ctx context.Context, at topicPartition, batches []batch.Batch) error {
	return c.atLeader(ctx, at, func(target logreader.Reader) error {
		answers, err := produce(ctx, target, batches)
		if err != nil {
			return err
		}
		for i, answer := range answers {
			err := kerr.ErrorForCode(answer.ErrorCode)
			offset, _ := batches[i].Place()
			switch {
			case errors.Is(err, kerr.OffsetOutOfRange):
				return errMisplaced
			case err != nil:
				return ops.ErrorOf(answer.ErrorCode, answer.ErrorMessage)
			case answer.BaseOffset != int64(offset):
				return fmt.Errorf("offset %d instead of %d: %w", answer.BaseOffset, offset, errMisplaced)
			}
		}
		return nil
	})
}

// produce sends batches for one partition in one request, and returns the answer to each.
func produce(
	ctx context.Context, target logreader.Reader, batches []batch.Batch,
) ([]kmsg.ProduceResponseTopicPartition, error) {
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic, topic.TopicID = target.Topic, target.TopicID
	for _, records := range batches {
		part := kmsg.NewProduceRequestTopicPartition()
		part.Partition, part.Records = target.Partition, records
		topic.Partitions = append(topic.Partitions, part)
	}
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis, req.Topics = -1, int32(produceTimeout.Milliseconds()), append(req.Topics, topic)
	answer, err := req.RequestWith(ctx, target.Leader)
	if err != nil {
		return nil, err
	}
	if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != len(batches) {
		return nil, errors.New("the answer lacks batches")
	}
	return answer.Topics[0].Partitions, nil
}

// errUnsupported says that a cluster cannot keep the offsets of what is copied.
var errUnsupported = errors.New("the new cluster is no Chronik, or an older one: it cannot keep the " +
	"offsets of copied records. Nothing was copied")

// probe checks that the cluster accepts batches with explicit offsets from this user. It sends a batch with a
// bad CRC, which is never appended: Chronik rejects the CRC, whereas Kafka rejects the offset first.
func (c *cluster) probe(ctx context.Context, topic string) error {
	damaged := batch.Filler(0, 0, 0)
	damaged.SetPlace(0)
	damaged[batch.HeaderSize-1] ^= 1
	var probeErr error
	err := c.atLeader(ctx, topicPartition{topic, 0}, func(target logreader.Reader) error {
		answer, err := produce(ctx, target, []batch.Batch{damaged})
		if err != nil {
			return err
		}
		switch err := kerr.ErrorForCode(answer[0].ErrorCode); {
		case errors.Is(err, kerr.CorruptMessage):
			probeErr = nil
		case errors.Is(err, kerr.InvalidRecord):
			probeErr = errUnsupported
		case errors.Is(err, kerr.KafkaStorageError) && topic != StateTopic: // Its tenant may be full for good.
			probeErr = err
		default:
			return err
		}
		return nil
	})
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return errClusterAction(err)
	}
	return errors.Join(err, probeErr)
}

func errClusterAction(refusal error) error {
	return fmt.Errorf("copying records with their offsets takes ClusterAction on the new cluster: %w", refusal)
}

// addPartitions gives a topic as many partitions as the source has.
func (c *cluster) addPartitions(ctx context.Context, topic string, partitions int) error {
	return c.retry(ctx, topic, func() error {
		if _, err := c.leaders.Find(ctx, topic, int32(partitions-1)); err == nil { // It is usually cached.
			return nil
		}
		if now, err := c.leaders.Refresh(ctx, topic); err != nil || len(now.Partitions) >= partitions {
			return err
		}
		answers, err := c.admin.UpdatePartitions(ctx, partitions, topic)
		return cmp.Or(err, ops.Refused(answers[topic].Err, answers[topic].ErrMessage))
	})
}
