package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DeleteRecords, versions 0-2 (KIP-107)
//
//	1    throttling after the response
//	2    flexible
//
// A timeout of 0 is for clients that do not want to wait for other replicas. A Kafka leader then reports its
// own new log start offset. Here the log start offset moves only when the change is committed, so such a
// request waits for up to the broker's request timeout.
//
// Offset -1 stands for the high watermark. The response has the log start offset after the change is
// committed; the files are deleted later. If a partition is named twice, the last offset counts, as in Kafka.

// noWatermark is the low watermark of a partition whose records were not deleted.
const noWatermark = -1

// DeleteRecords handles DeleteRecords requests.
func DeleteRecords(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.DeleteRecordsRequest)
	task := &recordDeletion{}
	task.Env, task.Timeout = env, env.Timeout(body.TimeoutMillis)
	if body.TimeoutMillis <= 0 {
		task.Timeout = env.Settings.RequestTimeout
	}
	view := common.NewClusterView(env)
	indexes := make(map[topicPartition]int)
	for _, topic := range body.Topics {
		refusal := env.Refusal(client, acl.Delete, acl.Topic(topic.Topic))
		if refusal == protocol.None {
			refusal = checkDeletable(view, topic.Topic)
		}
		for _, p := range topic.Partitions {
			key := topicPartition{topic.Topic, p.Partition}
			at, again := indexes[key]
			if !again {
				at = len(task.Items)
				indexes[key] = at
				task.keys, task.Items = append(task.keys, key), append(task.Items, common.Proposal{})
			}
			task.Items[at] = deletion(view, key, p.Offset, refusal)
		}
	}
	return task
}

// checkDeletable returns why no records of an existing topic may be deleted, None if they may.
func checkDeletable(view common.ClusterView, name string) protocol.Code {
	topic := view.Image.Topic(name)
	switch {
	case topic == nil:
		return protocol.None // Each partition is reported as unknown.
	case image.IsInternal(name):
		return protocol.InvalidTopicException
	case view.Env.GuardOf(view.Image, topic) != nil:
		return protocol.PolicyViolation
	case topic.Copy.Is(image.Importing): // A compacted topic begins where its source does.
	case !kafkaconfig.EffectiveTopic(view.Env.Layers(view.Image, topic)).Delete:
		return protocol.PolicyViolation
	}
	return protocol.None
}

// deletion returns the proposal for one partition. The Raft group checks that this broker is the leader.
func deletion(view common.ClusterView, key topicPartition, offset int64, refusal protocol.Code,
) common.Proposal {
	replica, code := view.Replica(key.topic, key.index)
	switch {
	case refusal == protocol.TopicAuthorizationFailed:
		return common.RejectedProposal(refusal)
	case code == protocol.UnknownTopicOrPartition:
		return common.RejectedProposal(code)
	case refusal == protocol.InvalidTopicException:
		return common.RejectedProposal(refusal)
	case code != protocol.None:
		return common.RejectedProposal(code)
	case refusal != protocol.None && replica.Leadership().Node == view.Env.NodeID:
		return common.RejectedProposal(refusal)
	}
	request := partition.DeleteRecords{Offset: protocol.Offset(offset), OfClient: true}
	return common.Proposal{Replica: replica, Request: request}
}

// recordDeletion is the task of a DeleteRecords request. keys[i] belongs to items[i].
type recordDeletion struct {
	common.ProposalTask
	keys []topicPartition
}

// Response implements call.Task. It groups the partitions by topic.
func (d *recordDeletion) Response() kmsg.Response {
	response := kmsg.NewPtrDeleteRecordsResponse()
	indexes := make(map[string]int)
	for i, key := range d.keys {
		at, known := indexes[key.topic]
		if !known {
			at = len(response.Topics)
			indexes[key.topic] = at
			topic := kmsg.NewDeleteRecordsResponseTopic()
			topic.Topic = key.topic
			response.Topics = append(response.Topics, topic)
		}
		answer := kmsg.NewDeleteRecordsResponseTopicPartition()
		answer.Partition, answer.LowWatermark = key.index, noWatermark
		item := &d.Items[i]
		answer.ErrorCode = int16(item.Code)
		if deleted, is := item.Result.(partition.DeletedRecords); is && item.Code == protocol.None {
			answer.LowWatermark = int64(deleted.LowWatermark)
		}
		topic := &response.Topics[at]
		topic.Partitions = append(topic.Partitions, answer)
	}
	return response
}
