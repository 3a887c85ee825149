package broker

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

// callers are those that wait for the node or follow its events. Each request that waits is answered once,
// and each subscriber is listed once.
type callers struct {
	waiting     []Await
	dialing     []describeEndpoint // wait for the end of the startup
	subscribers []Subscribe
}

func (cs *callers) answer(ready Ready) {
	for _, m := range cs.waiting {
		m.ReplyTo.Tell(ready)
	}
	cs.waiting = nil
}

// resumeDialing responds to the clients that have waited for the end of the startup.
func (cs *callers) resumeDialing(c *kit.Context) {
	for _, m := range cs.dialing {
		c.Self().Tell(m)
	}
	cs.dialing = nil
}

func (cs *callers) refuseDialing(err error) {
	for _, m := range cs.dialing {
		m.Refuse(err)
	}
	cs.dialing = nil
}

func (cs *callers) onUnsubscribe(c *kit.Context, m Unsubscribe) {
	cs.unsubscribe(m.Who)
	c.Unwatch(m.Who)
}

// unsubscribe removes a subscriber and reports whether it was subscribed.
func (cs *callers) unsubscribe(who kit.Address) bool {
	before := len(cs.subscribers)
	cs.subscribers = slices.DeleteFunc(cs.subscribers, func(s Subscribe) bool { return s.Who.Equal(who) })
	return len(cs.subscribers) < before
}

// notify sends an event to all subscribers.
func (cs *callers) notify(event any) {
	for _, s := range cs.subscribers {
		s.Who.Tell(event)
	}
}

// onSubscribe first sends the past events, so that a late subscriber knows as much as an early one.
func (a *Actor) onSubscribe(c *kit.Context, m Subscribe) {
	if m.Who.IsZero() {
		return
	}
	a.callers.unsubscribe(m.Who)
	a.callers.subscribers = append(a.callers.subscribers, m)
	c.Watch(m.Who)
	switch {
	case a.phase == serving:
		m.Who.Tell(a.ready())
	case a.phase.hasFailed():
		m.Who.Tell(Failed{Err: a.err})
	case a.isObstructed():
		m.Who.Tell(Failed{Err: a.attempts.obstacle})
	}
	if !m.Leaders {
		return
	}
	i := a.node.current.Image()
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			known := a.node.leaders.Of(p.Group)
			if known.Node != partition.NoLeader {
				m.Who.Tell(a.node.changeOf(topic.Name, p.Index, known))
			}
		}
	}
}

// onMoved notifies subscribers that a partition has a new leader or leader epoch.
func (a *Actor) onMoved(c *kit.Context, m replicamanager.Moved) {
	if m.Changed {
		a.node.report.Elections.Note(c.Now())
		a.node.report.ExpectProblems()
	}
	change := a.node.changeOf(m.Topic, m.Partition, m.Leadership)
	for _, s := range a.callers.subscribers {
		if s.Leaders {
			s.Who.Tell(change)
		}
	}
}

// forward sends an in-process request to the local actor, or fails it if the node is not serving.
func (a *Actor) forward(c *kit.Context, message any) {
	if a.phase == serving {
		c.Self().Child(nameLocal).Tell(message)
		return
	}
	err := errNotServing
	if a.phase < serving {
		err = errNotYet
	}
	if m, ok := message.(kit.Request); ok {
		m.Refuse(err)
	}
}
