package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// retryAfter is the delay before a change is retried that the Raft group rejected although it had reported
// itself ready: the group is restarting, or its state is ahead of the image.
const retryAfter = 20 * time.Millisecond

func (a *Actor) onSubmit(c *kit.Context, m Submit) {
	timeout := m.Timeout
	if timeout <= 0 {
		timeout = defaultTimeout
	}
	one := &proposal{
		request: m.Request, deadline: c.Now().Add(timeout), replyTo: m.ReplyTo, callerToken: m.Token,
	}
	if !a.propose(c, one) {
		m.ReplyTo.Tell(Submitted{Token: m.Token, Err: errBusy})
	}
}

// propose begins a change: at once if the leader is known, else when it is. It declines when there are too
// many open changes.
func (a *Actor) propose(c *kit.Context, one *proposal) bool {
	if !a.proposals.add(one) {
		return false
	}
	a.arm(c)
	a.flush(c)
	return true
}

// proposeOwn begins a change for the actor itself.
func (a *Actor) proposeOwn(c *kit.Context, why purpose, request any) bool {
	return a.propose(c, &proposal{purpose: why, request: request, deadline: c.Now().Add(defaultTimeout)})
}

// flush sends the queued changes to the leader. On the leader, callers' changes wait until a broker is
// registered.
func (a *Actor) flush(c *kit.Context) {
	if a.ready {
		for _, one := range a.proposals.takeQueued(a.image.HasBrokers()) {
			a.send(c, one)
		}
		return
	}
	if node, found := a.forwardTarget(); found {
		for _, one := range a.proposals.takeQueued(true) {
			a.forward(c, one, node)
		}
	}
}

// send proposes a change to the local Raft group, which this replica leads. A plan is computed from the
// image, so for a plan the group only confirms its leadership, which proves that the image is current.
func (a *Actor) send(c *kit.Context, one *proposal) {
	if a.demoteFirst(c, one) {
		return
	}
	if a.maybeCheckDisk(c, one) {
		return
	}
	request := one.request
	one.confirming = replaces(request)
	if one.expands = controller.IsPlan(a.image, request); one.expands || one.confirming {
		request = group.Confirm{}
	}
	a.noteSent(one, false)
	a.core.Tell(group.Propose{Request: request, ReplyTo: c.Self(), Token: one.token})
}

// onProposed completes a change, or queues it again if it did not enter the log.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	one, open := a.proposals.open.Take(m.Token)
	if !open {
		return // its deadline came first
	}
	one.attempt = nil
	if m.Err != nil && notBegun(m.Err) {
		a.retry(c, one)
		return
	}
	if m.Err == nil && one.confirming {
		a.proposeConfirmed(c, one)
		return
	}
	if m.Err == nil && one.expands {
		a.executePlan(c, one)
		return
	}
	event, _ := m.Result.(image.Event)
	err := callerError(m.Err)
	if rejected, is := event.(image.Rejected); is && err == nil {
		c.Log().Error().Err(rejected.Err).Msg("metadata change was rejected after it had passed the checks")
		event, err = nil, rejected.Err
	}
	a.settle(c, one, event, err)
}

// retry queues a change again that did not enter the log. A forwarded change fails instead, since its
// sender may know the leader better by then. So does FormCluster, which only the leader proposes.
func (a *Actor) retry(c *kit.Context, one *proposal) {
	a.endRemoval(c, one.token)
	if one.purpose == forPeer || one.purpose == forBootstrap {
		a.settle(c, one, nil, errNotController)
		return
	}
	a.proposals.requeue(one)
	if !a.timers.IsPending(flush{}) {
		a.timers.After(c, retryAfter, flush{})
	}
}

// settle passes the outcome of a change to its caller.
func (a *Actor) settle(c *kit.Context, one *proposal, event image.Event, err error) {
	a.endRemoval(c, one.token)
	if one.doubtful && err != nil {
		err = errLostLeadership // The topic that exists already may be that of this request.
	}
	if drain, is := one.request.(controller.Drain); is && err == nil && !a.image.Reads(image.PlacementFormat) {
		a.tellReconciler(DrainRequested(drain))
	}
	switch one.purpose {
	case forCaller:
		one.replyTo.Tell(Submitted{Token: one.callerToken, Event: event, Err: err, Version: a.image.Version()})
	case forPeer:
		a.answer(c, one, event, err)
	case forPlan:
		a.onMoved(c, one, event, err)
	case forProducerIDs:
		a.onBlock(c, event, err)
	case forBootstrap, forRegistering:
		a.onJoined(c, one.purpose, event, err)
	}
}

// onTick fails the requests that have timed out. Changes that were sent may still commit.
func (a *Actor) onTick(c *kit.Context) {
	for _, one := range a.proposals.expire(c.Now()) {
		err := errTimedOut
		if _, waits := a.removals[one.token]; waits {
			err = errNeeded
		}
		a.settle(c, one, nil, err)
	}
	for _, q := range a.quorums.Expire(c.Now()) {
		q.answer(nil, a.image, errTimedOut)
	}
	a.arm(c)
}

// arm makes the timer go off at the earliest deadline.
func (a *Actor) arm(c *kit.Context) {
	next := a.proposals.open.Next()
	if next.IsZero() || a.timers.IsPending(tick{}) && !next.Before(a.timerAt) {
		return
	}
	a.timers.Cancel(tick{})
	a.timers.After(c, max(next.Sub(c.Now()), 0), tick{})
	a.timerAt = next
}

// onAllocate returns a producer id from the current block, or after the next block has been allocated.
func (a *Actor) onAllocate(c *kit.Context, m AllocateProducerID) {
	if a.ids.ask(m) {
		a.allocateBlock(c)
	}
}

func (a *Actor) allocateBlock(c *kit.Context) {
	block := controller.AllocateProducerIDs{Broker: a.options.NodeID, Count: blockSize}
	if !a.proposeOwn(c, forProducerIDs, block) {
		a.ids.refuse(nil)
	}
}

func (a *Actor) onBlock(c *kit.Context, event image.Event, err error) {
	block, is := event.(image.ProducerIDsAllocated)
	if err != nil || !is {
		c.Log().Warn().Err(err).Msg("cannot allocate producer ids")
		a.ids.refuse(nil)
		return
	}
	if a.ids.stock(firstIDOf(block.First), block.Count) {
		a.allocateBlock(c)
	}
}
