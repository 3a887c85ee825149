package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// retryAfter is the pause before a change is tried again that the group did not take although it said that
// it would: it is being rebuilt, or knows more than the image does.
const retryAfter = 20 * time.Millisecond

func (a *Actor) onSubmit(c *kit.Context, m Submit) {
	timeout := m.Timeout
	if timeout <= 0 {
		timeout = defaultTimeout
	}
	one := &proposal{request: m.Request, deadline: c.Now().Add(timeout), replyTo: m.ReplyTo, askers: m.Token}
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

func (a *Actor) onFlush(c *kit.Context) {
	a.retrying = false
	a.flush(c)
}

// flush sends the queued changes to the leader. Changes of other askers wait until this broker is registered.
func (a *Actor) flush(c *kit.Context) {
	if a.ready {
		for _, one := range a.proposals.takeQueued(a.image.HasBrokers()) {
			a.send(c, one)
		}
		return
	}
	if node, found := a.gateway(); found {
		for _, one := range a.proposals.takeQueued(true) {
			a.pass(c, one, node)
		}
	}
}

// send gives a change to the group here, which this replica leads. A plan is made of the image, so the
// group is only asked to confirm that this is the newest one.
func (a *Actor) send(c *kit.Context, one *proposal) {
	if a.keepBack(c, one) {
		return
	}
	if a.inquire(c, one) {
		return
	}
	request := a.emptying.spare(c, one.request)
	one.asks = replaces(request)
	if controller.IsPlan(request) || one.asks {
		request = group.Confirm{}
	}
	a.core.Tell(group.Propose{Request: request, ReplyTo: c.Self(), Token: one.token})
}

// onProposed ends a change, or queues it again if it was not begun.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	one, open := a.proposals.open.Take(m.Token)
	if !open {
		return // its deadline came first
	}
	if m.Err != nil && notBegun(m.Err) {
		a.again(c, one)
		return
	}
	if m.Err == nil && one.asks {
		a.begin(c, one)
		return
	}
	if m.Err == nil && controller.IsPlan(one.request) {
		a.carryOut(c, one)
		return
	}
	event, _ := m.Result.(image.Event)
	err := refused(m.Err)
	if rejected, is := event.(image.Rejected); is && err == nil {
		c.Log().Error().Err(rejected.Err).Msg("metadata change was rejected after it had passed the checks")
		event, err = nil, rejected.Err
	}
	a.settle(c, one, event, err)
}

// again repeats a change that was not begun. Changes from other brokers are not repeated here, since those
// brokers may know the leader better by then; and only the leader forms a cluster.
func (a *Actor) again(c *kit.Context, one *proposal) {
	a.departed(c, one.token)
	if one.purpose == forPeer || one.purpose == forForming {
		a.settle(c, one, nil, errNotController)
		return
	}
	a.proposals.requeue(one)
	if !a.retrying {
		a.retrying = true
		c.After(retryAfter, flush{})
	}
}

// settle passes the outcome of a change to its asker.
func (a *Actor) settle(c *kit.Context, one *proposal, event image.Event, err error) {
	a.departed(c, one.token)
	switch one.purpose {
	case forAsker:
		one.replyTo.Tell(Submitted{Token: one.askers, Event: event, Err: err})
	case forPeer:
		a.answer(c, one, event, err)
	case forPlan:
		a.onMoved(c, one, event, err)
	case forProducerIDs:
		a.onBlock(c, event, err)
	case forForming, forRegistering:
		a.onJoined(c, one.purpose, event, err)
	}
}

// onTick ends the changes whose time is up. If they were sent they may still be made.
func (a *Actor) onTick(c *kit.Context) {
	a.timer = nil
	for _, one := range a.proposals.expire(c.Now()) {
		err := errTimedOut
		if _, waits := a.departing[one.token]; waits {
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
	if next.IsZero() || a.timer != nil && !next.Before(a.timerAt) {
		return
	}
	if a.timer != nil {
		a.timer.Stop()
	}
	a.timer, a.timerAt = c.After(max(next.Sub(c.Now()), 0), tick{}), next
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
		a.ids.fail()
	}
}

func (a *Actor) onBlock(c *kit.Context, event image.Event, err error) {
	block, is := event.(image.ProducerIDsAllocated)
	if err != nil || !is {
		c.Log().Warn().Err(err).Msg("cannot allocate producer ids")
		a.ids.fail()
		return
	}
	if a.ids.stock(block.First, block.Count) {
		a.allocateBlock(c)
	}
}
