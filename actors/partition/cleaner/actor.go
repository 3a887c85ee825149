package cleaner

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/pace"
)

const adjustEvery = time.Second

// Spec says how to make the actor.
func Spec(o Options) kit.Spec {
	metrics := newMetrics(o.Metrics) // once, even if the actor is made again
	return kit.Spec{
		New: func() kit.Actor {
			return &cleaner{
				options: o, metrics: metrics, shards: map[string]*shard{}, skipUntil: map[*partition.Replica]pause{},
			}
		},
		Log:  &o.Log,
		Hang: kit.HangPolicy{After: 30 * time.Second, Then: kit.Fence, Affects: kit.NoCaller},
	}
}

// cleaner is the actor that decides what is compacted, and supervises the compactors.
type cleaner struct {
	options   Options
	metrics   *metrics
	adjusting bool              // an adjust is on its way
	shards    map[string]*shard // those with compacted logs
	slots     []*slot           // one for each compactor, by its number
	limit     *pace.Pacer       // of a rate that an operator has set; nil without one
	limitRate int64
	skipUntil map[*partition.Replica]pause // logs that are left alone, and until when
}

// Receive implements kit.Actor.
func (a *cleaner) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case tick:
		a.look(c, true)
		c.After(a.options.pace().Interval, tick{})
	case Look:
		a.look(c, true)
	case again:
		a.look(c, false)
	case finished:
		a.advance(c)
	case adjust:
		a.onAdjust(c)
	case kit.Terminated:
		a.onTerminated(c, m)
	case respawn:
		a.spawn(c, a.slots[m.number])
	}
}

func (a *cleaner) onStarted(c *kit.Context) {
	c.After(a.options.pace().Interval, tick{})
	a.addSlot(c)
	a.publish(c.Now())
}

// look has each shard scanned, unless its last scan still runs. asks says whether the result may cause
// checkpoints.
func (a *cleaner) look(c *kit.Context, asks bool) {
	now := c.Now()
	maps.DeleteFunc(a.skipUntil, func(replica *partition.Replica, p pause) bool {
		return now.After(p.until) || p.damaged && !replica.IsDamaged()
	})
	a.listLogs(now)
	for _, s := range kit.InOrder(a.shards) {
		s.wantsScan, s.asks = true, s.asks || asks
	}
	a.advance(c)
}

// advance takes the results of finished tasks, and hands out new ones.
func (a *cleaner) advance(c *kit.Context) {
	for _, slot := range a.slots {
		if t := slot.task.Load(); t != nil && t.done.Load() {
			slot.task.Store(nil)
			a.settle(c, t)
		}
	}
	a.publish(c.Now())
	a.startCompactions(c)
	for _, s := range kit.InOrder(a.shards) {
		a.maybeAskForCheckpoints(c, s)
		a.maybeScan(c, s)
	}
	tasks := a.tasks()
	a.metrics.running.Set(float64(len(compactions(tasks))))
	if len(tasks) > 0 && !a.adjusting {
		a.adjusting = true
		c.After(adjustEvery, adjust{})
	}
}

func (a *cleaner) onAdjust(c *kit.Context) {
	a.adjusting = false
	for _, t := range a.tasks() {
		t.observe()
	}
	a.advance(c)
}
