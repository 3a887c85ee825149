package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
)

// onSubscribe sends the image that this actor has published last. It may be older than the one in
// Current, whose change is still in the mailbox: the subscriber gets that change next, with its events.
func (a *Actor) onSubscribe(c *kit.Context, m Subscribe) {
	if !slices.ContainsFunc(a.subscribers, m.Who.Equal) {
		a.subscribers = append(a.subscribers, m.Who)
		c.Watch(m.Who)
	}
	if m.Reconciler {
		a.reconciler = m.Who
	}
	m.Who.Tell(ImageChanged{Image: a.image, First: true, CaughtUp: a.options.Current.CaughtUp()})
}

func (a *Actor) onTerminated(m kit.Terminated) {
	a.subscribers = slices.DeleteFunc(a.subscribers, m.Who.Equal)
}

// tellReconciler sends a message to the reconciler, if it is subscribed.
func (a *Actor) tellReconciler(message any) {
	if !a.reconciler.IsZero() && slices.ContainsFunc(a.subscribers, a.reconciler.Equal) {
		a.reconciler.Tell(message)
	}
}

// onApplied publishes a change to the subscribers. A machine that was rebuilt from a checkpoint replays
// changes that have been published before. They are recognized by the image version, which every command
// raises by one, and skipped.
func (a *Actor) onApplied(c *kit.Context, m applied) {
	if m.image.Version() <= a.image.Version() {
		return
	}
	fresh := m.image.Version() - a.image.Version()
	a.image = m.image
	changed := ImageChanged{Image: m.image, CaughtUp: a.options.Current.CaughtUp()}
	if fresh <= uint64(len(m.events)) {
		changed.Events = m.events[uint64(len(m.events))-fresh:]
	} else {
		changed.First = true // opened at a snapshot: what led here is not known
	}
	for _, subscriber := range a.subscribers {
		subscriber.Tell(changed)
	}
	a.settleApplied(c)
	a.answerVersionCalls()
	a.flush(c) // changes that waited for the first broker
	a.broadcastStatus(c)
	a.syncPeers(c)
	wanted := a.wanted.Voters
	if a.syncMembers(); !slices.Equal(wanted, a.wanted.Voters) {
		a.askVoters(c)
	}
	a.resetVoterPoll(c)
	a.maybeRemoved(c)
	a.watchTokens(c)
	a.join(c)
	a.publishWaitReason(c)
}

// guarded writes a file unless the actor has been replaced; see kit.Context.Guard.
func guarded(c *kit.Context, write func() error) (err error) {
	c.Guard(func() { err = write() })
	return err
}
