package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
)

// onStopping tells the callers of the queued changes that those will not be made. kit fails the other open
// requests, whose changes may still commit.
func (a *Actor) onStopping(c *kit.Context) {
	for _, change := range a.proposals.takeQueued(true) {
		if change.purpose == forCaller || change.purpose == forPeer {
			a.settle(c, change, nil, errNotController)
		}
	}
	a.search.tasks.End()
}
