package topics

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeTopicPartitions, version 0 (KIP-966)
//
// The response is one page of topic metadata, ordered by topic name, with a cursor for the next page. A
// request without topics asks for all. The lists of eligible leader replicas (ELR) are always empty, because
// Raft never elects a replica that lacks committed records.
func DescribeTopicPartitions(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.DescribeTopicPartitionsRequest)
	d := &partitionDescriber{ClusterView: common.NewClusterView(env), client: client, request: body}
	if d.malformed() {
		return d.refused()
	}
	limit := env.Layers(d.Image, nil).BrokerInt(kafkaconfig.RequestPartitionLimit)
	d.remaining = int(max(min(limit, int64(body.ResponsePartitionLimit)), 1))
	d.response = kmsg.NewPtrDescribeTopicPartitionsResponse()
	d.describe()
	return d.response
}

// partitionDescriber builds one page.
type partitionDescriber struct {
	common.ClusterView
	client    request.Client
	request   *kmsg.DescribeTopicPartitionsRequest
	response  *kmsg.DescribeTopicPartitionsResponse
	remaining int // partitions that still fit
}

// malformed reports whether the cursor is invalid: it points before the first partition or to a topic that
// the client does not ask for.
func (d *partitionDescriber) malformed() bool {
	cursor := d.request.Cursor
	if cursor == nil {
		return false
	}
	asked := len(d.request.Topics) == 0 || slices.ContainsFunc(d.request.Topics,
		func(t kmsg.DescribeTopicPartitionsRequestTopic) bool { return t.Topic == cursor.Topic })
	return cursor.Partition < 0 || !asked
}

func (d *partitionDescriber) refused() kmsg.Response {
	response := kmsg.NewPtrDescribeTopicPartitionsResponse()
	for _, topic := range d.request.Topics {
		response.Topics = append(response.Topics, d.failure(topic.Topic, protocol.InvalidRequest))
	}
	return response
}

func (d *partitionDescriber) failure(name string, code protocol.Code,
) kmsg.DescribeTopicPartitionsResponseTopic {
	answer := kmsg.NewDescribeTopicPartitionsResponseTopic()
	answer.Topic, answer.ErrorCode, answer.IsInternal = &name, int16(code), image.IsInternal(name)
	return answer
}

// describe adds topics until the page is full.
func (d *partitionDescriber) describe() {
	if len(d.request.Topics) > 0 {
		for _, name := range d.names() {
			if !d.add(name, d.Image.Topic(name)) {
				return
			}
		}
		return
	}
	for topic := range d.Image.TopicsFrom(d.start()) {
		if !d.Env.May(d.client, acl.Describe, acl.Topic(topic.Name)) {
			continue
		}
		if !d.add(topic.Name, topic) {
			return
		}
	}
}

// start returns the topic at which the page begins.
func (d *partitionDescriber) start() string {
	if d.request.Cursor == nil {
		return ""
	}
	return d.request.Cursor.Topic
}

// names returns the wanted topics from the cursor on, in order, each once.
func (d *partitionDescriber) names() []string {
	var names []string
	for _, topic := range d.request.Topics {
		if topic.Topic >= d.start() {
			names = append(names, topic.Topic)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// add appends as many partitions of a topic as fit on the page, and reports whether the page can go on.
func (d *partitionDescriber) add(name string, topic *image.Topic) bool {
	if d.remaining == 0 {
		d.next(name, 0)
		return false
	}
	if refused := d.Env.Refusal(d.client, acl.Describe, acl.Topic(name)); refused != protocol.None {
		d.response.Topics = append(d.response.Topics, d.failure(name, refused))
		return true
	}
	if topic == nil {
		code := protocol.UnknownTopicOrPartition
		switch {
		case name == "": // as Kafka answers it
			code = protocol.UnknownServerError
		case image.InvalidTopicName(name) != "":
			code = protocol.InvalidTopicException
		}
		answer := d.failure(name, code)
		if name != "" {
			answer.AuthorizedOperations = d.Env.Operations(d.client, common.TopicOperations, acl.Topic(name))
		}
		d.response.Topics = append(d.response.Topics, answer)
		return true
	}
	first := 0
	if cursor := d.request.Cursor; cursor != nil && cursor.Topic == name {
		first = min(int(cursor.Partition), len(topic.Partitions))
	}
	last := min(first+d.remaining, len(topic.Partitions))
	d.response.Topics = append(d.response.Topics, d.topicResult(topic, first, last))
	d.remaining -= last - first
	if last < len(topic.Partitions) {
		d.next(name, last)
		return false
	}
	return true
}

func (d *partitionDescriber) next(topic string, partition int) {
	cursor := kmsg.NewDescribeTopicPartitionsResponseNextCursor()
	cursor.Topic, cursor.Partition = topic, int32(partition)
	d.response.NextCursor = &cursor
}

func (d *partitionDescriber) topicResult(t *image.Topic, first, last int,
) kmsg.DescribeTopicPartitionsResponseTopic {
	answer := kmsg.NewDescribeTopicPartitionsResponseTopic()
	answer.Topic, answer.TopicID, answer.IsInternal = &t.Name, t.ID, t.Internal()
	answer.AuthorizedOperations = d.Env.Operations(d.client, common.TopicOperations, acl.Topic(t.Name))
	local := d.LocalTopic(t)
	for _, partition := range t.Partitions[first:last] {
		at := d.PartitionInfo(partition, local, d.client.Listener)
		one := kmsg.NewDescribeTopicPartitionsResponseTopicPartition()
		one.Partition, one.LeaderID, one.LeaderEpoch = partition.Index, at.Leader, at.LeaderEpoch
		one.Replicas, one.ISR, one.OfflineReplicas = at.Replicas, at.ISR, at.Offline
		one.EligibleLeaderReplicas, one.LastKnownELR = []int32{}, []int32{}
		if d.LeaderError(at.Leader, d.client.Listener) != protocol.None {
			one.LeaderID = common.NoLeader
		}
		answer.Partitions = append(answer.Partitions, one)
	}
	return answer
}
