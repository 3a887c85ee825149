package imports

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Requests are retried with exponential backoff for retryTimeout, which covers a leader election, a node
// restart or the clearing of a full disk.
const (
	retryTimeout = 2 * time.Minute
	minBackoff   = 20 * time.Millisecond
	maxBackoff   = 2 * time.Second
)

// cluster is a client of the source or the target cluster, with cached partition leaders.
type cluster struct {
	role   string // in errors: "the source"
	client *kgo.Client
	admin  *kadm.Client

	mu     sync.Mutex
	topics kadm.TopicDetails // cached metadata
	ids    map[string]kadm.TopicID
}

// errRecreated is returned when a topic is deleted and created again during the import.
var errRecreated = errors.New("the topic was deleted and made anew meanwhile: run the command again")

// checkTopicID verifies that a topic still has the id first seen. It detects nothing on a cluster without
// ids.
func (c *cluster) checkTopicID(topic string, id kadm.TopicID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, found := c.ids[topic]; found && known != id {
		return fmt.Errorf("%s, topic %s: %w", c.role, topic, errRecreated)
	}
	c.ids[topic] = id
	return nil
}

// topicPartition identifies a partition.
type topicPartition struct {
	topic  string
	number int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

func connect(s *session.Session, role string) (*cluster, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	// franz-go treats EOF on a new connection as a TLS or SASL misconfiguration, and does not retry. The
	// first client has shown that both are correct, so a second client may retry.
	if retrying, err := s.Client(kgo.AlwaysRetryEOF()); err == nil {
		client = retrying
	}
	return newCluster(client, role), nil
}

func newCluster(client *kgo.Client, role string) *cluster {
	return &cluster{
		role: role, client: client, admin: kadm.NewClient(client),
		topics: kadm.TopicDetails{}, ids: map[string]kadm.TopicID{},
	}
}

// uncached has kadm ask the cluster for metadata. Its cache may lack new partitions, or have deleted topics.
func uncached(ctx context.Context) context.Context { return kadm.WithAuthorizedOps(ctx) }

// find returns the metadata of a topic, from the cache if possible.
func (c *cluster) find(ctx context.Context, name string) (kadm.TopicDetail, error) {
	c.mu.Lock()
	found, known := c.topics[name]
	c.mu.Unlock()
	if known {
		return found, nil
	}
	all, err := c.admin.ListTopics(uncached(ctx), name)
	if err != nil {
		return found, err
	}
	if found = all[name]; found.Err != nil {
		return found, found.Err
	}
	if err := c.checkTopicID(name, found.ID); err != nil {
		return found, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.topics[name] = found
	return found, nil
}

func (c *cluster) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.topics, name)
}

// atLeader calls ask with the leader of a partition, and retries for up to retryTimeout.
func (c *cluster) atLeader(
	ctx context.Context, at topicPartition, ask func(*kgo.Broker, kadm.TopicID) error,
) error {
	return c.retry(ctx, at.topic, func(topic kadm.TopicDetail) error {
		leader, there := topic.Partitions[at.number]
		if !there {
			return kerr.UnknownTopicOrPartition // it is new, and not all nodes have heard of it
		}
		if leader.Err != nil {
			return leader.Err
		}
		return ask(c.client.Broker(int(leader.Leader)), topic.ID)
	})
}

// retry calls try with a topic's metadata, which it refreshes after each retriable error.
func (c *cluster) retry(ctx context.Context, topic string, try func(kadm.TopicDetail) error) error {
	err := retry(ctx, func() error {
		found, err := c.find(ctx, topic)
		if err != nil {
			return err
		}
		return try(found)
	}, func() { c.forget(topic) })
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%s, topic %s: %w", c.role, topic, err)
	}
	return err
}

// retry calls try until it succeeds, fails permanently or exceeds retryTimeout. It calls failed before each
// retry.
func retry(ctx context.Context, try func() error, failed func()) error {
	for began, wait := time.Now(), minBackoff; ; wait = min(2*wait, maxBackoff) {
		err := try()
		if err == nil || ctx.Err() != nil || isFinal(err) || time.Since(began) > retryTimeout {
			return err
		}
		failed()
		if err := pause(ctx, wait); err != nil {
			return err
		}
	}
}

// isFinal reports whether err is not retriable.
func isFinal(err error) bool {
	if refused, ok := errors.AsType[*kerr.Error](err); ok {
		return !refused.Retriable
	}
	return errors.Is(err, errMisplaced) || errors.Is(err, errRecreated)
}

func pause(ctx context.Context, length time.Duration) error {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// fetched is one partition of a Fetch response.
type fetched struct {
	records []byte // whole batches; the last one may be cut off
	aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction
}

// fetchWait is how long a leader may wait for records, which it may have to read from tiered storage.
const fetchWait = 5 * time.Second

// fetch reads committed records from an offset on, at most so many bytes, but one batch at least. Callers ask
// only for offsets that the log has, so an empty answer is asked for again: the records are on their way from
// tiered storage, or a quota holds them back. The error is kerr.OffsetOutOfRange if the log begins later or
// ends earlier.
func (c *cluster) fetch(
	ctx context.Context, at topicPartition, from protocol.Offset, bytes int32,
) (fetched, error) {
	var found fetched
	err := c.atLeader(ctx, at, func(leader *kgo.Broker, id kadm.TopicID) error {
		part := kmsg.NewFetchRequestTopicPartition()
		part.Partition, part.FetchOffset, part.PartitionMaxBytes = at.number, int64(from), bytes
		topic := kmsg.NewFetchRequestTopic()
		topic.Topic, topic.TopicID, topic.Partitions = at.topic, id, append(topic.Partitions, part)
		req := kmsg.NewPtrFetchRequest()
		req.MinBytes, req.MaxWaitMillis = 1, int32(fetchWait.Milliseconds())
		req.MaxBytes, req.IsolationLevel, req.Topics = bytes, 1, append(req.Topics, topic)
		response, err := leader.Request(ctx, req)
		if err != nil {
			return err
		}
		answer := response.(*kmsg.FetchResponse)
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return err
		}
		if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
			return errors.New("the answer to a fetch lacks the partition")
		}
		one := &answer.Topics[0].Partitions[0]
		found = fetched{one.RecordBatches, one.AbortedTransactions}
		if one.ErrorCode == 0 && len(found.records) == 0 {
			return fmt.Errorf("partition %d: nothing comes from offset %d on", at.number, from)
		}
		return kerr.ErrorForCode(one.ErrorCode)
	})
	return found, err
}

// These are the special timestamps of ListOffsets.
const (
	logEnd   = -1
	logStart = -2
)

// offset asks where the log of a partition begins or ends.
func (c *cluster) offset(ctx context.Context, at topicPartition, which int64) (protocol.Offset, error) {
	found := protocol.NoOffset
	err := c.atLeader(ctx, at, func(leader *kgo.Broker, _ kadm.TopicID) error {
		part := kmsg.NewListOffsetsRequestTopicPartition()
		part.Partition, part.Timestamp = at.number, which
		topic := kmsg.NewListOffsetsRequestTopic()
		topic.Topic, topic.Partitions = at.topic, append(topic.Partitions, part)
		req := kmsg.NewPtrListOffsetsRequest()
		req.ReplicaID, req.Topics = -1, append(req.Topics, topic)
		response, err := leader.Request(ctx, req)
		if err != nil {
			return err
		}
		answer := response.(*kmsg.ListOffsetsResponse)
		if len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 {
			return errors.New("the answer to a question for offsets lacks the partition")
		}
		one := &answer.Topics[0].Partitions[0]
		found = protocol.Offset(one.Offset)
		return kerr.ErrorForCode(one.ErrorCode)
	})
	return found, err
}

// errMisplaced is returned when a batch's offset is not the log end offset. Some or all batches of the
// request may have been written.
var errMisplaced = errors.New("the log does not end where the batch belongs")

// produceTimeout is how long the leader may wait for replication.
const produceTimeout = 30 * time.Second

// write appends batches at their explicit offsets. After an error, some of them may have been written.
func (c *cluster) write(ctx context.Context, at topicPartition, batches []batch.Batch) error {
	return c.atLeader(ctx, at, func(leader *kgo.Broker, id kadm.TopicID) error {
		answers, err := produce(ctx, leader, id, at.topic, at.number, batches)
		if err != nil {
			return err
		}
		for i, one := range answers {
			err := kerr.ErrorForCode(one.ErrorCode)
			offset, _ := batches[i].Place()
			switch {
			case errors.Is(err, kerr.OffsetOutOfRange):
				return errMisplaced
			case err != nil && one.ErrorMessage != nil:
				return ops.Refused(err, *one.ErrorMessage)
			case err != nil:
				return err
			case one.BaseOffset != int64(offset):
				return fmt.Errorf("offset %d instead of %d: %w", one.BaseOffset, offset, errMisplaced)
			}
		}
		return nil
	})
}

// produce sends batches for one partition in one request, and returns the answer to each.
func produce(
	ctx context.Context, leader *kgo.Broker, id kadm.TopicID, name string, number int32, batches []batch.Batch,
) ([]kmsg.ProduceResponseTopicPartition, error) {
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic, topic.TopicID = name, id
	for _, one := range batches {
		part := kmsg.NewProduceRequestTopicPartition()
		part.Partition, part.Records = number, one
		topic.Partitions = append(topic.Partitions, part)
	}
	req := kmsg.NewPtrProduceRequest()
	req.Acks, req.TimeoutMillis, req.Topics = -1, int32(produceTimeout.Milliseconds()), append(req.Topics, topic)
	response, err := leader.Request(ctx, req)
	if err != nil {
		return nil, err
	}
	answer := response.(*kmsg.ProduceResponse)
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
	err := c.atLeader(ctx, topicPartition{topic, 0}, func(leader *kgo.Broker, id kadm.TopicID) error {
		answer, err := produce(ctx, leader, id, topic, 0, []batch.Batch{damaged})
		if err != nil {
			return err
		}
		switch err := kerr.ErrorForCode(answer[0].ErrorCode); {
		case errors.Is(err, kerr.CorruptMessage):
			probeErr = nil
		case errors.Is(err, kerr.InvalidRecord):
			probeErr = errUnsupported
		default:
			return err
		}
		return nil
	})
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return fmt.Errorf("copying records with their offsets takes ClusterAction on the new cluster: %w", err)
	}
	return errors.Join(err, probeErr)
}

// addPartitions gives a topic as many partitions as the source has.
func (c *cluster) addPartitions(ctx context.Context, topic string, partitions int) error {
	return c.retry(ctx, topic, func(now kadm.TopicDetail) error {
		if len(now.Partitions) >= partitions {
			return nil
		}
		answers, err := c.admin.UpdatePartitions(ctx, partitions, topic)
		if err == nil {
			err = answers.Error()
		}
		c.forget(topic)
		return err
	})
}
