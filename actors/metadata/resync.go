package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/resync"
)

// observed is what the actor knows of its Raft group, for finding lost messages.
type observed struct {
	status    *group.Status // nil until the host has sent it
	unstarted int           // ticks in the phase opening
	informed  bool          // A LeaderChanged has been handled, so a described status may be stale.
	caughtUp  bool          // A CaughtUp has been handled.
	repeats   int           // how often the parent is yet to be told that the replica is online

	// The group had published these at the last tick, so their messages have arrived or are lost.
	events group.Events
	image  *image.Image
}

// isIdle reports whether the local replica has applied all its entries.
func (o *observed) isIdle() bool {
	if o.status == nil {
		return false
	}
	view := o.status.View()
	return view.Applied == view.Last
}

// offlineRepeats is how often the parent is told again that the replica is online.
const offlineRepeats = 3

// onResync makes up for lost messages.
func (a *Actor) onResync(c *kit.Context) {
	if o := &a.observed; o.status != nil {
		a.resyncGroup(c)
	} else if a.phase == opening {
		if o.unstarted++; resync.IsDue(o.unstarted) {
			a.startGroup(c)
		}
	}
	if a.links.clustered() {
		a.resyncPeers(c)
	}
	a.answers.Drain(c, a.onForwardReturned)
	for _, change := range a.attempts.review(&a.proposals, a.leader.Term, a.observed.isIdle) {
		a.abandon(c, change)
	}
	a.versionCalls.expire()
	if a.timers.IsPending(tick{}) && c.Now().After(a.timerAt) || a.quorums.Len() > 0 {
		a.timers.Cancel(tick{})
		a.onTick(c)
	}
}

// resyncGroup handles the image before the events, in which order the group publishes them.
func (a *Actor) resyncGroup(c *kit.Context) {
	o := &a.observed
	events, published := o.events, o.image
	o.events = o.status.Events()
	o.image = a.options.Current.Image()
	if published == nil {
		return
	}
	a.onApplied(c, applied{image: published})
	if len(a.members.wanted.Voters) > 0 && o.status.Lacks(a.members.wanted) {
		a.core.Tell(a.members.wanted)
	}
	if events != o.events {
		return
	}
	if l := events.Leader; l.Leader != a.leader.Leader || l.Term != a.leader.Term || l.Ready != a.leader.Ready {
		a.onLeaderChanged(c, l)
	}
	if events.CaughtUp && !o.caughtUp {
		a.onCaughtUp(c)
	}
	if events.Offline != nil || a.options.Current.offline.Load() || o.repeats > 0 {
		a.publishOffline(c, events.Offline)
	}
}

// publishOffline tells the parent that the replica is offline, or for nil that it is online.
func (a *Actor) publishOffline(c *kit.Context, offline *raftactor.Offline) {
	if offline != nil {
		a.observed.repeats = offlineRepeats
		c.Guard(func() { a.options.Current.offline.Store(true) })
		c.Parent().Tell(*offline)
		return
	}
	a.observed.repeats--
	c.Parent().Tell(raftactor.Online{Group: image.MetadataGroup})
	c.Guard(func() { a.options.Current.offline.Store(false) })
}

func (a *Actor) resyncPeers(c *kit.Context) {
	a.linkEvents.Repeat(c, a.options.Peers, a.onUp, a.onDown)
	for _, node := range a.links.reached() {
		if a.statuses.peers[node].state != link.Member { // Any other state is about to change.
			a.statuses.send(a.image, node, true)
		}
	}
	a.addresses.repeat()
}
