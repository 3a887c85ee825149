package metadata

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
)

// subscribers are the actors that get every ImageChanged.
//
// Invariant: each is listed once, and a reconciler that has terminated gets no message.
type subscribers struct {
	all        []kit.Address
	reconciler kit.Address // the subscriber that has set Subscribe.Reconciler
}

// add records a subscription, and reports whether the subscriber is new.
func (s *subscribers) add(m Subscribe) (isNew bool) {
	if isNew = !slices.ContainsFunc(s.all, m.Who.Equal); isNew {
		s.all = append(s.all, m.Who)
	}
	if m.Reconciler {
		s.reconciler = m.Who
	}
	return isNew
}

func (s *subscribers) remove(who kit.Address) { s.all = slices.DeleteFunc(s.all, who.Equal) }

func (s *subscribers) tell(changed ImageChanged) {
	for _, subscriber := range s.all {
		subscriber.Tell(changed)
	}
}

// tellReconciler sends a message to the reconciler, if it is subscribed.
func (s *subscribers) tellReconciler(message any) {
	if !s.reconciler.IsZero() && slices.ContainsFunc(s.all, s.reconciler.Equal) {
		s.reconciler.Tell(message)
	}
}

// onSubscribe sends the image that this actor has published last. It may be older than the one in
// Current, whose change is still in the mailbox: the subscriber gets that change next, with its events.
func (a *Actor) onSubscribe(c *kit.Context, m Subscribe) {
	if a.subscribers.add(m) {
		c.Watch(m.Who)
	}
	m.Who.Tell(ImageChanged{Image: a.image, First: true, CaughtUp: a.options.Current.CaughtUp()})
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
	a.subscribers.tell(changed)
	for _, change := range a.proposals.reached(a.image.Version()) {
		a.settle(c, change, change.remoteResult.event, nil)
	}
	a.versionCalls.answer(a.image.Version())
	a.flush(c) // changes that waited for the first broker
	a.statuses.broadcast(c, a.image)
	a.addresses.sync(c, a.logState)
	wanted := a.members.wanted.Voters
	if a.members.sync(a.logState); !slices.Equal(wanted, a.members.wanted.Voters) {
		a.voterPoll.ask(c)
	}
	a.voterPoll.reset(c)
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
