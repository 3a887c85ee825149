package common

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// Audited wraps task so that its changes are recorded in the audit log, if r is a request that changes the
// cluster. Requests of other brokers are not recorded: they act for a client whose request was recorded by
// the broker that received it.
func Audited(env *request.Env, client request.Client, r *protocol.Request, task call.Task) call.Task {
	if env.Audit == nil || client.Host == "" || !audit.IsChange(r.Key) && !audit.IsAbort(r.Body) {
		return task
	}
	record := func(response kmsg.Response) kmsg.Response {
		for _, change := range audit.Changes(r.Body, response) {
			env.Record(client, audit.Changed, kmsg.NameForKey(r.Key), change.Outcome, change.Resources...)
		}
		return response
	}
	if ordered, is := task.(call.Ordered); is {
		return auditedOrderedTask{ordered, record}
	}
	return auditedTask{task, record}
}

// auditedTask is a task that writes audit events when its response is built.
type auditedTask struct {
	call.Task
	record func(kmsg.Response) kmsg.Response
}

// Response implements call.Task.
func (t auditedTask) Response() kmsg.Response { return t.record(t.Task.Response()) }

// auditedOrderedTask is the counterpart of auditedTask that also implements call.Ordered.
type auditedOrderedTask struct {
	call.Ordered
	record func(kmsg.Response) kmsg.Response
}

// Response implements call.Task.
func (t auditedOrderedTask) Response() kmsg.Response { return t.record(t.Ordered.Response()) }
