package produce

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// Actor collects the results of one Produce request at a time. See the package comment for its card.
type Actor struct {
	writer      *writer
	gather      *Gather       // nil while the actor is idle
	timer       kit.Timer     // runs only if the request waits for more than its proposals, which have deadlines
	verifyStart time.Time     // when the coordinator was first asked
	backoff     time.Duration // the latest pause between attempts

	validating *kit.BackgroundTasks    // nil unless schemas are validated in the background
	validated  atomic.Pointer[[]error] // a result for each of Gather.unvalidated, until they are handled
}

// confirmed has the result of partition.SuspectedDuplicate.Confirm.
type confirmed group.Proposed

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	if a.gather == nil {
		if a.gather = a.writer.next.Swap(nil); a.gather == nil {
			return
		}
	}
	switch m := c.Message().(type) {
	case kit.Started, verify:
		a.maybeVerify(c)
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
	case expired:
		a.onExpired(c)
	case Abandon:
		if m.Slot == a.gather.slot {
			a.onExpired(c)
		}
	case kit.Stopped:
		a.onStopped()
	}
}

func (a *Actor) maybeVerify(c *kit.Context) {
	if a.gather.Unverified() {
		a.startTimer(c)
		a.verifyNext(c)
	}
}

func (a *Actor) startTimer(c *kit.Context) {
	if a.timer == nil {
		a.timer = c.After(a.gather.timeLeft(), expired{})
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
		c.Parent().Tell(Verified{Slot: a.gather.slot, Refused: a.gather.withdrawn()})
		a.maybeFinish(c)
	}
}

// ask asks the coordinator of the transaction whether the partitions take part in it.
func (a *Actor) ask(c *kit.Context) {
	t := a.gather.transaction
	node := t.coordinator()
	if node == partition.NoLeader {
		request.EnsureTransactionsTopic(t.env)
		a.decide(c, t.all(protocol.CoordinatorNotAvailable))
		return
	}
	interbroker.Call(t.env.Brokers, interbroker.Ask{
		Node: node, Request: t.verifyRequest(a.gather.expected), ReplyTo: c.Self(),
		Timeout: min(a.gather.timeout, interbroker.AttemptTimeout),
	})
}

func (a *Actor) onAnswered(c *kit.Context, m interbroker.Answered) {
	t := a.gather.transaction
	codes := t.codes(a.gather.expected, m)
	if t.shouldRetry(codes) && c.Now().Sub(a.verifyStart) < verifyRetryTimeout {
		a.backoff = verifyBackoff.Next(a.backoff)
		c.After(a.backoff, again{})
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
	a.startTimer(c)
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
		group.Call(next.Core, a.gather.timeLeft(), group.Propose{
			Request: next.Request, ReplyTo: c.Self(), Token: m.Token,
		})
		return
	}
	a.maybeFinish(c)
}

// onExpired stops the actor, because replies for this request may still come.
func (a *Actor) onExpired(c *kit.Context) {
	a.gather.Expire()
	c.Parent().Tell(a.gather.Done())
	c.Stop(c.Self())
}

// maybeFinish sends the response once every partition has a result. Each call of the request has had its
// outcome by then, so the actor is free for another.
func (a *Actor) maybeFinish(c *kit.Context) {
	if a.gather.Open() > 0 {
		return
	}
	done := a.gather.Done()
	if a.timer != nil {
		a.timer.Stop()
	}
	if a.validating == nil {
		done.idle, *a = a.writer, Actor{writer: a.writer}
	} else {
		c.Stop(c.Self())
	}
	c.Parent().Tell(done)
}

func (a *Actor) onStopped() {
	if a.validating != nil {
		a.validating.End()
	}
}

// Propose sends the appends of a request, except for those with one of the refused tokens, which are in the
// order of the proposals. The replies go to the write actor, which may already be running.
func (g *Gather) Propose(proposals []Proposal, actor kit.Address, refused []uint64) {
	timeout, buffer := g.timeLeft(), g.buffer
	g.buffer = nil
	var together *countdown.Countdown
	if count := len(proposals) - len(refused); count > 1 {
		together = countdown.New(count)
	}
	for i := range proposals {
		proposal := &proposals[i]
		if len(refused) > 0 && refused[0] == proposal.Token {
			refused = refused[1:]
			continue
		}
		call := &g.expected[proposal.Token].call
		call.Send(proposal.Replica.Core, actor, timeout, func(to kit.Address) kit.Request {
			return group.Propose{
				Request: proposal.request(), ReplyTo: to, Token: proposal.Token, Together: together,
				Pins:   max(g.requestBytes, cap(proposal.Append.Batch)),
				Buffer: buffer.RetainFor(proposal.Append.Batch),
			}
		})
	}
	buffer.Release()
}
