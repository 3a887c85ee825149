package history

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/exporter"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/shard"
)

// Options are the sources of the history. The functions are called on a background task.
type Options struct {
	Env          *request.Env
	Disks        *shard.Set
	Load         func() conn.Load
	Lags         func(context.Context) (lags []exporter.GroupLag, omitted int)
	Coordinators *coordinatorkit.Loaded // of the groups
}

// Actor records the history of a node. See the package comment for its card.
type Actor struct {
	options Options
	sampler *sampler // only the background task uses it
	tasks   kit.BackgroundTasks
	core    core

	timer    kit.Reminder
	sampling bool
	result   atomic.Pointer[sampled] // of the background task
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, sampler: newSampler(options), core: newCore(options.Env.NodeID)}
		},
		Log:  &options.Env.Log,
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started, tick:
		a.sample(c)
	case sampled:
		a.collect(c)
	case Read:
		m.replyTo.Tell(answered{report: a.core.report(m.selection)})
	case link.Incoming:
		readMethod.Serve(m, func(wanted selection) (*report, error) { return a.core.report(wanted), nil })
	case kit.Stopped:
		a.tasks.End()
	}
}

// sample measures in the background, because the lag has to be asked of the groups and of other nodes.
func (a *Actor) sample(c *kit.Context) {
	if a.sampling {
		a.collect(c)
		return
	}
	a.sampling = true
	a.timer.Set(c, time.Second, tick{})
	var result *measurement
	a.tasks.Go(c, func(ctx context.Context) error {
		result = a.sampler.measure(ctx)
		return nil
	}, func(err error) any {
		a.result.Store(&sampled{result, err})
		return sampled{}
	})
}

// collect records the result of the background task, if there is one.
func (a *Actor) collect(c *kit.Context) {
	m := a.result.Swap(nil)
	if m == nil {
		return
	}
	a.sampling = false
	if m.err != nil {
		panic("BUG: got a failed sample, want a measurement: " + m.err.Error())
	}
	a.core.record(m.measurement)
	now, interval := c.Now(), time.Duration(store.Tiers[finestTier(a.options.Env.Image())].Step)*time.Second
	a.timer.Set(c, now.Add(minSampleSpan).Truncate(interval).Add(interval+kit.Beat).Sub(now), tick{})
}
