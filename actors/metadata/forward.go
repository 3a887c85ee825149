package metadata

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/internal/capacity"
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
func (a *Actor) forwardTarget() (int32, bool) {
	leader := a.options.Current.Controller()
	if !a.links.clustered() || leader == a.options.NodeID {
		return 0, false // This node will be ready soon.
	}
	if leader != NoController && a.links.Alive(leader) {
		return leader, true
	}
	return a.statuses.nextMember()
}

// forward sends a change to another node.
func (a *Actor) forward(c *kit.Context, change *proposal, node int32) {
	question, can := controller.EncodeRequest(change.request)
	if !can {
		a.end(c, change, errNotController)
		return
	}
	remaining := max(change.deadline.Sub(c.Now()), time.Millisecond)
	question.Hops, question.TimeoutMs = change.hops+1, remaining.Milliseconds()
	question.Stored = change.sendsStored
	change.forwardedIn = a.leader.Term
	err := forwardMethod.Within(remaining).TrySend(a.options.Peers, node, question, c.Self(), change.token)
	if err != nil {
		a.end(c, change, protocol.Errorf(protocol.InvalidRequest, "The request cannot be passed on: %v", err))
	}
}

// end fails a proposal with err, if it is still open.
func (a *Actor) end(c *kit.Context, change *proposal, err error) {
	if _, open := a.proposals.open.Take(change.token); open {
		a.settle(c, change, nil, err)
	}
}

// onReturned handles the answer of another node.
func (a *Actor) onReturned(c *kit.Context, m link.Returned) {
	if q, open := a.quorums.Take(m.Token); open {
		q.relay(m, a.image)
	} else if !a.versionWaits.maybeCountPeer(m) {
		a.onForwardReturned(c, m)
	}
}

func (a *Actor) onForwardReturned(c *kit.Context, m link.Returned) {
	change, open := a.proposals.takeAnswered(m.Token)
	if !open {
		return // its deadline came first
	}
	outcome, err := forwardMethod.Result(m)
	code := protocol.Code(outcome.GetCode())
	var event image.Event
	if err == nil && code == protocol.None && !outcome.GetNotBegun() {
		event, err = image.DecodeEvent(outcome.GetEvent())
	}
	switch {
	case m.Err != nil:
		a.onCallFailed(c, change, m.Err)
	case err != nil:
		c.Log().Error().Err(err).Msg("cannot decode the controller's answer")
		a.settle(c, change, nil, errLostLeadership)
	case outcome.GetNotBegun():
		a.retry(c, change)
	case change.isStored && !change.sendsStored && lacksMemory(outcome):
		change.sendsStored = true
		a.retry(c, change)
	case code != protocol.None:
		a.settle(c, change, nil, &protocol.Error{Code: code, Message: outcome.GetMessage()})
	default:
		change.remoteResult = &remoteResult{version: outcome.GetVersion(), event: event}
		joining := change.purpose == forRegistering && !a.started()
		if change.purpose == forPeer || joining || change.remoteResult.version <= a.image.Version() {
			a.settle(c, change, event, nil)
		} else {
			a.proposals.wait(change)
		}
	}
}

// deposedWait is how long the controller of an earlier term has for its answers. It may be stalled while its
// link stays up, and callers should not wait for their deadlines then.
const deposedWait = 2 * time.Second

// deposed is the timer message that comes deposedWait after a term has begun.
type deposed struct{ term uint64 }

// onDeposed gives up the answers to the changes that were forwarded in earlier terms. It repeats a change
// that cannot be made twice, and fails the others.
func (a *Actor) onDeposed(c *kit.Context, m deposed) {
	for _, change := range a.proposals.open.Values() {
		if change.forwardedIn == 0 || change.forwardedIn >= m.term {
			continue
		}
		if _, open := a.proposals.takeAnswered(change.token); open {
			a.members.endRemoval(c, a.logState, change.token)
			change.token = a.proposals.take() // A late answer does not count for the next attempt.
			a.onOutcomeUnknown(c, change)
		}
	}
}

// onOutcomeUnknown repeats a change that got no answer if it cannot be made twice, and fails it otherwise.
func (a *Actor) onOutcomeUnknown(c *kit.Context, change *proposal) {
	if _, creates := change.request.(controller.CreateTopic); creates && change.purpose == forCaller {
		change.doubtful = true
		a.retry(c, change)
		return
	}
	a.onCallFailed(c, change, errLostLeadership)
}

// lacksMemory reports whether the controller has refused a change for its limits.state_memory. Only then is
// it told that the change is stored, because an older controller cannot decode a request that says so.
func lacksMemory(outcome *metadatapb.Outcome) bool {
	return protocol.Code(outcome.GetCode()) == protocol.PolicyViolation &&
		strings.Contains(outcome.GetMessage(), capacity.MemorySetting)
}

// onCallFailed retries or fails a forwarded change that got no response.
func (a *Actor) onCallFailed(c *kit.Context, change *proposal, err error) {
	unsent := errors.Is(err, link.ErrDown) || errors.Is(err, link.ErrBusy) || errors.Is(err, kit.ErrStopped)
	if unsent || change.idempotent() {
		a.retry(c, change)
	} else {
		a.settle(c, change, nil, errLostLeadership)
	}
}

// onIncoming handles a request that another node has forwarded. If this node can neither propose nor
// forward it, the response makes the sender retry.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if isVersionCall(m) {
		a.versionCalls.accept(m, a.image.Version())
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
	change := &proposal{
		purpose: forPeer, request: request, replyTo: m.ReplyTo, callerToken: m.Token, hops: question.GetHops(),
		deadline: c.Now().Add(time.Duration(question.GetTimeoutMs()) * time.Millisecond),
		isStored: question.GetStored(), sendsStored: question.GetStored(),
	}
	leader := a.options.Current.Controller()
	canForward := change.hops < maxHops && a.links.clustered() && leader != NoController &&
		leader != a.options.NodeID && leader != m.From && a.links.Alive(leader)
	switch {
	case a.leader.Ready && a.propose(c, change):
	case !a.leader.Ready && canForward && a.proposals.hold(change):
		a.arm(c)
		a.forward(c, change, leader)
	default:
		change.answerPeer(c, a.image.Version(), nil, errNotController)
	}
}

// answerPeer sends the outcome to another node. The version is that of the image here, which has the change:
// the caller waits until its own image has that version.
func (p *proposal) answerPeer(c *kit.Context, version uint64, event image.Event, err error) {
	if _, is := event.(image.ReassignmentCompleted); is {
		event = nil // The caller does not read the event, which holds the whole topic.
	}
	outcome := &metadatapb.Outcome{Version: version, Event: image.EncodeEvent(event)}
	if p.remoteResult != nil {
		outcome.Version = p.remoteResult.version
	}
	if err != nil {
		outcome.Code, outcome.NotBegun = int32(protocol.CodeOf(err)), errors.Is(err, errNotController)
		outcome.Message = err.Error()
		if text := protocol.MessageOf(err); text != nil {
			outcome.Message = *text
		}
	}
	call := link.Incoming{ReplyTo: p.replyTo, Token: p.callerToken}
	if err := forwardMethod.TryAnswer(call, outcome); err != nil {
		c.Log().Error().Err(err).Msg("cannot encode the outcome of a metadata change")
		call.Refuse(err)
	}
}
