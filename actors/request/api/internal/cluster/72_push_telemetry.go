package cluster

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/protocol"
)

// PushTelemetry, version 0 (KIP-714)
//
// A client pushes the metrics of its subscription. Package telemetry validates and processes them.
func PushTelemetry(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.PushTelemetryRequest)
	return &telemetryTask{env: env, ask: func(replyTo kit.Address, token uint64) kit.Request {
		return telemetry.Push{
			Instance: body.ClientInstanceID, Client: telemetryClient(client), Subscription: body.SubscriptionID,
			Last: body.Terminating, Codec: body.CompressionType, Metrics: body.Metrics, ReplyTo: replyTo, Token: token,
		}
	}, respond: func(reply any) kmsg.Response {
		response := kmsg.NewPtrPushTelemetryResponse()
		answer, answered := reply.(telemetry.Pushed)
		if !answered {
			answer.Code = protocol.RequestTimedOut
		}
		response.ErrorCode = int16(answer.Code)
		return response
	}}
}

// telemetryTask is the task of a request that the actor "telemetry" answers.
type telemetryTask struct {
	env     *request.Env
	ask     func(replyTo kit.Address, token uint64) kit.Request
	respond func(reply any) kmsg.Response // nil stands for no reply in time
	reply   any
}

// Start implements call.Task.
func (t *telemetryTask) Start(q *call.Questions) { q.Ask(t.env.Telemetry, t.ask) }

// Answer implements call.Task.
func (t *telemetryTask) Answer(_ *call.Questions, reply any) { t.reply = reply }

// Response implements call.Task.
func (t *telemetryTask) Response() kmsg.Response { return t.respond(t.reply) }

// Deadline implements call.Task.
func (t *telemetryTask) Deadline() time.Duration { return t.env.Settings.RequestTimeout }
