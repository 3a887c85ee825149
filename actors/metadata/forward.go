package metadata

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

// maxHops limits how often a request is forwarded: once by the broker that received it, and once more by a
// broker that knows the leader better.
const maxHops = 2

// forwardMethod passes a request on to the controller.
var forwardMethod = link.Method[*metadatapb.Question, *metadatapb.Outcome]{
	Service: link.ServiceMetadata,
	Request: link.Codec[*metadatapb.Question]{
		Encode: func(question *metadatapb.Question) ([]byte, error) { return metadatapb.EncodePeer(question) },
		Decode: func(body []byte) (*metadatapb.Question, error) {
			question := &metadatapb.Question{}
			return question, metadatapb.DecodePeer(body, question)
		},
	},
	Response: link.Codec[*metadatapb.Outcome]{
		Encode: func(outcome *metadatapb.Outcome) ([]byte, error) { return metadatapb.EncodePeer(outcome) },
		Decode: func(body []byte) (*metadatapb.Outcome, error) {
			outcome := &metadatapb.Outcome{}
			return outcome, metadatapb.DecodePeer(body, outcome)
		},
	},
}

// SubmitAt sends a request to the controller through another node, without the actor of this one, and waits
// for the outcome. The image of this node may lack the change afterwards. Unless decided is true, it is
// unknown whether the change was made.
func SubmitAt(ctx context.Context, links link.Links, node int32, request any) (decided bool, err error) {
	const timeout = 2 * time.Second
	question, can := controller.EncodeRequest(request)
	if !can {
		return true, errNotController
	}
	question.Hops, question.TimeoutMs = 1, timeout.Milliseconds()
	outcome, err := forwardMethod.Within(timeout).Call(ctx, links, node, question)
	if code := protocol.Code(outcome.GetCode()); err == nil && code != protocol.None {
		decided = code != protocol.NotController && code != protocol.RequestTimedOut
		return decided, &protocol.Error{Code: code, Message: outcome.GetMessage()}
	}
	return err == nil, err
}

// forwardTarget returns the node to forward requests to while this node is not the controller. That is the
// controller if it is reachable, and otherwise a cluster member, which may know or reach the controller.
// The members are tried in turn, since a removed node may still believe that it is a member.
func (a *Actor) forwardTarget() (int32, bool) {
	if !a.clustered() {
		return 0, false
	}
	leader := a.options.Current.Controller()
	if leader == a.options.NodeID {
		return 0, false // and will be ready soon
	}
	if leader != NoController && a.options.Peers.Alive(leader) {
		return leader, true
	}
	members := slices.DeleteFunc(a.reached(), func(node int32) bool {
		return a.bootstrap.peers[node].state != link.Member
	})
	if len(members) == 0 {
		return 0, false
	}
	next, _ := slices.BinarySearch(members, a.asked+1)
	a.asked = members[next%len(members)]
	return a.asked, true
}

// forward sends a change to another node.
func (a *Actor) forward(c *kit.Context, one *proposal, node int32) {
	_, grows := one.request.(controller.AddReplicas)
	if grows && controller.IsPlan(a.image, one.request) { // Older versions cannot decode the request.
		a.proposals.open.Take(one.token)
		a.executePlan(c, one)
		return
	}
	if err := controller.CheckFormat(a.image, one.request); err != nil {
		a.end(c, one, err)
		return
	}
	question, can := controller.EncodeRequest(controller.Downgrade(one.request, a.image.Broker(node)))
	if !can {
		a.end(c, one, errNotController)
		return
	}
	remaining := max(one.deadline.Sub(c.Now()), time.Millisecond)
	question.Hops, question.TimeoutMs = one.hops+1, remaining.Milliseconds()
	a.noteSent(one, true)
	replyTo := a.answers.Address(c.Self())
	err := forwardMethod.Within(remaining).TrySend(a.options.Peers, node, question, replyTo, one.token)
	if err != nil {
		a.end(c, one, protocol.Errorf(protocol.InvalidRequest, "The request cannot be passed on: %v", err))
	}
}

// end fails a proposal with err, if it is still open.
func (a *Actor) end(c *kit.Context, one *proposal, err error) {
	if _, open := a.proposals.open.Take(one.token); open {
		a.settle(c, one, nil, err)
	}
}

// onReturned handles the answer of another node.
func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if q, open := a.quorums.Take(m.Token); open {
		a.onQuorumReturned(q, m)
		return
	}
	if !a.maybeCountPeer(m) {
		a.answers.Drain(c, a.onForwardReturned)
	}
}

func (a *Actor) onForwardReturned(c *kit.Context, m link.Returned) {
	one, open := a.proposals.open.Take(m.Token)
	if !open {
		return // its deadline came first
	}
	one.attempt = nil
	if m.Err != nil {
		a.onCallFailed(c, one, m.Err)
		return
	}
	outcome, err := forwardMethod.Result(m)
	if err != nil {
		c.Log().Error().Err(err).Msg("cannot decode the controller's answer")
		a.settle(c, one, nil, errLostLeadership)
		return
	}
	a.onOutcome(c, one, outcome)
}

// onCallFailed retries or fails a forwarded change that got no response.
func (a *Actor) onCallFailed(c *kit.Context, one *proposal, err error) {
	unsent := errors.Is(err, link.ErrDown) || errors.Is(err, link.ErrBusy) || errors.Is(err, kit.ErrStopped)
	switch {
	case unsent:
		a.retry(c, one)
	case !one.idempotent():
		a.settle(c, one, nil, errLostLeadership)
	case one.purpose == forPeer:
		a.settle(c, one, nil, errNotController) // the caller retries
	default:
		a.retry(c, one)
	}
}

func (a *Actor) onOutcome(c *kit.Context, one *proposal, outcome *metadatapb.Outcome) {
	if outcome.GetNotBegun() {
		a.retry(c, one)
		return
	}
	if code := protocol.Code(outcome.GetCode()); code != protocol.None {
		a.settle(c, one, nil, &protocol.Error{Code: code, Message: outcome.GetMessage()})
		return
	}
	event, err := image.DecodeEvent(outcome.GetEvent())
	if err != nil {
		c.Log().Error().Err(err).Msg("cannot decode the controller's answer")
		a.settle(c, one, nil, errLostLeadership)
		return
	}
	one.remoteResult = &remoteResult{version: outcome.GetVersion(), event: event}
	joining := one.purpose == forRegistering && !a.started
	if one.purpose == forPeer || joining || one.remoteResult.version <= a.image.Version() {
		a.settle(c, one, event, nil)
		return
	}
	a.proposals.wait(one)
}

// settleApplied answers the forwarded changes that the local image now includes.
func (a *Actor) settleApplied(c *kit.Context) {
	for _, one := range a.proposals.reached(a.image.Version()) {
		a.settle(c, one, one.remoteResult.event, nil)
	}
}

// onIncoming handles a request that another node has forwarded. If this node can neither propose nor
// forward it, the response makes the sender retry.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if isVersionCall(m) {
		a.onVersionCall(m)
		return
	}
	question, ok := forwardMethod.Accept(m)
	if !ok {
		return
	}
	if question.GetDescribeQuorum() != nil {
		a.describe(c, quorumCaller{replyTo: m.ReplyTo, token: m.Token, peer: true})
		return
	}
	request, err := controller.DecodeRequest(question)
	if err != nil {
		m.Refuse(err)
		return
	}
	one := &proposal{
		purpose: forPeer, request: request, replyTo: m.ReplyTo, callerToken: m.Token, hops: question.GetHops(),
		deadline: c.Now().Add(time.Duration(question.GetTimeoutMs()) * time.Millisecond),
	}
	leader := a.options.Current.Controller()
	switch {
	case a.ready:
		if !a.propose(c, one) {
			a.answer(c, one, nil, errNotController)
		}
	case one.hops >= maxHops || !a.clustered() || leader == NoController || leader == a.options.NodeID ||
		leader == m.From || !a.options.Peers.Alive(leader):
		a.answer(c, one, nil, errNotController)
	case !a.proposals.hold(one):
		a.answer(c, one, nil, errNotController)
	default:
		a.arm(c)
		a.forward(c, one, leader)
	}
}

// answer sends the outcome to another node. The version is that of the image here, which has the change: the
// caller waits until its own image has that version.
func (a *Actor) answer(c *kit.Context, one *proposal, event image.Event, err error) {
	if _, is := event.(image.ReassignmentCompleted); is {
		event = nil // The caller does not read the event, which holds the whole topic.
	}
	outcome := &metadatapb.Outcome{Version: a.image.Version(), Event: image.EncodeEvent(event)}
	if one.remoteResult != nil {
		outcome.Version = one.remoteResult.version
	}
	if err != nil {
		outcome.Code, outcome.NotBegun = int32(protocol.CodeOf(err)), errors.Is(err, errNotController)
		outcome.Message = err.Error()
		if text := protocol.MessageOf(err); text != nil {
			outcome.Message = *text
		}
	}
	call := link.Incoming{ReplyTo: one.replyTo, Token: one.callerToken}
	if err := forwardMethod.TryAnswer(call, outcome); err != nil {
		c.Log().Error().Err(err).Msg("cannot encode the outcome of a metadata change")
		call.Refuse(err)
	}
}
