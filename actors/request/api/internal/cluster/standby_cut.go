package cluster

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// TakeCut handles the DescribeCluster requests that have admintag.CutTag. A cut holds commits for a moment,
// and has the offsets of all groups, so it takes ClusterAction.
func TakeCut(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	task := &cutTask{env: env, response: cuts.Response{Error: "the cut has taken too long"}}
	admintag.CutTag.Read(&r.Body.(*kmsg.DescribeClusterRequest).UnknownTags, &task.request)
	if env.Refusal(client, acl.ClusterAction, acl.Cluster) != protocol.None {
		task.response = cuts.Response{Denied: true}
	} else {
		task.to = env.Mirrors
	}
	return task
}

type cutTask struct {
	env      *request.Env
	to       kit.Address // zero if the response is known
	request  cuts.Request
	response cuts.Response
}

// Start implements call.Task.
func (t *cutTask) Start(q *call.Questions) {
	if !t.to.IsZero() {
		q.Ask(t.to, func(replyTo kit.Address, _ uint64) kit.Request {
			return cuts.Take{Request: t.request, ReplyTo: replyTo}
		})
	}
}

// Answer implements call.Task.
func (t *cutTask) Answer(_ *call.Questions, reply any) { t.response, _ = reply.(cuts.Response) }

// Deadline implements call.Task.
func (t *cutTask) Deadline() time.Duration { return t.env.Settings.RequestTimeout }

// Response implements call.Task.
func (t *cutTask) Response() kmsg.Response {
	response := kmsg.NewPtrDescribeClusterResponse()
	response.ClusterID = t.env.Image().ClusterID()
	admintag.CutTag.Set(&response.UnknownTags, &t.response)
	return response
}
