package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// OffsetForLeaderEpoch, versions 2-4 (KIP-101, KIP-320)
//
//	2    the leader epoch that the client knows, to be checked
//	3    replica ids; throttle time since 2
//	4    flexible
//
// Consumers ask where the epoch of their last record ends, to find out whether what they have read is still
// there. An epoch that this leader does not know gets epoch and offset -1 without an error.
func OffsetForLeaderEpoch(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.OffsetForLeaderEpochRequest)
	view := common.NewClusterView(env)
	response := kmsg.NewPtrOffsetForLeaderEpochResponse()
	response.Topics = make([]kmsg.OffsetForLeaderEpochResponseTopic, 0, len(body.Topics))
	asBroker := env.May(client, acl.ClusterAction, acl.Cluster) // the API was made for brokers
	for _, topic := range body.Topics {
		answer := kmsg.NewOffsetForLeaderEpochResponseTopic()
		answer.Topic = topic.Topic
		answer.Partitions = make([]kmsg.OffsetForLeaderEpochResponseTopicPartition, len(topic.Partitions))
		refused := protocol.None
		if !asBroker {
			refused = env.Refusal(client, acl.Describe, acl.Topic(topic.Topic))
		}
		for i := range topic.Partitions {
			answer.Partitions[i] = epochEnd(view, topic.Topic, &topic.Partitions[i], refused)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

func epochEnd(view common.ClusterView, topic string, p *kmsg.OffsetForLeaderEpochRequestTopicPartition,
	refused protocol.Code,
) kmsg.OffsetForLeaderEpochResponseTopicPartition {
	answer := kmsg.NewOffsetForLeaderEpochResponseTopicPartition()
	answer.Partition = p.Partition
	if refused != protocol.None {
		answer.ErrorCode = int16(refused)
		return answer
	}
	replica, code := view.Replica(topic, p.Partition)
	if code == protocol.None {
		var s common.ReplicaState
		s, code = view.CheckLeader(replica, protocol.LeaderEpoch(p.CurrentLeaderEpoch), false)
		switch {
		case code != protocol.None:
		case !s.Leadership.Ready:
			// Not everything that is committed has been applied yet: the current end of the log would look
			// like lost records.
			code = protocol.NotLeaderOrFollower
		default:
			epoch, end := replica.EpochEnd(s.View, protocol.LeaderEpoch(p.LeaderEpoch), s.Leadership.Epoch)
			answer.LeaderEpoch, answer.EndOffset = int32(epoch), int64(end)
		}
	}
	answer.ErrorCode = int16(code)
	return answer
}
