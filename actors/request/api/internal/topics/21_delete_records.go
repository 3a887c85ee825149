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
//	1    throttling after the answer
//	2    flexible
//
// A timeout of 0 is for clients that do not want to wait for other replicas. Kafka's leader has moved the
// start of its own log by then and says so. Here nothing moves before it is committed, so these requests wait
// as long as they may.
//
// Offset -1 stands for the high watermark. The answer is the log start offset once the change is committed;
// the files go later. A partition that is named twice is asked for the last offset, as in Kafka.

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
	l := common.NewClusterView(env)
	places := make(map[topicPartition]int)
	for _, topic := range body.Topics {
		refusal := env.Refusal(client, acl.Delete, acl.Topic(topic.Topic))
		if refusal == protocol.None {
			refusal = undeletable(l, topic.Topic)
		}
		for _, p := range topic.Partitions {
			key := topicPartition{topic.Topic, p.Partition}
			place, again := places[key]
			if !again {
				place = len(task.Items)
				places[key] = place
				task.keys, task.Items = append(task.keys, key), append(task.Items, common.Proposal{})
			}
			task.Items[place] = deletion(l, key, p.Offset, refusal)
		}
	}
	return task
}

// undeletable returns why no records of an existing topic may be deleted, None if they may.
func undeletable(l common.ClusterView, name string) protocol.Code {
	topic := l.Image.Topic(name)
	switch {
	case topic == nil:
		return protocol.None // its partitions do not exist either, which is said of each
	case image.IsInternal(name):
		return protocol.InvalidTopicException
	case !kafkaconfig.EffectiveTopic(l.Env.Layers(l.Image, topic)).Delete:
		return protocol.PolicyViolation
	}
	return protocol.None
}

// deletion returns the proposal for one partition. That this broker leads it is for the Raft group to say.
func deletion(l common.ClusterView, key topicPartition, offset int64, refusal protocol.Code) common.Proposal {
	replica, code := l.Replica(key.topic, key.index)
	switch {
	case refusal == protocol.TopicAuthorizationFailed:
		return common.RejectedProposal(refusal)
	case code == protocol.UnknownTopicOrPartition:
		return common.RejectedProposal(code)
	case refusal == protocol.InvalidTopicException:
		return common.RejectedProposal(refusal)
	case code != protocol.None:
		return common.RejectedProposal(code)
	case refusal != protocol.None && replica.Leadership().Node == l.Env.NodeID:
		return common.RejectedProposal(refusal)
	}
	return common.Proposal{Replica: replica, Request: partition.DeleteRecords{Offset: protocol.Offset(offset)}}
}

// recordDeletion is the task of a DeleteRecords request. keys[i] belongs to items[i].
type recordDeletion struct {
	common.ProposalTask
	keys []topicPartition
}

// Response implements call.Task. Partitions of one topic stand together.
func (d *recordDeletion) Response() kmsg.Response {
	response := kmsg.NewPtrDeleteRecordsResponse()
	places := make(map[string]int)
	for i, key := range d.keys {
		place, known := places[key.topic]
		if !known {
			place = len(response.Topics)
			places[key.topic] = place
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
		topic := &response.Topics[place]
		topic.Partitions = append(topic.Partitions, answer)
	}
	return response
}
