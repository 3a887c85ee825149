package metadata

import (
	"errors"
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
	change := &proposal{
		request: m.Request, deadline: c.Now().Add(timeout), replyTo: m.ReplyTo, callerToken: m.Token,
		isStored: m.IsStored,
	}
	if !a.propose(c, change) {
		m.ReplyTo.Tell(Submitted{Token: m.Token, Err: errBusy})
	}
}

// propose begins a change: at once if the leader is known, else when it is. It declines when there are too
// many open changes.
func (a *Actor) propose(c *kit.Context, change *proposal) bool {
	if !a.proposals.add(change) {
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
	if a.leader.Ready {
		for _, change := range a.proposals.takeQueued(a.image.HasBrokers()) {
			a.send(c, change)
		}
		return
	}
	if node, found := a.forwardTarget(); found {
		for _, change := range a.proposals.takeQueued(true) {
			a.forward(c, change, node)
		}
	}
}

// send proposes a change to the local Raft group, which this replica leads. Before the replacement of a
// disk, the group only confirms its leadership, which proves that the image is current.
func (a *Actor) send(c *kit.Context, change *proposal) {
	if a.demoteFirst(c, change) || a.maybeCheckDisk(c, change) {
		return
	}
	request := change.request
	if change.confirming = replaces(request); change.confirming {
		request = group.Confirm{}
	} else if change.isStored {
		request = controller.Stored{Request: request}
	}
	a.tellGroup(c, change, request)
}

// tellGroup makes one attempt at the local Raft group.
func (a *Actor) tellGroup(c *kit.Context, change *proposal, request any) {
	group.Call(a.core, 0, group.Propose{Request: request, ReplyTo: c.Self(), Token: change.token})
}

// onProposed completes a change, or queues it again if it did not enter the log.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	change, open := a.proposals.takeAnswered(m.Token)
	event, _ := m.Result.(image.Event)
	switch rejected, isRejected := event.(image.Rejected); {
	case !open: // its deadline came first
	case notBegun(m.Err):
		a.retry(c, change)
	case errors.Is(m.Err, kit.ErrOutcomeUnknown):
		a.onOutcomeUnknown(c, change)
	case m.Err != nil:
		a.settle(c, change, event, callerError(m.Err))
	case change.confirming: // A quorum has confirmed that this node leads.
		change.confirming = false
		a.proposals.open.Add(change.token, change, change.deadline)
		a.tellGroup(c, change, change.request)
	case isRejected:
		c.Log().Error().Err(rejected.Err).Msg("metadata change was rejected after it had passed the checks")
		a.settle(c, change, nil, rejected.Err)
	default:
		a.settle(c, change, event, nil)
	}
}

// retry queues a change again that did not enter the log. A forwarded change fails instead, since its
// sender may know the leader better by then. So does FormCluster, which only the leader proposes.
func (a *Actor) retry(c *kit.Context, change *proposal) {
	a.members.endRemoval(c, a.logState, change.token)
	if change.purpose == forPeer || change.purpose == forBootstrap {
		a.settle(c, change, nil, errNotController)
		return
	}
	a.proposals.requeue(change)
	if !a.nextFlush.IsSet() {
		a.nextFlush.Set(c, retryAfter, flush{})
	}
}

// settle passes the outcome of a change to its caller.
func (a *Actor) settle(c *kit.Context, change *proposal, event image.Event, err error) {
	a.members.endRemoval(c, a.logState, change.token)
	if change.doubtful && err != nil {
		err = errLostLeadership // The topic that exists already may be that of this request.
	}
	switch version := a.image.Version(); change.purpose {
	case forCaller:
		change.replyTo.Tell(Submitted{Token: change.callerToken, Event: event, Err: err, Version: version})
	case forPeer:
		change.answerPeer(c, version, event, err)
	case forProducerIDs:
		a.onBlock(c, event, err)
	case forBootstrap, forRegistering:
		a.onJoined(c, change.purpose, event, err)
	}
}

// onTick fails the requests that have timed out. Changes that were sent may still commit.
func (a *Actor) onTick(c *kit.Context) {
	for _, change := range a.proposals.expire(c.Now()) {
		err := errTimedOut
		if a.members.removals.waits(change.token) {
			err = errNeeded
		}
		a.settle(c, change, nil, err)
	}
	for _, q := range a.quorums.Expire(c.Now()) {
		q.answer(nil, a.image, errTimedOut)
	}
	a.arm(c)
}

// arm makes the timer go off at the earliest deadline.
func (a *Actor) arm(c *kit.Context) {
	next := a.proposals.open.Next()
	if next.IsZero() || a.timer.IsSet() && !next.Before(a.timerAt) {
		return
	}
	a.timer.Set(c, max(next.Sub(c.Now()), 0), tick{})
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
		a.ids.refuse()
	}
}

func (a *Actor) onBlock(c *kit.Context, event image.Event, err error) {
	block, is := event.(image.ProducerIDsAllocated)
	if err != nil || !is {
		c.Log().Warn().Err(err).Msg("cannot allocate producer ids")
		a.ids.refuse()
		return
	}
	if a.ids.stock(firstIDOf(block.First), block.Count) {
		a.allocateBlock(c)
	}
}
