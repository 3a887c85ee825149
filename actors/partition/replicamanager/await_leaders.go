package replicamanager

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// maxLeaderWaiters limits the requests that wait for leaders. Further ones are answered at once with the
// current state.
const maxLeaderWaiters = 10_000

// leaderWaiter is one AwaitLeaders request, with the topics that still lack a leader.
type leaderWaiter struct {
	AwaitLeaders
	missing map[image.TopicID]struct{}
}

// leaderWaiters holds the AwaitLeaders requests that have not been answered. It is independent of the
// actor.
//
// unready counts, for every topic, the partitions without a ready leader on any node, so that a change of
// one partition costs the same whether its topic has one partition or ten thousand.
type leaderWaiters struct {
	unready map[image.TopicID]int
	list    []*leaderWaiter
}

// topicAdded records new partitions of a topic, of which unready have no leader yet.
func (a *leaderWaiters) topicAdded(id image.TopicID, unready int) {
	if a.unready == nil {
		a.unready = make(map[image.TopicID]int)
	}
	if a.unready[id] += unready; a.unready[id] == 0 {
		a.settled(id)
	}
}

// topicRemoved forgets a topic, so that no request waits for it any more.
func (a *leaderWaiters) topicRemoved(id image.TopicID) {
	delete(a.unready, id)
	a.settled(id)
}

// led records that one partition of a topic has gained or lost its ready leader.
func (a *leaderWaiters) led(id image.TopicID, wasReady, ready bool) {
	if _, known := a.unready[id]; !known || wasReady == ready {
		return
	}
	if !ready {
		a.unready[id]++
	} else if a.unready[id]--; a.unready[id] == 0 {
		a.settled(id)
	}
}

// any reports whether some partition has no ready leader.
func (a *leaderWaiters) any() bool {
	for _, count := range a.unready {
		if count > 0 {
			return true
		}
	}
	return false
}

// add registers a request, or answers it at once if all its topics have leaders.
func (a *leaderWaiters) add(m AwaitLeaders) {
	waiter := &leaderWaiter{m, make(map[image.TopicID]struct{}, len(m.Topics))}
	for _, id := range m.Topics {
		if count, known := a.unready[id]; !known || count > 0 {
			waiter.missing[id] = struct{}{}
		}
	}
	if len(waiter.missing) == 0 || len(a.list) >= maxLeaderWaiters {
		m.ReplyTo.Tell(LeadersReady{Token: m.Token})
		return
	}
	a.list = append(a.list, waiter)
}

// seen stops waiting for topics that image i shows to have been deleted. It is called after a full
// reconciliation, when no event will report those deletions.
func (a *leaderWaiters) seen(i *image.Image) {
	for _, waiter := range slices.Clone(a.list) {
		for id := range waiter.missing {
			if waiter.Last < i.NextGroup() && i.TopicByID(id) == nil {
				a.settled(id)
			}
		}
	}
}

// settled takes a topic off the waiting requests, and answers those that wait for nothing else.
func (a *leaderWaiters) settled(id image.TopicID) {
	a.list = slices.DeleteFunc(a.list, func(waiter *leaderWaiter) bool {
		if delete(waiter.missing, id); len(waiter.missing) == 0 {
			waiter.ReplyTo.Tell(LeadersReady{Token: waiter.Token})
		}
		return len(waiter.missing) == 0
	})
}
