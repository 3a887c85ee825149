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
	task := common.NewChangeTask(env, env.Timeout(body.TimeoutMillis))
	names := make([]string, len(body.Topics))
	for i := range body.Topics {
		names[i] = body.Topics[i].Topic
	}
	task.Items = planTopics(names, func(i int) common.Change {
		if env.Refusal(client, acl.Alter, acl.Topic(names[i])) != protocol.None {
			return unauthorized(names[i])
		}
		return common.Change{Name: names[i], Request: morePartitions(&body.Topics[i], body.ValidateOnly)}
	})
	quota := chargeMutations(env, client, body.Version >= 3, task.Items)
	task.Respond = func(items []common.Change) kmsg.Response {
		response := kmsg.NewPtrCreatePartitionsResponse()
		response.ThrottleMillis = quota.throttleMillis()
		response.Topics = make([]kmsg.CreatePartitionsResponseTopic, 0, len(items))
		for i := range items {
			answer := kmsg.NewCreatePartitionsResponseTopic()
			answer.Topic = items[i].Name
			answer.ErrorCode, answer.ErrorMessage = items[i].ErrorFields()
			response.Topics = append(response.Topics, answer)
		}
		return response
	}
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
