package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/resync"
)

// observed is what the actor knows of its Raft group, for finding lost messages.
type observed struct {
	status       *group.Status
	started      bool // The host has confirmed that it runs the group.
	unstarted    int  // ticks without that
	leader, term uint64
	caughtUp     bool
	repeats      int // how often the parent is yet to be told whether the replica is offline

	// The group had published these at the last tick, so their messages have arrived or are lost.
	events group.Events
	image  *image.Image
}

// offlineRepeats is how often the parent is told again that the replica is online.
const offlineRepeats = 3

// onResync makes up for lost messages.
func (a *Actor) onResync(c *kit.Context) {
	if o := &a.observed; o.status != nil {
		a.resyncGroup(c)
	} else if a.opened && !o.started {
		if o.unstarted++; resync.IsDue(o.unstarted) {
			a.startGroup(c)
		}
	}
	if a.clustered() {
		a.resyncPeers(c)
	}
	a.answers.Drain(c, a.onForwardReturned)
	a.reviewAttempts(c)
	a.expireVersionCalls()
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
	if len(a.wanted.Voters) > 0 && o.status.Lacks(a.wanted) {
		a.core.Tell(a.wanted)
	}
	if events != o.events {
		return
	}
	if l := events.Leader; l.Leader != o.leader || l.Term != o.term || l.Ready != a.ready {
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
	a.links.Repeat(c, a.options.Peers, a.onUp, a.onDown)
	for _, node := range a.reached() {
		if a.bootstrap.peers[node].state != link.Member { // Any other state is about to change.
			a.sendStatus(node, true)
		}
	}
	nodes := a.options.Peers.Nodes()
	lacksLink := func(p raftactor.Peer) bool { return p.Address != "" && !slices.Contains(nodes, p.Node) }
	if slices.ContainsFunc(a.linked.Peers, lacksLink) {
		a.options.Raft.Tell(a.linked)
	}
}
