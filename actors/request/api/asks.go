package api

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/transactions/coordinator"
	"github.com/chronik-go/chronik/protocol"
)

// question is a question to a coordinator about one key: a consumer group or a transactional id.
type question struct {
	key    string
	body   any           // the request for the coordinator; nil if the answer is already known
	code   protocol.Code // COORDINATOR_NOT_AVAILABLE until there is an answer, as Kafka tells a timeout
	result any
}

// refuse answers a question in the place of the coordinator, unless the code is None.
func (q *question) refuse(code protocol.Code) {
	if code != protocol.None {
		q.body, q.code = nil, code
	}
}

// absence says in Kafka's words why there is no group of a type under the key.
func (q *question) absence(kind string) *string {
	if _, other := q.result.(groupactor.OtherType); other {
		return pointer("Group " + q.key + " is not a " + kind + " group.")
	}
	return pointer("Group " + q.key + " not found.")
}

// asks is the task of a request to coordinators. It is ordered, since a client that does two things without
// waiting, as committing twice or ending a transaction right behind something else, means them in that order.
type asks struct {
	items   []question
	asked   []int // of the items, by token from 1 on
	tell    func(one *question, replyTo kit.Address, token uint64)
	respond func(items []question) kmsg.Response
	timeout time.Duration
}

var _ call.Ordered = (*asks)(nil)

// longestRebalance limits requests that wait for a rebalance: no member can ask for a longer one. The group
// keeps the time itself; this is for a group that fails to answer.
const longestRebalance = math.MaxInt32 * time.Millisecond

// askGroups returns the task of a request about consumer groups, without items yet.
func askGroups(env *request.Env, client request.Client) *asks {
	host := "/" + client.Host
	return &asks{
		timeout: env.Settings.RequestTimeout,
		tell: func(one *question, replyTo kit.Address, token uint64) {
			who := classic.Client{ID: client.ID, Host: host}
			if _, is := one.body.(*kmsg.ConsumerGroupHeartbeatRequest); is {
				who.Access = topicAccess{env, client}
			}
			env.Groups.Tell(groupactor.Ask{
				Group: one.key, Body: one.body, Client: who, ReplyTo: replyTo, Token: token,
			})
		},
	}
}

// askGroup returns the task of a member's request about its group, which it has to name. Members may read the
// topics of the group.
func askGroup(env *request.Env, client request.Client, group string, body any, timeout time.Duration,
	respond func(one question) kmsg.Response,
) *asks {
	task := askGroups(env, client)
	task.timeout = timeout
	task.about(group, body, protocol.InvalidGroupID, respond)
	task.items[0].refuse(env.Refusal(client, acl.Read, acl.Group(group)))
	return task
}

// askIDs returns the task of a request about transactional ids, without items yet.
func askIDs(env *request.Env) *asks {
	return &asks{
		timeout: env.Settings.RequestTimeout,
		tell: func(one *question, replyTo kit.Address, token uint64) {
			env.Transactions.Tell(coordinator.Ask{ID: one.key, Body: one.body, ReplyTo: replyTo, Token: token})
		},
	}
}

// askID returns the task of a producer's request about its id. An empty one is a mistake of the client.
func askID(env *request.Env, client request.Client, id string, body any,
	respond func(one question) kmsg.Response,
) *asks {
	task := askIDs(env).about(id, body, protocol.InvalidRequest, respond)
	task.items[0].refuse(env.Refusal(client, acl.Write, acl.TransactionalID(id)))
	return task
}

// about makes it a task about one key, which is refused with a code if it is empty.
func (a *asks) about(key string, body any, empty protocol.Code, respond func(one question) kmsg.Response,
) *asks {
	one := question{key: key, body: body}
	if key == "" {
		one.body, one.code = nil, empty
	}
	a.items = []question{one}
	a.respond = func(items []question) kmsg.Response { return respond(items[0]) }
	return a
}

// Start implements call.Task.
func (a *asks) Start(q *call.Questions) {
	for i := range a.items {
		if a.items[i].body != nil {
			a.items[i].code = protocol.CoordinatorNotAvailable
			a.asked = append(a.asked, i)
		}
	}
	q.Sent(len(a.asked))
}

// Send implements call.Ordered. Tokens count the questions, from 1.
func (a *asks) Send(replyTo kit.Address) {
	token := uint64(0)
	for i := range a.items {
		if one := &a.items[i]; one.body != nil {
			token++
			a.tell(one, call.Once(replyTo), token)
		}
	}
}

// Answer implements call.Task.
func (a *asks) Answer(_ *call.Questions, reply any) {
	if answered, is := reply.(coordinatorkit.Answered); is {
		one := &a.items[a.asked[answered.Token-1]]
		one.code, one.result = answered.Code, answered.Result
	}
}

// Response implements call.Task.
func (a *asks) Response() kmsg.Response { return a.respond(a.items) }

// Deadline implements call.Task.
func (a *asks) Deadline() time.Duration { return a.timeout }
