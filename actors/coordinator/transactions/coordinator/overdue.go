package coordinator

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
)

// replyChecks is the number of checks after which a request counts as unanswered. It doubles with each
// unanswered attempt of a marker, up to maxDoublings times, so that a slow partition can still confirm it.
const (
	replyChecks  = 4
	maxDoublings = 2
)

func (a *Actor) awaitsReply() bool {
	return a.loader != nil || len(a.core.awaitingID)+len(a.markers.asked)+len(a.markers.checks) > 0
}

// onOverdue ends the waits for replies that may never come, because their sender hangs or was replaced.
func (a *Actor) onOverdue(c *kit.Context) {
	a.proposals.CheckTimeouts(c, a.options.Replica.Core)
	a.resumeLoad(c)
	a.idAges = a.idAges.Next(maps.Keys(a.core.awaitingID))
	for token, age := range kit.InOrder(a.idAges) {
		if age >= replyChecks {
			a.core.allocated(c.Now(), token, 0, false)
		}
	}
	a.checkAges = a.checkAges.Next(maps.Keys(a.markers.checks))
	for token, age := range kit.InOrder(a.checkAges) {
		if age >= replyChecks {
			delete(a.markers.checking, a.markers.checks[token].Topic)
			delete(a.markers.checks, token)
		}
	}
	a.markerAges = a.markerAges.Next(maps.Keys(a.markers.asked))
	for token, age := range kit.InOrder(a.markerAges) {
		if request := a.markers.asked[token]; request.isOverdue(age, a.options.Leader) {
			for _, item := range request.items {
				item.timeouts++
			}
			a.onAnswered(c, interbroker.Answered{Token: token})
		}
	}
}

// isOverdue reports whether a request is too old, or waits at a node that has lost one of its partitions.
func (r markerRequest) isOverdue(age int, leader Leader) bool {
	moved := func(item *pendingMarker) bool {
		node, _, _ := leader(item.tp.Topic, item.tp.Partition)
		return node != r.node
	}
	timeouts := 0
	for _, item := range r.items {
		timeouts = max(timeouts, item.timeouts)
	}
	return age >= replyChecks<<min(timeouts, maxDoublings) || age > 1 && slices.ContainsFunc(r.items, moved)
}
