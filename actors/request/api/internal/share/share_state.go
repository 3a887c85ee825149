package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// stateTask is the task of a request about the durable state of share-partitions. Each partition has its
// own outcome. Only brokers may send such requests. In Kafka they go to the share coordinator; here they go
// to the leader of the partition, whose log holds the state.
type stateTask struct {
	common.ProposalTask
	view    common.ClusterView
	group   string
	refused protocol.Code
	respond func(next func() stateResult) kmsg.Response
}

// stateResult is the outcome for one partition.
type stateResult struct {
	code    int16
	message *string // nil on success
	result  any     // of package partition
}

func newStateTask(env *request.Env, client request.Client, group string) *stateTask {
	s := &stateTask{view: common.NewClusterView(env), group: group}
	s.Env, s.Timeout = env, env.Settings.RequestTimeout
	switch {
	case !env.May(client, acl.ClusterAction, acl.Cluster):
		s.refused = env.Refusal(client, acl.ClusterAction, acl.Cluster)
	case s.view.Image.Feature(features.ShareVersion) == 0:
		s.refused = protocol.UnsupportedVersion
	case group == "":
		s.refused = protocol.InvalidRequest
	}
	return s
}

// ask adds the proposal for one partition. epoch is the leader epoch that the sender knows, or NoLeaderEpoch
// if the request has none.
func (s *stateTask) ask(topic [16]byte, index int32, epoch protocol.LeaderEpoch, question any) {
	s.Items = append(s.Items, s.question(topic, index, epoch, question))
}

func (s *stateTask) question(id [16]byte, index int32, epoch protocol.LeaderEpoch, question any,
) common.Proposal {
	if s.refused != protocol.None {
		return common.RejectedProposal(s.refused)
	}
	topic := s.view.Image.TopicByID(id)
	if topic == nil {
		return common.RejectedProposal(protocol.UnknownTopicOrPartition)
	}
	replica, code := s.view.Replica(topic.Name, index)
	if code == protocol.None {
		_, code = s.view.CheckLeader(replica, epoch, false)
	}
	if code != protocol.None {
		return common.RejectedProposal(code)
	}
	return common.Proposal{Replica: replica, Request: question}
}

// Answer implements call.Task. If the state was reset or deleted, the local share-partition actor is told to
// reload it.
func (s *stateTask) Answer(q *call.Questions, reply any) {
	s.ProposalTask.Answer(q, reply)
	proposed, is := reply.(group.Proposed)
	if !is {
		return
	}
	inited, begins := proposed.Result.(partition.SharesInited)
	_, deleted := proposed.Result.(partition.SharesDeleted)
	if deleted || begins && !inited.Before {
		s.reload(s.Item(proposed.Token).Replica)
	}
}

func (s *stateTask) reload(replica *partition.Replica) {
	s.Env.Shares.Tell(sharepartition.Reload{Key: sharepartition.Key{
		Group: s.group, Topic: replica.TopicID, Partition: replica.Partition,
	}})
}

// Response implements call.Task.
func (s *stateTask) Response() kmsg.Response {
	next := 0
	return s.respond(func() stateResult {
		item := &s.Items[next]
		next++
		if item.Code == protocol.None {
			return stateResult{result: item.Result}
		}
		return stateResult{code: int16(item.Code), message: new(item.Code.String())}
	})
}
