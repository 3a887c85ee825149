package metadata

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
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
	// The only error is that of ctx, and the caller's change stands all the same.
	_, _ = link.Await[PeersAwaited](ctx, func(replyTo kit.Address) {
		actor.Call(replyTo, 2*AwaitTimeout, func(to kit.Address) kit.Request { return AwaitPeers{ReplyTo: to} })
	})
}

// versionCallTag is the first byte of a request of versionMethod. A forwarded change begins with 1, and older
// releases refuse any other byte at once.
const versionCallTag = 'v'

// versionMethod is answered when the image of the called node has reached a version.
var versionMethod = link.Method[uint64, struct{}]{
	Service: link.ServiceMetadata,
	Timeout: AwaitTimeout,
	Request: link.NewCodec(
		func(version uint64) []byte { return binary.BigEndian.AppendUint64([]byte{versionCallTag}, version) },
		func(body []byte) (uint64, error) {
			if len(body) != 1+8 {
				return 0, errors.New("the call has no image version")
			}
			return binary.BigEndian.Uint64(body[1:]), nil
		},
	),
	Response: link.Empty,
}

var errImageBehind = errors.New("the image has not reached that version")

// versionWait is an AwaitPeers in progress. Its calls and its timer share one token.
type versionWait struct {
	request      AwaitPeers
	pendingNodes int
}

// versionWaitExpired is the timer message that ends a versionWait.
type versionWaitExpired struct{ token uint64 }

// versionWaits are the AwaitPeers in progress.
//
// Invariant: a request is in open, and its timer runs, until it is answered.
type versionWaits struct {
	links  peerLinks
	health *health.Monitor         // may be nil
	open   map[uint64]*versionWait // by token
}

// begin asks the healthy brokers of an image for its version.
func (w *versionWaits) begin(c *kit.Context, m AwaitPeers, i *image.Image, token uint64) {
	wait := &versionWait{request: m}
	for _, broker := range i.Brokers() {
		if w.isHealthyPeer(broker.ID) {
			wait.pendingNodes++
			versionMethod.Send(w.links.Peers, broker.ID, i.Version(), c.Self(), token)
		}
	}
	if wait.pendingNodes == 0 {
		m.answer()
		return
	}
	c.After(AwaitTimeout, versionWaitExpired{token})
	w.open[token] = wait
}

// isHealthyPeer reports whether a node is worth waiting for. One that is known to be slow would delay every
// change by AwaitTimeout.
func (w *versionWaits) isHealthyPeer(node int32) bool {
	isLinked := node != w.links.self && w.links.clustered() && w.links.Alive(node)
	return isLinked && w.health.Grade(node) < health.Impaired
}

// maybeCountPeer counts the outcome of a call of versionMethod, and returns false for any other call. A
// failed call counts too: that node is down or slow.
func (w *versionWaits) maybeCountPeer(m link.Returned) bool {
	wait := w.open[m.Token]
	if wait == nil {
		return false
	}
	if wait.pendingNodes--; wait.pendingNodes == 0 {
		w.end(m.Token)
	}
	return true
}

func (w *versionWaits) end(token uint64) {
	if wait := w.open[token]; wait != nil {
		delete(w.open, token)
		wait.request.answer()
	}
}

// versionCall is a call of versionMethod that waits for the local image. Their number is bounded by the calls
// that a link may have open, since each is dropped soon after its caller has given up.
type versionCall struct {
	call    link.Incoming
	version uint64
	overdue bool // It was there at the last pollPeers.
}

// versionCalls are the calls of other nodes that wait for the local image.
type versionCalls []versionCall

func isVersionCall(m link.Incoming) bool { return len(m.Body) > 0 && m.Body[0] == versionCallTag }

func (v *versionCalls) accept(m link.Incoming, published uint64) {
	if version, ok := versionMethod.Accept(m); ok {
		*v = append(*v, versionCall{call: m, version: version})
		v.answer(published)
	}
}

// answer answers the calls whose version the subscribers have been told of.
func (v *versionCalls) answer(published uint64) {
	*v = slices.DeleteFunc(*v, func(waiting versionCall) bool {
		reached := waiting.version <= published
		if reached {
			versionMethod.Answer(waiting.call, struct{}{}, nil)
		}
		return reached
	})
}

// expire refuses the calls that have waited for a whole tick, as long as their callers do.
func (v *versionCalls) expire() {
	*v = slices.DeleteFunc(*v, func(waiting versionCall) bool {
		if waiting.overdue {
			waiting.call.Refuse(errImageBehind)
		}
		return waiting.overdue
	})
	for i := range *v {
		(*v)[i].overdue = true
	}
}
