package common

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// Audited returns a task that also records what it has changed, if its request is one that changes the
// cluster. Other brokers ask on behalf of clients whose requests are recorded where they came in.
func Audited(env *request.Env, client request.Client, r *protocol.Request, task call.Task) call.Task {
	if env.Audit == nil || client.Host == "" || !audit.IsChange(r.Key) {
		return task
	}
	record := func(response kmsg.Response) kmsg.Response {
		for _, change := range audit.Changes(r.Body, response) {
			env.Record(client, audit.Changed, kmsg.NameForKey(r.Key), change.Outcome, change.Resources...)
		}
		return response
	}
	if ordered, is := task.(call.Ordered); is {
		return orderedRecording{ordered, record}
	}
	return recording{task, record}
}

// recording is a task whose response is recorded.
type recording struct {
	call.Task
	record func(kmsg.Response) kmsg.Response
}

// Response implements call.Task.
func (t recording) Response() kmsg.Response { return t.record(t.Task.Response()) }

// orderedRecording is the same for a task that is Ordered.
type orderedRecording struct {
	call.Ordered
	record func(kmsg.Response) kmsg.Response
}

// Response implements call.Task.
func (t orderedRecording) Response() kmsg.Response { return t.record(t.Ordered.Response()) }
