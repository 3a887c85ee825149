package metadata

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Submitted says that the local image has a change, but a client may read it back at any node. So whoever
// responds to a client first has the other nodes confirm that their images have the change too.
//
// The wait is a message of its own and not a part of Submit. A request with many changes then needs one call
// to each node, and a deadline that passes meanwhile does not turn a committed change into a timeout.

// AwaitTimeout is the longest that a slow node delays the answer to AwaitPeers.
const AwaitTimeout = time.Second

// AwaitPeers asks for PeersAwaited as soon as every healthy node has all changes that this node has now, and
// after AwaitTimeout at the latest. It is answered exactly once.
type AwaitPeers struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m AwaitPeers) Refuse(error) { m.answer() }

func (m AwaitPeers) answer() { m.ReplyTo.Tell(PeersAwaited{Token: m.Token}) }

// PeersAwaited answers AwaitPeers. It has no error, since the changes stand whatever the other nodes do.
type PeersAwaited struct{ Token uint64 }

// IsReply implements kit.Reply.
func (PeersAwaited) IsReply() {}

// WaitForPeers is AwaitPeers for goroutines. It also returns when ctx ends.
func WaitForPeers(ctx context.Context, actor kit.Address) {
	ctx, cancel := context.WithTimeout(ctx, 2*AwaitTimeout) // A replaced actor does not answer.
	defer cancel()
	// The only error is that of ctx, and the caller's change stands all the same.
	_, _ = link.Await[PeersAwaited](ctx, func(replyTo kit.Address) { actor.Tell(AwaitPeers{ReplyTo: replyTo}) })
}

// versionCallTag is the first byte of a request of versionMethod. A forwarded change begins with 1, and older
// releases refuse any other byte at once.
const versionCallTag = 'v'

// versionMethod is answered when the image of the called node has reached a version.
var versionMethod = link.Method[uint64, struct{}]{
	Service: link.ServiceMetadata,
	Timeout: AwaitTimeout,
	Request: link.Codec[uint64]{
		Encode: func(version uint64) ([]byte, error) {
			return binary.BigEndian.AppendUint64([]byte{versionCallTag}, version), nil
		},
		Decode: func(body []byte) (uint64, error) {
			if len(body) != 1+8 {
				return 0, errors.New("the call has no image version")
			}
			return binary.BigEndian.Uint64(body[1:]), nil
		},
	},
	Response: link.Codec[struct{}]{
		Encode: func(struct{}) ([]byte, error) { return nil, nil },
		Decode: func([]byte) (struct{}, error) { return struct{}{}, nil },
	},
}

var errImageBehind = errors.New("the image has not reached that version")

// versionWait is an AwaitPeers in progress. Its calls and its timer share one token.
type versionWait struct {
	request      AwaitPeers
	pendingNodes int
}

// versionWaitExpired is the timer message that ends a versionWait.
type versionWaitExpired struct{ token uint64 }

// versionCall is a call of versionMethod that waits for the local image. Their number is bounded by the calls
// that a link may have open, since each is dropped soon after its caller has given up.
type versionCall struct {
	call    link.Incoming
	version uint64
	overdue bool // It was there at the last resync.Tick.
}

func (a *Actor) onAwaitPeers(c *kit.Context, m AwaitPeers) {
	wait, token := &versionWait{request: m}, a.proposals.take()
	for _, broker := range a.image.Brokers() {
		if a.isHealthyPeer(broker.ID) {
			wait.pendingNodes++
			versionMethod.Send(a.options.Peers, broker.ID, a.image.Version(), c.Self(), token)
		}
	}
	if wait.pendingNodes == 0 {
		m.answer()
		return
	}
	a.timers.After(c, AwaitTimeout, versionWaitExpired{token})
	a.versionWaits[token] = wait
}

// isHealthyPeer reports whether a node is worth waiting for. One that is known to be slow would delay every
// change by AwaitTimeout.
func (a *Actor) isHealthyPeer(node int32) bool {
	if node == a.options.NodeID || !a.clustered() || !a.options.Peers.Alive(node) {
		return false
	}
	return a.options.Health.Grade(node) < health.Impaired
}

// maybeCountPeer counts the outcome of a call of versionMethod, and returns false for any other call. A
// failed call counts too: that node is down, slow, or runs an older release.
func (a *Actor) maybeCountPeer(m link.Returned) bool {
	wait := a.versionWaits[m.Token]
	if wait == nil {
		return false
	}
	if wait.pendingNodes--; wait.pendingNodes == 0 {
		a.endVersionWait(m.Token)
	}
	return true
}

func (a *Actor) endVersionWait(token uint64) {
	if wait := a.versionWaits[token]; wait != nil {
		delete(a.versionWaits, token)
		a.timers.Cancel(versionWaitExpired{token})
		wait.request.answer()
	}
}

func isVersionCall(m link.Incoming) bool { return len(m.Body) > 0 && m.Body[0] == versionCallTag }

func (a *Actor) onVersionCall(m link.Incoming) {
	if version, ok := versionMethod.Accept(m); ok {
		a.versionCalls = append(a.versionCalls, versionCall{call: m, version: version})
		a.answerVersionCalls()
	}
}

// answerVersionCalls answers the calls whose version the subscribers have been told of.
func (a *Actor) answerVersionCalls() {
	a.versionCalls = slices.DeleteFunc(a.versionCalls, func(waiting versionCall) bool {
		reached := waiting.version <= a.image.Version()
		if reached {
			versionMethod.Answer(waiting.call, struct{}{}, nil)
		}
		return reached
	})
}

// expireVersionCalls refuses the calls that have waited for a whole tick, as long as their callers do.
func (a *Actor) expireVersionCalls() {
	a.versionCalls = slices.DeleteFunc(a.versionCalls, func(waiting versionCall) bool {
		if waiting.overdue {
			waiting.call.Refuse(errImageBehind)
		}
		return waiting.overdue
	})
	for i := range a.versionCalls {
		a.versionCalls[i].overdue = true
	}
}
