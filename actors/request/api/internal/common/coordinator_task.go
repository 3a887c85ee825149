package common

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// CoordinatorCall is a question to a coordinator about one key: a consumer group or a transactional id.
type CoordinatorCall struct {
	Key    string
	Body   any           // the request for the coordinator; nil if the answer is already known
	Code   protocol.Code // COORDINATOR_NOT_AVAILABLE until there is an answer, as Kafka tells a timeout
	Result any
}

// Reject answers a question in the place of the coordinator, unless the code is None.
func (q *CoordinatorCall) Reject(code protocol.Code) {
	if code != protocol.None {
		q.Body, q.Code = nil, code
	}
}

// NotFoundMessage says in Kafka's words why there is no group of a type under the key.
func (q *CoordinatorCall) NotFoundMessage(kind string) *string {
	if _, other := q.Result.(groupactor.OtherType); other {
		return new("Group " + q.Key + " is not a " + kind + " group.")
	}
	return new("Group " + q.Key + " not found.")
}

// CoordinatorTask is the task of a request to coordinators. It is ordered, since a client that does two things without
// waiting, as committing twice or ending a transaction right behind something else, means them in that order.
type CoordinatorTask struct {
	Items   []CoordinatorCall
	asked   []int // of the items, by token from 1 on
	Tell    func(one *CoordinatorCall, replyTo kit.Address, token uint64)
	Respond func(items []CoordinatorCall) kmsg.Response
	Timeout time.Duration
}

var _ call.Ordered = (*CoordinatorTask)(nil)

// NewGroupsTask returns the task of a request about consumer groups, without items yet.
func NewGroupsTask(env *request.Env, client request.Client) *CoordinatorTask {
	host := "/" + client.Host
	return &CoordinatorTask{
		Timeout: env.Settings.RequestTimeout,
		Tell: func(one *CoordinatorCall, replyTo kit.Address, token uint64) {
			who := classic.Client{ID: client.ID, Host: host}
			if _, is := one.Body.(*kmsg.ConsumerGroupHeartbeatRequest); is {
				who.Access = TopicAccess{Env: env, Client: client}
			}
			env.Groups.Tell(groupactor.Ask{
				Group: one.Key, Body: one.Body, Client: who, ReplyTo: replyTo, Token: token,
			})
		},
	}
}

// NewMemberTask returns the task of a member's request about its group, which it has to name. Members may read the
// topics of the group.
func NewMemberTask(env *request.Env, client request.Client, group string, body any, timeout time.Duration,
	respond func(one CoordinatorCall) kmsg.Response,
) *CoordinatorTask {
	task := NewGroupsTask(env, client)
	task.Timeout = timeout
	task.ForKey(group, body, protocol.InvalidGroupID, respond)
	task.Items[0].Reject(env.Refusal(client, acl.Read, acl.Group(group)))
	return task
}

// ForKey makes it a task about one key, which is refused with a code if it is empty.
func (a *CoordinatorTask) ForKey(key string, body any, empty protocol.Code, respond func(one CoordinatorCall) kmsg.Response,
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

// Send implements call.Ordered. Tokens count the questions, from 1.
func (a *CoordinatorTask) Send(replyTo kit.Address) {
	token := uint64(0)
	for i := range a.Items {
		if one := &a.Items[i]; one.Body != nil {
			token++
			a.Tell(one, call.Once(replyTo), token)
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
