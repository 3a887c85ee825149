package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/protocol"
)

// GetTelemetrySubscriptions, version 0 (KIP-714)
//
// A client asks which metrics it should push, and how often. As in Kafka, this needs no permission.
func GetTelemetrySubscriptions(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.GetTelemetrySubscriptionsRequest)
	return &telemetryTask{env: env, ask: func(replyTo kit.Address, token uint64) kit.Request {
		return telemetry.Subscribe{
			Instance: body.ClientInstanceID, Client: telemetryClient(client), ReplyTo: replyTo, Token: token,
		}
	}, respond: func(reply any) kmsg.Response {
		response := kmsg.NewPtrGetTelemetrySubscriptionsResponse()
		answer, answered := reply.(telemetry.Subscribed)
		if !answered {
			answer.Code = protocol.RequestTimedOut
		}
		response.ErrorCode = int16(answer.Code)
		if answer.Code != protocol.None {
			return response
		}
		subscription := &answer.Subscription
		response.ClientInstanceID, response.SubscriptionID = answer.Instance, subscription.ID
		response.RequestedMetrics = subscription.Metrics
		response.PushIntervalMillis = int32(subscription.Interval.Milliseconds())
		response.AcceptedCompressionTypes = telemetry.Codecs
		response.TelemetryMaxBytes, response.DeltaTemporality = telemetry.MaxPushBytes, true
		return response
	}}
}

// telemetryClient converts the identity of a client for package telemetry.
func telemetryClient(client request.Client) telemetry.Client {
	return telemetry.Client{
		ID: client.ID, Host: client.Host, Principal: client.Principal,
		Software: client.Software, SoftwareVersion: client.SoftwareVersion,
	}
}
