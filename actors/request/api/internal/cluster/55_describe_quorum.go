package cluster

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeQuorum, versions 0-2 (KIP-595)
//
//	1    the last fetch and last caught-up timestamps of each replica (KIP-836)
//	2    directory ids, error messages, addresses of the voters (KIP-853)
//
// The request describes the quorum of the metadata log, which Kafka calls partition 0 of __cluster_metadata;
// offsets are indexes of that log. Any broker serves the request by querying the controller. Every version is
// flexible.

// quorumListener is what Kafka calls the listener of the voters.
const quorumListener = "CONTROLLER"

// DescribeQuorum handles DescribeQuorum requests.
func DescribeQuorum(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	return &quorumDescription{env: env, client: client, request: r.Body.(*kmsg.DescribeQuorumRequest)}
}

// quorumDescription is the task of a DescribeQuorum request.
type quorumDescription struct {
	env     *request.Env
	client  request.Client
	request *kmsg.DescribeQuorumRequest
	answer  metadata.QuorumDescribed
	done    bool
}

// named reports whether the request asks for the metadata log and nothing else.
func (d *quorumDescription) named() bool {
	topics := d.request.Topics
	return len(topics) == 1 && topics[0].Topic == image.MetadataTopic &&
		len(topics[0].Partitions) == 1 && topics[0].Partitions[0].Partition == 0
}

// Start implements call.Task.
func (d *quorumDescription) Start(q *call.Questions) {
	if !d.named() {
		return
	}
	q.Ask(d.env.Metadata, func(replyTo kit.Address, token uint64) kit.Request {
		return metadata.DescribeQuorum{ReplyTo: replyTo, Token: token}
	})
}

// Answer implements call.Task.
func (d *quorumDescription) Answer(_ *call.Questions, reply any) {
	if described, is := reply.(metadata.QuorumDescribed); is {
		d.answer, d.done = described, true
	}
}

// Deadline implements call.Task.
func (d *quorumDescription) Deadline() time.Duration { return d.env.Settings.RequestTimeout }

// Response implements call.Task.
func (d *quorumDescription) Response() kmsg.Response {
	response := kmsg.NewPtrDescribeQuorumResponse()
	if !d.named() {
		d.refuse(response, protocol.UnknownTopicOrPartition)
		return response
	}
	err := d.answer.Err
	if !d.done {
		err = common.ErrTimedOut
	}
	if err != nil {
		response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		return response
	}
	quorum := &d.answer.Quorum
	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.LeaderID, partition.LeaderEpoch = quorum.Leader, int32(quorum.Epoch)
	partition.HighWatermark = int64(quorum.HighWatermark)
	partition.CurrentVoters = quorumReplicas(quorum.Voters)
	partition.Observers = quorumReplicas(quorum.Observers)
	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic = image.MetadataTopic
	topic.Partitions = append(topic.Partitions, partition)
	response.Topics = append(response.Topics, topic)
	response.Nodes = d.nodes(quorum.Voters)
	return response
}

// refuse answers every partition of the request with a code.
func (d *quorumDescription) refuse(response *kmsg.DescribeQuorumResponse, code protocol.Code) {
	for i := range d.request.Topics {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = d.request.Topics[i].Topic
		for _, p := range d.request.Topics[i].Partitions {
			one := kmsg.NewDescribeQuorumResponseTopicPartition()
			one.Partition, one.ErrorCode = p.Partition, int16(code)
			topic.Partitions = append(topic.Partitions, one)
		}
		response.Topics = append(response.Topics, topic)
	}
}

func quorumReplicas(members []metadata.QuorumMember) []kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	states := make([]kmsg.DescribeQuorumResponseTopicPartitionReplicaState, 0, len(members))
	for _, member := range members {
		one := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		one.ReplicaID, one.ReplicaDirectoryID, one.LogEndOffset = member.Node, member.Directory, int64(member.End)
		one.LastFetchTimestamp = millisOrUnknown(member.LastFetch)
		one.LastCaughtUpTimestamp = millisOrUnknown(member.CaughtUpAt)
		states = append(states, one)
	}
	return states
}

func millisOrUnknown(at time.Time) int64 {
	if at.IsZero() {
		return -1
	}
	return at.UnixMilli()
}

// nodes returns the addresses of the voters for clients. Among themselves the voters do not speak Kafka's
// protocol, so their other addresses are useless to clients.
func (d *quorumDescription) nodes(voters []metadata.QuorumMember) []kmsg.DescribeQuorumResponseNode {
	current := d.env.Image()
	var nodes []kmsg.DescribeQuorumResponseNode
	for _, voter := range voters {
		one := kmsg.NewDescribeQuorumResponseNode()
		one.NodeID = voter.Node
		if broker := current.Broker(voter.Node); broker != nil {
			if endpoint, is := broker.Endpoint(d.client.Listener); is {
				at := kmsg.NewDescribeQuorumResponseNodeListener()
				at.Name, at.Host, at.Port = quorumListener, endpoint.Host, uint16(endpoint.Port)
				one.Listeners = append(one.Listeners, at)
			}
		}
		nodes = append(nodes, one)
	}
	return nodes
}
