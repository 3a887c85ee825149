package coordinator

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
)

// replyChecks is the number of checks after which a request counts as unanswered. It doubles with each
// unanswered attempt of a marker, up to maxDoublings times, so that a slow partition can still confirm it.
const (
	replyChecks  = 4
	maxDoublings = 2
)

// replyTimeout is how long the coordinator waits for the metadata actor.
const replyTimeout = replyChecks * time.Second

// onOverdue sends markers again that another broker has not confirmed, because it may be stalled.
func (a *Actor) onOverdue(c *kit.Context) {
	a.resumeLoad(c)
	for token, request := range kit.InOrder(a.markers.asked) {
		request.age++
		if a.markers.asked[token] = request; request.isOverdue(a.options.Leader) {
			for _, item := range request.items {
				item.timeouts++
			}
			a.onAnswered(c, interbroker.Answered{Token: token})
		}
	}
}

// isOverdue reports whether a request is too old, or waits at a node that has lost one of its partitions.
func (r markerRequest) isOverdue(leader Leader) bool {
	moved := func(item *pendingMarker) bool {
		node, _, _ := leader(item.tp.Topic, item.tp.Partition)
		return node != r.node
	}
	timeouts := 0
	for _, item := range r.items {
		timeouts = max(timeouts, item.timeouts)
	}
	return r.age >= replyChecks<<min(timeouts, maxDoublings) || r.age > 1 && slices.ContainsFunc(r.items, moved)
}
