package assigner

import (
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/fetcher"
)

// The bounds of a fetch response.
const (
	leastFetchBytes = 1 << 20
	mostFetchBytes  = 16 << 20
)

// child is a fetcher or the syncer. A child that fails is started again without a limit: the mirror's age
// shows that it does not work, and the node has its clients to serve.
type child struct {
	address   kit.Address // zero while it does not run
	stopping  bool
	restarts  *kit.Restarts
	notBefore time.Time

	assignment atomic.Pointer[fetcher.Assignment]
}

const maxRestartPause = 5 * time.Second

func (a *Actor) start(c *kit.Context, who *child, name string, spec kit.Spec) {
	if pause := who.notBefore.Sub(c.Now()); pause > 0 && pause <= maxRestartPause {
		a.schedule(c, pause)
		return
	}
	who.address, who.stopping = c.Spawn(name, spec), false
}

func (who *child) stop(c *kit.Context) {
	if !who.address.IsZero() && !who.stopping {
		who.stopping = true
		c.Stop(who.address)
	}
}

func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	who := &a.sync
	for _, running := range a.fetchers {
		if running.address.Equal(m.Who) {
			who = running
		}
	}
	if !who.address.Equal(m.Who) {
		return
	}
	var pause time.Duration
	if who.address = (kit.Address{}); !who.stopping {
		if who.restarts == nil || c.Now().Sub(who.notBefore) > time.Minute {
			who.restarts = &kit.Restarts{Limit: kit.NoLimit, Min: settleTime, Max: maxRestartPause}
		}
		pause, _ = who.restarts.Failed(c.Now()) // There is no limit.
		who.notBefore = c.Now().Add(pause)
	}
	a.schedule(c, pause)
}

// runFetchers gives each fetcher its partitions. mirrors is how many share the memory.
func (a *Actor) runFetchers(c *kit.Context, mirror *image.Mirror, plan *plan, mirrors int) {
	// Each lane has a response in flight, and one that commits.
	share := a.options.MemoryBytes / int64(2*fetcher.Lanes*mirrors*max(len(plan.byBroker), 1))
	bytes := int32(min(max(share, leastFetchBytes), mostFetchBytes))
	rate := int64(0)
	if mirror.Rate > 0 {
		rate = max(1, int64(float64(mirror.Rate)*float64(plan.led)/float64(max(plan.total, 1))))
	}
	c.Guard(func() { a.limiter.SetRate(rate) })
	for broker, running := range kit.InOrder(a.fetchers) {
		if plan.byBroker[broker] == nil {
			if running.stop(c); running.address.IsZero() {
				delete(a.fetchers, broker)
			}
		}
	}
	for broker, partitions := range kit.InOrder(plan.byBroker) {
		if a.fetchers[broker] == nil {
			a.fetchers[broker] = new(child)
		}
		who := a.fetchers[broker]
		if before := who.assignment.Load(); before == nil || before.FetchBytes != bytes ||
			before.KeepRetention != mirror.KeepRetention || !slices.Equal(before.Partitions, partitions) {
			who.assignment.Store(&fetcher.Assignment{
				Partitions: slices.Clone(partitions), FetchBytes: bytes, KeepRetention: mirror.KeepRetention,
			})
			if !who.address.IsZero() {
				who.address.Tell(fetcher.Reassigned{})
			}
		}
		if who.address.IsZero() {
			a.spawned++
			a.start(c, who, "fetcher-"+strconv.Itoa(a.spawned), fetcher.Spec(fetcher.Options{
				Mirror: *mirror, Broker: broker, Assignment: &who.assignment, Limiter: &a.limiter,
				Progress: a.progress, Connector: a.options.Connector, Local: a.options.Local, Log: a.options.Log,
			}))
		}
	}
}
