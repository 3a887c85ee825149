package share

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// InitializeShareGroupState, version 0 (KIP-932): initializes or resets the state of share-partitions. With
// admintag.FinishedTag, a partition gets finished ranges too.
func InitializeShareGroupState(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.InitializeShareGroupStateRequest)
	task := &initTask{newStateTask(env, client, body.GroupID), map[*common.Proposal]*stateCopy{}}
	copies := map[int]*stateCopy{}
	for _, topic := range body.Topics {
		for _, p := range topic.Partitions {
			init := partition.InitShares{
				Group: body.GroupID, StateEpoch: p.StateEpoch, Start: protocol.Offset(p.StartOffset),
			}
			var first any = init
			if delta := admintag.FinishedTag.Read(&p.UnknownTags); len(delta) > 0 {
				copies[len(task.Items)] = &stateCopy{init: init, delta: bytes.Clone(delta)}
				first = partition.ReadShares{Group: body.GroupID}
			}
			task.ask(topic.TopicID, p.Partition, protocol.NoLeaderEpoch, first)
		}
	}
	for index, one := range copies {
		task.copies[&task.Items[index]] = one
	}
	task.respond = func(next func() stateResult) kmsg.Response {
		response := kmsg.NewPtrInitializeShareGroupStateResponse()
		for _, topic := range body.Topics {
			answer := kmsg.NewInitializeShareGroupStateResponseTopic()
			answer.TopicID = topic.TopicID
			for _, p := range topic.Partitions {
				one, got := kmsg.NewInitializeShareGroupStateResponseTopicPartition(), next()
				one.Partition, one.ErrorCode, one.ErrorMessage = p.Partition, got.code, got.message
				answer.Partitions = append(answer.Partitions, one)
			}
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
	return task
}

// initTask is a stateTask in which the partitions with finished ranges take several proposals.
type initTask struct {
	*stateTask
	copies map[*common.Proposal]*stateCopy
}

// Answer implements call.Task.
func (t *initTask) Answer(q *call.Questions, reply any) {
	t.stateTask.Answer(q, reply)
	proposed, is := reply.(group.Proposed)
	if !is {
		return
	}
	item := t.Item(proposed.Token)
	one := t.copies[item]
	if one == nil || item.Code != protocol.None {
		return
	}
	var next any
	if read, is := item.Result.(partition.SharesRead); is {
		next, item.Code = one.begin(read, item.Replica.View().End())
	} else if t.reload(item.Replica); len(one.left) > 0 {
		next = one.nextWrite()
	}
	if next != nil {
		t.Continue(q, proposed.Token, next)
	}
}
