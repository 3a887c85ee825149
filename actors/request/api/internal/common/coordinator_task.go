package common

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// CoordinatorCall is one request to a coordinator, together with its outcome. Key is a group id or a
// transactional id.
type CoordinatorCall struct {
	Key    string
	Body   any           // the request for the coordinator; nil if the outcome is already known
	Code   protocol.Code // COORDINATOR_NOT_AVAILABLE until the reply comes, as for a timeout in Kafka
	Result any
}

// NewGroupCall returns a call to the coordinator of a group. It has failed already unless the client has the
// permission needs on the group.
func NewGroupCall(env *request.Env, client request.Client, group string, needs acl.Operation, body any,
) CoordinatorCall {
	groupCall := CoordinatorCall{Key: group, Body: body}
	groupCall.Reject(env.Refusal(client, needs, acl.Group(group)))
	return groupCall
}

// NewEpochGroupCall is NewGroupCall for a consumer, share or streams group. The call also fails, before any
// permission is checked, if the type of group is not enabled or the group id is empty.
func NewEpochGroupCall(env *request.Env, client request.Client, enabled bool, group string,
	needs acl.Operation, body any,
) CoordinatorCall {
	switch {
	case !enabled:
		return CoordinatorCall{Key: group, Code: protocol.UnsupportedVersion}
	case group == "":
		return CoordinatorCall{Key: group, Code: protocol.InvalidGroupID}
	}
	return NewGroupCall(env, client, group, needs, body)
}

// Reject fails the call with code, so that it is not sent to the coordinator. It does nothing if code is
// None.
func (q *CoordinatorCall) Reject(code protocol.Code) {
	if code != protocol.None {
		q.Body, q.Code = nil, code
	}
}

// NotFoundMessage returns Kafka's error message for GROUP_ID_NOT_FOUND. The message distinguishes a missing
// group from a group that is not of the given kind.
func (q *CoordinatorCall) NotFoundMessage(kind string) *string {
	if _, other := q.Result.(groupactor.OtherType); other {
		return new("Group " + q.Key + " is not a " + kind + " group.")
	}
	return new("Group " + q.Key + " not found.")
}

// CoordinatorTask is the task of a request that group or transaction coordinators serve. It implements
// call.Ordered, because pipelined requests of a client, such as two offset commits, must reach the
// coordinator in the order in which the client sent them.
type CoordinatorTask struct {
	Items   []CoordinatorCall
	asked   []int // asked[token-1] is the index in Items
	Tell    func(one *CoordinatorCall, replyTo kit.Address, token uint64)
	Respond func(items []CoordinatorCall) kmsg.Response
	Timeout time.Duration
}

var _ call.Ordered = (*CoordinatorTask)(nil)

// NewGroupsTask returns a task that sends its calls to group coordinators. The caller sets Items and Respond.
func NewGroupsTask(env *request.Env, client request.Client) *CoordinatorTask {
	host := "/" + client.Host
	return &CoordinatorTask{
		Timeout: env.Settings.RequestTimeout,
		Tell: func(one *CoordinatorCall, replyTo kit.Address, token uint64) {
			if env.RedirectsKey(image.OffsetsTopic, one.Key) {
				replyTo.Tell(coordinatorkit.Answered{Token: token, Code: protocol.NotCoordinator})
				return
			}
			who := classic.Client{ID: client.ID, Host: host}
			if _, is := one.Body.(*kmsg.ConsumerGroupHeartbeatRequest); is {
				who.Access = TopicAccess{Env: env, Client: client}
			}
			env.Groups.Call(replyTo, 0, func(to kit.Address) kit.Request {
				return groupactor.Ask{Group: one.Key, Body: one.Body, Client: who, ReplyTo: to, Token: token}
			})
		},
	}
}

// NewMemberTask returns the task of a member's request to its group. The group id must not be empty, and the
// client needs the READ permission on the group.
func NewMemberTask(env *request.Env, client request.Client, group string, body any, timeout time.Duration,
	respond func(one CoordinatorCall) kmsg.Response,
) *CoordinatorTask {
	task := NewGroupsTask(env, client)
	task.Timeout = timeout
	task.ForKey(group, body, protocol.InvalidGroupID, respond)
	task.Items[0].Reject(env.Refusal(client, acl.Read, acl.Group(group)))
	return task
}

// NewHeartbeatTask is NewMemberTask for a heartbeat to a consumer, share or streams group. The call also
// fails if the type of group is not enabled, or the client may not describe one of the topics.
func NewHeartbeatTask(env *request.Env, client request.Client, enabled bool, group string, body any,
	topics []string, respond func(one CoordinatorCall) kmsg.Response,
) *CoordinatorTask {
	task := NewMemberTask(env, client, group, body, env.Settings.RequestTimeout, respond)
	heartbeat := &task.Items[0]
	switch {
	case !enabled:
		heartbeat.Reject(protocol.UnsupportedVersion)
	case group == "":
		heartbeat.Reject(protocol.InvalidRequest)
	}
	for _, name := range topics {
		if heartbeat.Body != nil {
			heartbeat.Reject(env.RefusalInGroup(client, group, acl.Describe, acl.Topic(name)))
		}
	}
	return task
}

// ForKey sets the task up with a single call and returns the task. If key is empty, the call fails with the
// code empty.
func (a *CoordinatorTask) ForKey(key string, body any, empty protocol.Code,
	respond func(one CoordinatorCall) kmsg.Response,
) *CoordinatorTask {
	one := CoordinatorCall{Key: key, Body: body}
	if key == "" {
		one.Body, one.Code = nil, empty
	}
	a.Items = []CoordinatorCall{one}
	a.Respond = func(items []CoordinatorCall) kmsg.Response { return respond(items[0]) }
	return a
}

// Start implements call.Task.
func (a *CoordinatorTask) Start(q *call.Questions) {
	for i := range a.Items {
		if a.Items[i].Body != nil {
			a.Items[i].Code = protocol.CoordinatorNotAvailable
			a.asked = append(a.asked, i)
		}
	}
	q.Sent(len(a.asked))
}

// Send implements call.Ordered. The calls get consecutive tokens, starting at 1.
func (a *CoordinatorTask) Send(replyTo kit.Address) {
	token := uint64(0)
	for i := range a.Items {
		if one := &a.Items[i]; one.Body != nil {
			token++
			a.Tell(one, replyTo, token)
		}
	}
}

// Answer implements call.Task.
func (a *CoordinatorTask) Answer(_ *call.Questions, reply any) {
	if answered, is := reply.(coordinatorkit.Answered); is {
		one := &a.Items[a.asked[answered.Token-1]]
		one.Code, one.Result = answered.Code, answered.Result
	}
}

// Response implements call.Task.
func (a *CoordinatorTask) Response() kmsg.Response { return a.Respond(a.Items) }

// Deadline implements call.Task.
func (a *CoordinatorTask) Deadline() time.Duration { return a.Timeout }
