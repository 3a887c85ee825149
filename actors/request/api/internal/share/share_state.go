package share

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// shareStates is the task of a request about the state of a share group in some partitions, which stand for
// themselves. Other brokers send such requests, and only they may. In Kafka they go to the coordinator of
// each share-partition; here that is the leader of the partition, whose log has the state.
type shareStates struct {
	common.ProposalTask
	view    common.ClusterView
	group   string
	refused protocol.Code
	respond func(next func() stateAnswer) kmsg.Response
}

// stateAnswer is the outcome for one partition.
type stateAnswer struct {
	code    int16
	message *string // nil if it was done
	result  any     // of package partition
}

func newShareStates(env *request.Env, client request.Client, group string) *shareStates {
	s := &shareStates{view: common.NewClusterView(env), group: group}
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

// ask adds the question to one partition. epoch is the leader epoch that the sender knows, NoLeaderEpoch if
// it does not say.
func (s *shareStates) ask(topic [16]byte, index int32, epoch protocol.LeaderEpoch, question any) {
	s.Items = append(s.Items, s.question(topic, index, epoch, question))
}

func (s *shareStates) question(id [16]byte, index int32, epoch protocol.LeaderEpoch, question any) common.Proposal {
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

// Answer implements call.Task. Whoever hands out the records of the group here hears that its state has begun
// anew, or is gone.
func (s *shareStates) Answer(q *call.Questions, reply any) {
	s.ProposalTask.Answer(q, reply)
	proposed, is := reply.(group.Proposed)
	if !is {
		return
	}
	inited, begins := proposed.Result.(partition.SharesInited)
	_, deleted := proposed.Result.(partition.SharesDeleted)
	if deleted || begins && !inited.Before {
		replica := s.Item(proposed.Token).Replica
		s.Env.Shares.Tell(sharepartition.Reload{Key: sharepartition.Key{
			Group: s.group, Topic: replica.TopicID, Partition: replica.Partition,
		}})
	}
}

// Response implements call.Task.
func (s *shareStates) Response() kmsg.Response {
	next := 0
	return s.respond(func() stateAnswer {
		item := &s.Items[next]
		next++
		if item.Code == protocol.None {
			return stateAnswer{result: item.Result}
		}
		return stateAnswer{code: int16(item.Code), message: new(item.Code.String())}
	})
}
