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

	"github.com/chronik-go/chronik/actors/admin/client/ops"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// How long a cluster may fail to answer for a partition: a new leader, a full disk that somebody clears, a
// node that starts again. In between it is asked again and again.
const (
	patience   = 2 * time.Minute
	firstPause = 20 * time.Millisecond
	mostPause  = 2 * time.Second
)

// cluster is one of the two, with the leaders of its partitions.
type cluster struct {
	role   string // in errors: "the source"
	client *kgo.Client
	admin  *kadm.Client

	mu     sync.Mutex
	topics kadm.TopicDetails // as they were found last
	ids    map[string]kadm.TopicID
}

// errAnew says that a topic is not the one that the import began with.
var errAnew = errors.New("the topic was deleted and made anew meanwhile: run the command again")

// same makes sure that a topic is the one that was found first. Without ids nobody can tell.
func (c *cluster) same(topic string, id kadm.TopicID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, found := c.ids[topic]; found && known != id {
		return fmt.Errorf("%s, topic %s: %w", c.role, topic, errAnew)
	}
	c.ids[topic] = id
	return nil
}

// place is one partition.
type place struct {
	topic  string
	number int32
}

func (p place) String() string { return fmt.Sprintf("%s-%d", p.topic, p.number) }

func connect(s *session.Session, role string) (*cluster, error) {
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	// The library takes a new connection that is cut for a mistake in TLS or the login, and gives up. The first
	// client has shown that both are right, so a second one may retry.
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

// find asks for a topic, unless it is known.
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
	if err := c.same(name, found.ID); err != nil {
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

// atLeader sends a request about a partition to its leader, and again until the cluster answers or patience
// ends.
func (c *cluster) atLeader(ctx context.Context, at place, ask func(*kgo.Broker, kadm.TopicID) error) error {
	return c.patiently(ctx, at.topic, func(topic kadm.TopicDetail) error {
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

// patiently does something with a topic, and again until it succeeds, cannot, or patience ends.
func (c *cluster) patiently(ctx context.Context, topic string, try func(kadm.TopicDetail) error) error {
	err := patiently(ctx, func() error {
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

// patiently calls try until it succeeds, cannot, or patience ends; failed comes before each other time.
func patiently(ctx context.Context, try func() error, failed func()) error {
	for began, wait := time.Now(), firstPause; ; wait = min(2*wait, mostPause) {
		err := try()
		if err == nil || ctx.Err() != nil || isFinal(err) || time.Since(began) > patience {
			return err
		}
		failed()
		if err := pause(ctx, wait); err != nil {
			return err
		}
	}
}

// isFinal tells whether asking again is in vain.
func isFinal(err error) bool {
	if refused, ok := errors.AsType[*kerr.Error](err); ok {
		return !refused.Retriable
	}
	return errors.Is(err, errMisplaced) || errors.Is(err, errAnew)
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

// fetched is what a leader has brought of a partition.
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
func (c *cluster) fetch(ctx context.Context, at place, from protocol.Offset, bytes int32) (fetched, error) {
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

// The offsets that a leader can be asked for.
const (
	logEnd   = -1
	logStart = -2
)

// offset asks where the log of a partition begins or ends.
func (c *cluster) offset(ctx context.Context, at place, which int64) (protocol.Offset, error) {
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

// errMisplaced says that the next offset of the log is another one than that of the first batch. Some or all
// of the batches may have been written.
var errMisplaced = errors.New("the log does not end where the batch belongs")

// answerTime is how long a leader may take for the copies of what it is sent.
const answerTime = 30 * time.Second

// write appends batches that say where they belong. After any error a part of them may have been written.
func (c *cluster) write(ctx context.Context, at place, batches []batch.Batch) error {
	return c.atLeader(ctx, at, func(leader *kgo.Broker, id kadm.TopicID) error {
		answers, err := produce(ctx, leader, id, at.topic, at.number, batches)
		if err != nil {
			return err
		}
		for i, one := range answers {
			err := kerr.ErrorForCode(one.ErrorCode)
			place, _ := batches[i].Place()
			switch {
			case errors.Is(err, kerr.OffsetOutOfRange):
				return errMisplaced
			case err != nil && one.ErrorMessage != nil:
				return ops.Refused(err, *one.ErrorMessage)
			case err != nil:
				return err
			case one.BaseOffset != int64(place):
				return fmt.Errorf("offset %d instead of %d: %w", one.BaseOffset, place, errMisplaced)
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
	req.Acks, req.TimeoutMillis, req.Topics = -1, int32(answerTime.Milliseconds()), append(req.Topics, topic)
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

// errUnable says that a cluster cannot keep the offsets of what is copied.
var errUnable = errors.New("the new cluster is no Chronik, or an older one: it cannot keep the offsets of " +
	"copied records. Nothing was copied")

// probe finds out whether the cluster takes batches that say where they belong, and takes them from this
// user. It sends one whose checksum is wrong, which nobody writes: Kafka refuses it for its offset before it
// looks at that.
func (c *cluster) probe(ctx context.Context, topic string) error {
	damaged := batch.Filler(0, 0, 0)
	damaged.SetPlace(0)
	damaged[batch.HeaderSize-1] ^= 1
	var verdict error
	err := c.atLeader(ctx, place{topic, 0}, func(leader *kgo.Broker, id kadm.TopicID) error {
		answer, err := produce(ctx, leader, id, topic, 0, []batch.Batch{damaged})
		if err != nil {
			return err
		}
		switch err := kerr.ErrorForCode(answer[0].ErrorCode); {
		case errors.Is(err, kerr.CorruptMessage):
			verdict = nil
		case errors.Is(err, kerr.InvalidRecord):
			verdict = errUnable
		default:
			return err
		}
		return nil
	})
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return fmt.Errorf("copying records with their offsets takes ClusterAction on the new cluster: %w", err)
	}
	return errors.Join(err, verdict)
}

// widen gives a topic as many partitions as the source has.
func (c *cluster) widen(ctx context.Context, topic string, partitions int) error {
	return c.patiently(ctx, topic, func(now kadm.TopicDetail) error {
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
