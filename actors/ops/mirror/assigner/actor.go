package assigner

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/fetcher"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
)

const (
	tickInterval = 3 * time.Second
	// A periodic pass skips a tick for each partitionsPerTick, so that its cost does not grow with them.
	// It comes at least every refreshInterval.
	partitionsPerTick = 1000
	// settleTime gathers the changes of many partitions into one pass over all of them.
	settleTime = 20 * time.Millisecond
	// The source's leaders are looked up at least every refreshInterval, and at most every refreshPause.
	refreshInterval = 30 * time.Second
	refreshPause    = 200 * time.Millisecond

	syncName = "sync"
)

// Options holds the dependencies of the actor.
type Options struct {
	Mirror    image.Mirror // as it was at the start; its source never changes for one actor
	Board     *progress.Board
	Connector site.Connector
	Local     site.Local
	// MemoryBytes bounds the responses that the fetchers of all mirrors hold on this node.
	MemoryBytes int64
	Log         *zerolog.Logger
}

// Changed says that the image, the controller or a local leadership may have changed.
type Changed struct{}

// tick assigns the partitions again, and renews the source's leaders.
type tick struct{}

// due begins a pass that was scheduled.
type due struct{}

// Actor runs a mirror on this node. See the package comment for its card.
type Actor struct {
	options  Options
	progress *progress.Mirror
	source   site.Source
	limiter  fetcher.Limiter
	leaders  leaders
	plan     plan // of the last pass

	fetchers map[string]*child // by the address of their broker
	spawned  int               // fetchers so far
	sync     child
	nextPass steps.Alarm
	ticks    int // since the last periodic pass
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options, fetchers: map[string]*child{}} },
		Log:  options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.SomeCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Changed:
		a.schedule(c, settleTime)
	case fetcher.Outdated:
		a.leaders.outdated = true
		a.schedule(c, settleTime)
	case tick:
		a.onTick(c)
	case due:
		a.pass(c)
	case kafkaclient.Continuation:
		m(c)
	case kit.Terminated:
		a.onTerminated(c, m)
	case kit.Stopped:
		a.source.Close()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.progress = a.options.Board.Mirror(a.options.Mirror.Name)
	a.plan.byBroker = map[string][]fetcher.Partition{}
	a.source = site.Open(c, a.options.Connector, a.options.Mirror)
	c.Every(tickInterval, tick{})
	a.pass(c)
}

func (a *Actor) onTick(c *kit.Context) {
	a.ticks++
	if a.ticks > len(a.plan.replicas)/partitionsPerTick || a.ticks >= int(refreshInterval/tickInterval) {
		a.ticks = 0
		a.pass(c)
	}
}

func (a *Actor) schedule(c *kit.Context, after time.Duration) {
	a.nextPass.Within(c, after, due{})
}

// pass brings the children in line with the current state.
func (a *Actor) pass(c *kit.Context) {
	a.nextPass.Stop()
	current := a.options.Local.Image()
	mirror, found := image.FindMirror(current, a.options.Mirror.Name)
	if !found {
		return // The parent stops this actor.
	}
	topics := image.MirroredTopics(current, mirror.Name)
	a.assign(c, &mirror, topics)
	a.maybeRefresh(c, a.plan.topics)
	a.runFetchers(c, &mirror, &a.plan, len(image.StoredMirrors(current)))
	a.runSyncer(c, &mirror)
}

func (a *Actor) runSyncer(c *kit.Context, mirror *image.Mirror) {
	env := a.options.Local
	if env.Controller() != env.NodeID {
		a.sync.stop(c)
		c.Guard(func() { a.progress.Sync.Store(nil) })
		return
	}
	if a.progress.Sync.Load() == nil { // A syncer that keeps failing leaves this one, which grows old.
		c.Guard(func() { a.progress.Sync.Store(&progress.Sync{Since: c.Now()}) })
	}
	if !a.sync.address.IsZero() {
		a.sync.address.Tell(syncer.Changed{})
		return
	}
	a.start(c, &a.sync, syncName, syncer.Spec(syncer.Options{
		Mirror: *mirror, Progress: a.progress, Connector: a.options.Connector, Local: env, Log: a.options.Log,
	}))
}
