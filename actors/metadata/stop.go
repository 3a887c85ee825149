package metadata

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// onStopping answers all pending requests. Otherwise they would wait for their deadlines, and delay the
// shutdown of the node. Changes that were sent may still commit; queued ones will not.
func (a *Actor) onStopping(c *kit.Context) {
	failed := c.Failed()
	giveUp := func(one *proposal, err error) {
		asked := one.purpose == forCaller || one.purpose == forPeer
		if asked && !isAnswered(failed, one.replyTo, one.callerToken) {
			a.settle(c, one, nil, err)
		}
	}
	for _, one := range a.proposals.takeQueued(true) {
		a.proposals.open.Take(one.token)
		giveUp(one, errNotController)
	}
	for _, one := range a.proposals.open.Drain() {
		giveUp(one, errLostLeadership)
	}
	for _, q := range a.quorums.Drain() {
		if !isAnswered(failed, q.replyTo, q.token) {
			q.answer(nil, a.image, errNotController)
		}
	}
	for _, token := range slices.Sorted(maps.Keys(a.versionWaits)) {
		a.endVersionWait(token)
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
	var failedCaller kit.Address
	var number uint64
	switch m := failed.(type) {
	case Submit:
		failedCaller, number = m.ReplyTo, m.Token
	case AllocateProducerID:
		failedCaller, number = m.ReplyTo, m.Token
	case DescribeQuorum:
		failedCaller, number = m.ReplyTo, m.Token
	case link.Incoming:
		failedCaller, number = m.ReplyTo, m.Token
	default:
		return false
	}
	return number == token && failedCaller.Equal(replyTo)
}
