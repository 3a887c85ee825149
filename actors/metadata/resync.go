package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/resync"
)

// Messages between the actors of a node are lost when an actor is replaced. Their senders also publish their
// state, so at each resync.Tick the actor compares that state with what it has been told.
//
// The messages cannot merely wake the actor to read that state. Only applied has the events between two
// images, which subscribers need. A published leader may be ahead of the images in the mailbox, and would be
// given an outdated membership (see logMembers.sync). A link that went down and up again looks unchanged.

// observed is what the actor has seen of its Raft group.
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

// offlineRepeats is how often the parent is told that the replica is back online. It does not confirm that.
const offlineRepeats = 3

// onResync does what lost messages would have caused, and repeats the requests that may have been lost.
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
		a.timers.Cancel(tick{}) // Its message may be lost, and no deadline should wait for the repetition.
		a.onTick(c)
	}
}

// resyncGroup handles the image and then the events that the group had published one tick ago. Newer ones may
// still be in the mailbox. If the events have changed since, the old ones are outdated and are skipped.
func (a *Actor) resyncGroup(c *kit.Context) {
	o := &a.observed
	events, published := o.events, o.image
	o.events = o.status.Events()
	o.image = a.options.Current.Image()
	if published == nil {
		return // This is the first tick.
	}
	a.onApplied(c, applied{image: published}) // It ignores an image that the actor has already.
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

// resyncPeers makes up for lost events of links, lost bootstrap statuses and a lost raftactor.SetPeers.
func (a *Actor) resyncPeers(c *kit.Context) {
	a.linkEvents.Repeat(c, a.options.Peers, a.onUp, a.onDown)
	for _, node := range a.links.reached() {
		if a.statuses.peers[node].state != link.Member { // Any other state is about to change.
			a.statuses.send(a.image, node, true)
		}
	}
	a.addresses.repeat()
}
