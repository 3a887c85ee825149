package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// onStopping answers all pending requests. Otherwise they would wait for their deadlines, and delay the
// shutdown of the node. Changes that were sent may still commit; queued ones will not.
func (a *Actor) onStopping(c *kit.Context) {
	failed := c.Failed()
	giveUp := func(change *proposal, err error) {
		asked := change.purpose == forCaller || change.purpose == forPeer
		if asked && !isAnswered(failed, change.replyTo, change.callerToken) {
			a.settle(c, change, nil, err)
		}
	}
	for _, change := range a.proposals.takeQueued(true) {
		a.proposals.open.Take(change.token)
		giveUp(change, errNotController)
	}
	for _, change := range a.proposals.open.Drain() {
		giveUp(change, errLostLeadership)
	}
	for _, q := range a.quorums.Drain() {
		if !isAnswered(failed, q.replyTo, q.token) {
			q.answer(nil, a.image, errNotController)
		}
	}
	for token := range kit.InOrder(a.versionWaits.open) {
		a.versionWaits.end(token)
	}
	for _, waiting := range a.versionCalls {
		if !isAnswered(failed, waiting.call.ReplyTo, waiting.call.Token) {
			waiting.call.Refuse(errImageBehind)
		}
	}
	a.ids.refuse(failed)
	a.search.tasks.End()
}

// isAnswered reports whether a request is the message that made the actor panic, which kit has answered.
func isAnswered(failed any, replyTo kit.Address, token uint64) bool {
	switch m := failed.(type) {
	case Submit:
		return m.Token == token && m.ReplyTo.Equal(replyTo)
	case AllocateProducerID:
		return m.Token == token && m.ReplyTo.Equal(replyTo)
	case DescribeQuorum:
		return m.Token == token && m.ReplyTo.Equal(replyTo)
	case link.Incoming:
		return m.Token == token && m.ReplyTo.Equal(replyTo)
	}
	return false
}
