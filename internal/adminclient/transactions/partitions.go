package transactions

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
)

// requestTimeout limits each round of requests, so that a node that hangs does not hide what the others know.
const requestTimeout = 5 * time.Second

// cluster sends the requests about transactions.
type cluster struct {
	session *ops.Session
	client  *kgo.Client
}

func connect(s *ops.Session) (cluster, error) {
	client, err := s.Client()
	return cluster{s, client}, err
}

func (c cluster) requestSharded(request kmsg.Request) []kgo.ResponseShard {
	ctx, cancel := context.WithTimeout(c.session.Context, requestTimeout)
	defer cancel()
	return c.client.RequestSharded(ctx, request)
}

type topicPartition struct {
	topic     string
	partition int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.partition) }

func (p topicPartition) compare(other topicPartition) int {
	return cmp.Or(cmp.Compare(p.topic, other.topic), cmp.Compare(p.partition, other.partition))
}

// partitionState is what the leader of a partition says about its transactions.
type partitionState struct {
	lastStable, end int64
	open            []openTransaction
	err             error // why open is unknown
}

// isBlocked reports whether an open transaction holds records back.
func (p *partitionState) isBlocked() bool { return p.lastStable < p.end }

// openTransaction is a transaction as one partition knows it.
type openTransaction struct {
	topicPartition
	leader   int32
	producer kmsg.DescribeProducersResponseTopicPartitionActiveProducer
}

// scan returns the state of the partitions whose leaders answer, and an error if some are missing.
func (c cluster) scan(partitions map[string][]int32) (map[topicPartition]*partitionState, error) {
	// The end is read first. A last stable offset that is read later and is lower proves an open transaction.
	ends, endErr := c.listEnds(partitions, requests.ReadUncommitted)
	answered := map[string][]int32{}
	for p := range ends {
		answered[p.topic] = append(answered[p.topic], p.partition)
	}
	stable, stableErr := c.listEnds(answered, requests.ReadCommitted)
	states, blocked := make(map[topicPartition]*partitionState, len(stable)), []topicPartition{}
	for p, offset := range stable {
		states[p] = &partitionState{lastStable: offset, end: max(offset, ends[p])}
		if states[p].isBlocked() {
			blocked = append(blocked, p)
		}
	}
	open, failed := c.describeProducers(blocked)
	for _, p := range blocked {
		states[p].open, states[p].err = open[p], failed[p]
	}
	return states, cmp.Or(endErr, stableErr)
}

// listEnds returns the end of each partition at an isolation level, and an error if some are missing.
func (c cluster) listEnds(partitions map[string][]int32, isolation int8,
) (ends map[topicPartition]int64, err error) {
	request := requests.ListOffsets(isolation)
	for name, numbers := range partitions {
		if len(numbers) == 0 || c.session.Lacks(acl.Describe, acl.Topic(name)) {
			continue
		}
		for _, number := range numbers {
			requests.AddListed(request, name, number, requests.LogEnd)
		}
	}
	if len(request.Topics) == 0 {
		return nil, nil
	}
	ends = map[topicPartition]int64{}
	for _, shard := range c.requestSharded(request) {
		if shard.Err != nil {
			err = shard.Err
			continue
		}
		for topic, answer := range requests.Listed(shard.Resp.(*kmsg.ListOffsetsResponse)) {
			p := topicPartition{topic, answer.Partition}
			if refused := kerr.ErrorForCode(answer.ErrorCode); refused != nil {
				err = fmt.Errorf("%v: %w", p, refused)
			} else if answer.Offset >= 0 {
				ends[p] = answer.Offset
			}
		}
	}
	return ends, err
}

// describeProducers returns the open transactions of each partition, or why they are unknown.
func (c cluster) describeProducers(partitions []topicPartition,
) (open map[topicPartition][]openTransaction, failed map[topicPartition]error) {
	open, failed = map[topicPartition][]openTransaction{}, map[topicPartition]error{}
	byTopic := map[string][]int32{}
	for _, p := range partitions {
		if c.session.Lacks(acl.Read, acl.Topic(p.topic)) {
			failed[p] = kerr.TopicAuthorizationFailed
			continue
		}
		failed[p], byTopic[p.topic] = errNoAnswer, append(byTopic[p.topic], p.partition)
	}
	if len(byTopic) == 0 {
		return open, failed
	}
	request := kmsg.NewPtrDescribeProducersRequest()
	for name, numbers := range byTopic {
		topic := kmsg.DescribeProducersRequestTopic{Topic: name, Partitions: numbers}
		request.Topics = append(request.Topics, topic)
	}
	for _, shard := range c.requestSharded(request) {
		if shard.Err != nil {
			continue
		}
		for _, topic := range shard.Resp.(*kmsg.DescribeProducersResponse).Topics {
			for _, answer := range topic.Partitions {
				p := topicPartition{topic.Topic, answer.Partition}
				failed[p] = kerr.ErrorForCode(answer.ErrorCode)
				for _, producer := range answer.ActiveProducers {
					if producer.CurrentTxnStartOffset >= 0 {
						open[p] = append(open[p], openTransaction{p, shard.Meta.NodeID, producer})
					}
				}
			}
		}
	}
	return open, failed
}
