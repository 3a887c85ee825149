package topics

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// CreatePartitions, versions 0-3
//
//	1    the client waits after the response if it has used up its quota
//	2    flexible
//	3    when the client has used up its quota, topics get THROTTLING_QUOTA_EXCEEDED
//
// The response waits until the new partitions have leaders, as that of CreateTopics does.
func CreatePartitions(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.CreatePartitionsRequest)
	task := &partitionCreation{}
	task.Env, task.Timeout = env, env.Timeout(body.TimeoutMillis)
	names := make([]string, len(body.Topics))
	for i := range body.Topics {
		names[i] = body.Topics[i].Topic
	}
	duplicates, reported := repeated(names), make(map[string]bool)
	for i := range body.Topics {
		topic := &body.Topics[i]
		switch {
		case len(body.Topics) > common.MaxChanges:
			task.Items = append(task.Items,
				common.Change{Name: topic.Topic, Err: common.ErrTooManyChanges, Done: true})
		case env.Refusal(client, acl.Alter, acl.Topic(topic.Topic)) != protocol.None:
			task.Items = append(task.Items, unauthorized(topic.Topic))
		case !duplicates[topic.Topic]:
			request := morePartitions(topic, body.ValidateOnly)
			task.Items = append(task.Items, common.Change{Name: topic.Topic, Request: request})
		case !reported[topic.Topic]:
			reported[topic.Topic] = true
			task.Items = append(task.Items,
				common.RejectedChange(topic.Topic, protocol.InvalidRequest, "Duplicate topic name."))
		}
	}
	task.quota = chargeMutations(env, client, body.Version >= 3, task.Items)
	return task
}

// morePartitions turns an item of the request into a request to the controller. With a null assignment the
// controller chooses the brokers; an empty one assigns nothing.
func morePartitions(t *kmsg.CreatePartitionsRequestTopic, validateOnly bool) controller.CreatePartitions {
	r := controller.CreatePartitions{
		Topic:        t.Topic,
		Count:        t.Count,
		Assigned:     t.Assignment != nil,
		ValidateOnly: validateOnly,
	}
	for _, assignment := range t.Assignment {
		r.Assignments = append(r.Assignments, assignment.Replicas)
	}
	return r
}

// partitionCreation is the task of a CreatePartitions request.
type partitionCreation struct {
	common.ChangeTask
	quota mutationQuota
}

// Response implements call.Task.
func (p *partitionCreation) Response() kmsg.Response {
	response := kmsg.NewPtrCreatePartitionsResponse()
	response.ThrottleMillis = p.quota.throttleMillis()
	response.Topics = make([]kmsg.CreatePartitionsResponseTopic, 0, len(p.Items))
	for i := range p.Items {
		answer := kmsg.NewCreatePartitionsResponseTopic()
		answer.Topic = p.Items[i].Name
		if err := p.Items[i].Outcome(); err != nil {
			answer.ErrorCode, answer.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}
