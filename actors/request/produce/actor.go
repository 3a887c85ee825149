package produce

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Actor collects the results of one Produce request. See the package comment for its card.
type Actor struct {
	slot        uint64
	gather      *Gather
	timeout     time.Duration
	timer       kit.Timer // nil if the actor failed before it started
	verifyStart time.Time // when the coordinator was first asked
	retryTimer  kit.Timer // nil unless the next attempt waits
	checks      request.Checks
	verified    bool          // Verified has been sent.
	backoff     time.Duration // the latest pause between attempts

	validating *kit.BackgroundTasks    // nil unless schemas are validated in the background
	validated  atomic.Pointer[[]error] // a result for each of Gather.unvalidated, until they are handled
}

// confirmed has the result of partition.SuspectedDuplicate.Confirm.
type confirmed group.Proposed

// Spec returns how to spawn the actor of a request whose appends are about to be proposed with its address
// as ReplyTo. The gather belongs to the actor from then on.
func Spec(slot uint64, gather *Gather, timeout time.Duration, log *zerolog.Logger) kit.Spec {
	return kit.Spec{
		New:   func() kit.Actor { return &Actor{slot: slot, gather: gather, timeout: timeout} },
		Log:   log,
		Hang:  kit.HangPolicy{Then: kit.Replace, Affects: kit.OneCaller},
		Brief: true,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case validated:
		a.onValidated(c)
	case interbroker.Answered:
		a.onAnswered(c, m)
	case again:
		a.ask(c)
	case group.Proposed:
		a.onProposed(c, m)
	case confirmed:
		a.answer(c, group.Proposed(m))
	case expired, request.Abandon:
		a.onExpired(c)
	case request.Inquiry:
		a.onInquiry(c)
	case request.Barrier:
		a.onBarrier(c, m)
	case kit.Stopping:
		a.onStopping()
	case kit.Stopped:
		a.onStopped()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.timer = c.After(a.timeout, expired{})
	if a.gather.Unverified() {
		a.verifyNext(c)
	}
}

// verifyNext starts the next check that the appends wait for. After the last one, it tells the connection
// which appends it may propose.
func (a *Actor) verifyNext(c *kit.Context) {
	switch {
	case len(a.gather.unvalidated) > 0:
		a.validateSchemas(c)
	case a.gather.Unverified():
		a.verifyStart = c.Now()
		a.ask(c)
	default:
		a.verified = true
		c.Parent().Tell(Verified{Slot: a.slot, Refused: a.gather.withdrawn()})
		a.maybeFinish(c)
	}
}

// ask asks the coordinator of the transaction whether the partitions take part in it.
func (a *Actor) ask(c *kit.Context) {
	a.retryTimer = nil
	t := a.gather.transaction
	node := t.coordinator()
	if node == partition.NoLeader {
		request.EnsureTransactionsTopic(t.env)
		a.decide(c, t.all(protocol.CoordinatorNotAvailable))
		return
	}
	t.env.Brokers.Tell(interbroker.Ask{
		Node: node, Request: t.verifyRequest(a.gather.expected), ReplyTo: a.gather.replies.Address(c.Self()),
		Timeout: min(a.timeout, interbroker.AttemptTimeout),
	})
}

func (a *Actor) onAnswered(c *kit.Context, m interbroker.Answered) {
	a.gather.replies.Received()
	t := a.gather.transaction
	codes := t.codes(a.gather.expected, m)
	if t.shouldRetry(codes) && c.Now().Sub(a.verifyStart) < verifyRetryTimeout {
		a.backoff = verifyBackoff.Next(a.backoff)
		a.retryTimer = c.After(a.backoff, again{})
		return
	}
	a.decide(c, codes)
}

// decide applies the outcome of the transaction's verification.
func (a *Actor) decide(c *kit.Context, codes []protocol.Code) {
	a.gather.verifyTransaction(codes)
	a.verifyNext(c)
}

func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	a.gather.replies.Received()
	if suspected, is := m.Result.(partition.SuspectedDuplicate); is && m.Err == nil {
		a.confirm(c, suspected, m.Token)
		return
	}
	a.answer(c, m)
}

// confirm reads the disk outside of the turn. A slow disk would have the actor replaced as hung, with the
// results of all other partitions, and HangPolicy.Disk would spare every write actor that really hangs. To
// wait for the task in Stopped would count as a hang too; it only reads, so it may outlive the actor.
func (a *Actor) confirm(c *kit.Context, suspected partition.SuspectedDuplicate, token uint64) {
	replica, result := a.gather.expected[token].replica, confirmed{Token: token}
	new(kit.BackgroundTasks).Go(c, func(context.Context) (err error) {
		result.Result, err = suspected.Confirm(replica)
		return err
	}, func(err error) any {
		result.Err = err
		return result
	})
}

func (a *Actor) answer(c *kit.Context, m group.Proposed) {
	if next := a.gather.Answer(m); next != nil {
		replyTo := a.gather.replies.Address(c.Self())
		next.Core.Tell(group.Propose{Request: next.Request, ReplyTo: replyTo, Token: m.Token})
		return
	}
	a.maybeFinish(c)
}

func (a *Actor) onExpired(c *kit.Context) {
	a.gather.Expire()
	a.maybeFinish(c)
}

// onInquiry makes up for any message that the request may have lost.
func (a *Actor) onInquiry(c *kit.Context) {
	a.gather.replies.Check(c)
	switch {
	case a.checks.Overdue(a.timeout):
		a.onExpired(c)
	case a.verified:
		a.verifyNext(c)
	case a.retryTimer != nil:
		a.retryTimer.Stop()
		a.ask(c)
	default:
		a.onValidated(c)
	}
}

func (a *Actor) onBarrier(c *kit.Context, m request.Barrier) {
	if a.gather.replies.Lost(m) {
		a.onExpired(c)
	}
}

// maybeFinish sends the response and stops the actor once every partition has a result. Later messages find
// the actor gone and are only counted.
func (a *Actor) maybeFinish(c *kit.Context) {
	if a.gather.Open() > 0 {
		return
	}
	c.Parent().Tell(Done{Slot: a.slot, Response: a.gather.Response(), Failed: a.gather.Failed()})
	c.Stop(c.Self())
}

func (a *Actor) onStopping() {
	for _, timer := range []kit.Timer{a.timer, a.retryTimer} {
		if timer != nil {
			timer.Stop()
		}
	}
}

func (a *Actor) onStopped() {
	if a.validating != nil {
		a.validating.End()
	}
}

// Propose sends the appends of a request, except for those with one of the refused tokens, which are in the
// order of the proposals. The replies go to the write actor, which may already be running.
func (g *Gather) Propose(proposals []Proposal, actor kit.Address, refused []uint64) {
	replyTo := g.replies.Address(actor)
	var together *countdown.Countdown
	if count := len(proposals) - len(refused); count > 1 {
		together = countdown.New(count)
	}
	bytes := 0
	for i := range proposals {
		bytes += len(proposals[i].Append.Batch)
	}
	for i := range proposals {
		proposal := &proposals[i]
		if len(refused) > 0 && refused[0] == proposal.Token {
			refused = refused[1:]
			continue
		}
		proposal.Replica.Core.Tell(group.Propose{
			Request: proposal.request(), ReplyTo: replyTo, Token: proposal.Token, Together: together,
			PinsMuch: bytes > group.MaxPinnedBytes,
		})
	}
}
