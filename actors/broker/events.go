package broker

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
)

// onSubscribe first sends the past events, so that a late subscriber knows as much as an early one.
func (a *Actor) onSubscribe(c *kit.Context, m Subscribe) {
	if m.Who.IsZero() {
		return
	}
	a.unsubscribe(m.Who)
	a.subscribers = append(a.subscribers, m)
	c.Watch(m.Who)
	switch {
	case a.phase == serving:
		m.Who.Tell(a.ready())
	case a.phase == failed:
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
				m.Who.Tell(a.changeOf(topic.Name, p.Index, known))
			}
		}
	}
}

func (a *Actor) onUnsubscribe(c *kit.Context, m Unsubscribe) {
	a.unsubscribe(m.Who)
	c.Unwatch(m.Who)
}

// unsubscribe removes a subscriber and reports whether it was subscribed.
func (a *Actor) unsubscribe(who kit.Address) bool {
	before := len(a.subscribers)
	a.subscribers = slices.DeleteFunc(a.subscribers, func(s Subscribe) bool { return s.Who.Equal(who) })
	return len(a.subscribers) < before
}

// onMoved notifies subscribers that a partition has a new leader or leader epoch.
func (a *Actor) onMoved(c *kit.Context, m replicamanager.Moved) {
	if m.Changed {
		a.node.report.Elections.Note(c.Now())
		a.node.report.ExpectProblems()
	}
	change := a.changeOf(m.Topic, m.Partition, m.Leadership)
	for _, s := range a.subscribers {
		if s.Leaders {
			s.Who.Tell(change)
		}
	}
}

func (a *Actor) changeOf(topic string, index int32, l *partition.Leadership) LeaderChanged {
	return LeaderChanged{
		Topic: topic, Partition: index, Leader: l.Node, Epoch: int32(l.Epoch),
		Here: l.Node == a.node.options.Config.NodeID && l.Ready,
	}
}

// notify sends an event to all subscribers.
func (a *Actor) notify(event any) {
	for _, s := range a.subscribers {
		s.Who.Tell(event)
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
