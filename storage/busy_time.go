package storage

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
)

// timed has a child count the time of its turns, including that in which it waits for the disk. A shard has
// one child of each name, so a second for each second means that the child limits the shard.
func (s *storage) timed(c *kit.Context, name string, spec kit.Spec) kit.Spec {
	busy := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "chronik_" + name + "_busy_seconds_total",
		Help: "Time that the actor " + name + " of each shard has worked or waited for the disk.",
	})
	s.config.Metrics.MustRegister(busy)
	create, clock := spec.New, c.System().ProgressClock()
	spec.New = func() kit.Actor {
		actor := timedActor{create(), clock, busy}
		if waiter, is := actor.inner.(kit.Waiter); is {
			return timedWaiter{actor, waiter}
		}
		return actor
	}
	return spec
}

type timedActor struct {
	inner kit.Actor
	clock kit.Clock
	busy  prometheus.Counter
}

// Receive implements kit.Actor.
func (a timedActor) Receive(c *kit.Context) {
	begun := a.clock.Now()
	a.inner.Receive(c)
	a.busy.Add(max(a.clock.Now().Sub(begun), 0).Seconds())
}

type timedWaiter struct {
	timedActor
	kit.Waiter
}
