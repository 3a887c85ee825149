package groups

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/requests"
)

// topicLogs describes all partitions of a topic, or says why they are unknown.
type topicLogs struct {
	id         [16]byte
	partitions map[int32]*partitionLog
	err        error
}

// partitionLog holds the leader and the bounds of a partition. Each is negative if it is unknown.
type partitionLog struct {
	leader     int32
	start, end int64
}

// listLogs sets c.logs for the given topics. The functions of kadm do not serve here: they omit internal
// topics and partitions whose leader fails, and fail altogether if the user may not describe one topic.
func (c *cluster) listLogs(topics []string) error {
	c.logs = make(map[string]topicLogs, len(topics))
	request, missing := kmsg.NewPtrMetadataRequest(), errors.New("the cluster does not describe the topic")
	for _, topic := range topics {
		if c.session.Lacks(acl.Describe, acl.Topic(topic)) {
			c.logs[topic] = topicLogs{err: kerr.TopicAuthorizationFailed}
			continue
		}
		c.logs[topic] = topicLogs{err: missing}
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	}
	if len(request.Topics) == 0 {
		return nil
	}
	response, err := c.client.RequestCachedMetadata(c.ctx, request, 0)
	if err != nil {
		return fmt.Errorf("asking for the partitions of topics: %w", err)
	}
	for _, topic := range response.Topics {
		partitions := make(map[int32]*partitionLog, len(topic.Partitions))
		for _, one := range topic.Partitions {
			partitions[one.Partition] = &partitionLog{leader: one.Leader, start: -1, end: -1}
		}
		c.logs[valueOr(topic.Topic, "")] = topicLogs{topic.TopicID, partitions, kerr.ErrorForCode(topic.ErrorCode)}
	}
	c.listOffsets(requests.LogStart, func(log *partitionLog, offset int64) { log.start = offset })
	c.listOffsets(requests.LogEnd, func(log *partitionLog, offset int64) { log.end = offset })
	return c.ctx.Err()
}

// listOffsets calls store with the offset of each partition in c.logs whose leader answers.
func (c *cluster) listOffsets(timestamp int64, store func(*partitionLog, int64)) {
	request := requests.ListOffsets(requests.ReadUncommitted)
	for name, logs := range c.logs {
		for number, log := range logs.partitions {
			if log.leader >= 0 {
				requests.AddListed(request, name, number, timestamp)
			}
		}
	}
	if len(request.Topics) == 0 {
		return
	}
	for _, shard := range c.client.RequestSharded(c.ctx, request) {
		if shard.Err != nil {
			c.note("not all is known: %v", shard.Err)
			continue
		}
		for topic, listed := range requests.Listed(shard.Resp.(*kmsg.ListOffsetsResponse)) {
			if log := c.logs[topic].partitions[listed.Partition]; log != nil && listed.ErrorCode == 0 {
				store(log, listed.Offset)
			}
		}
	}
}
