package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// shareStates is the task of a request about the state of a share group in some partitions, which stand for
// themselves. Other brokers send such requests, and only they may. In Kafka they go to the coordinator of
// each share-partition; here that is the leader of the partition, whose log has the state.
type shareStates struct {
	proposals
	look    look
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
	s := &shareStates{look: look{env, env.Image()}, group: group}
	s.env, s.timeout = env, env.Settings.RequestTimeout
	switch {
	case !env.May(client, acl.ClusterAction, acl.Cluster):
		s.refused = env.Refusal(client, acl.ClusterAction, acl.Cluster)
	case s.look.image.Feature(features.ShareVersion) == 0:
		s.refused = protocol.UnsupportedVersion
	case group == "":
		s.refused = protocol.InvalidRequest
	}
	return s
}

// ask adds the question to one partition. epoch is the leader epoch that the sender knows, NoLeaderEpoch if
// it does not say.
func (s *shareStates) ask(topic [16]byte, index int32, epoch protocol.LeaderEpoch, question any) {
	s.items = append(s.items, s.question(topic, index, epoch, question))
}

func (s *shareStates) question(id [16]byte, index int32, epoch protocol.LeaderEpoch, question any) proposal {
	if s.refused != protocol.None {
		return answered(s.refused)
	}
	topic := s.look.image.TopicByID(id)
	if topic == nil {
		return answered(protocol.UnknownTopicOrPartition)
	}
	replica, code := s.look.replica(topic.Name, index)
	if code == protocol.None {
		_, code = s.look.standing(replica, epoch, false)
	}
	if code != protocol.None {
		return answered(code)
	}
	return proposal{replica: replica, request: question}
}

// Answer implements call.Task. Whoever hands out the records of the group here hears that its state has begun
// anew, or is gone.
func (s *shareStates) Answer(q *call.Questions, reply any) {
	s.proposals.Answer(q, reply)
	proposed, is := reply.(group.Proposed)
	if !is {
		return
	}
	inited, begins := proposed.Result.(partition.SharesInited)
	_, deleted := proposed.Result.(partition.SharesDeleted)
	if deleted || begins && !inited.Before {
		replica := s.items[s.byToken[proposed.Token]].replica
		s.env.Shares.Tell(sharepartition.Reload{Key: sharepartition.Key{
			Group: s.group, Topic: replica.TopicID, Partition: replica.Partition,
		}})
	}
}

// Response implements call.Task.
func (s *shareStates) Response() kmsg.Response {
	next := 0
	return s.respond(func() stateAnswer {
		item := &s.items[next]
		next++
		if item.code == protocol.None {
			return stateAnswer{result: item.result}
		}
		return stateAnswer{code: int16(item.code), message: pointer(item.code.String())}
	})
}
