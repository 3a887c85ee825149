package disks

import (
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/shard"
)

// Options says which shards to open.
type Options struct {
	Home   *shard.Shard
	Layout *shard.Layout
	// Storage returns the configuration of a shard. The actor fills in its directory and its parent.
	Storage func(shard.Site) storage.Config
	Opened  kit.Address // receives Opened
	Raft    kit.Address // receives raftactor.DisksChanged
	Log     zerolog.Logger
}

// Opened says that each shard is open, or is on a disk that has failed.
type Opened struct{ Shards *shard.Set }

// tick is the timer message for recording the positions of the shards.
type tick struct{}

// Spec says how to make the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor { return &actor{options: options} },
		Log: &options.Log, Hang: kit.HangPolicy{After: 15 * time.Second, Then: kit.Report, Disk: true},
	}
}

// child is the storage actor of a shard.
type child struct {
	name            string
	site            shard.Site
	opened, stopped bool
}

type actor struct {
	options     Options
	children    []*child
	further     []*shard.Shard          // the open ones
	shards      *shard.Set              // nil until each is open or has failed
	recorded    map[string]datadir.Mark // at the start
	marks       map[string]datadir.Mark
	checkpoints *checkpoints // nil unless a CheckpointNow is in progress
	failed      bool
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case storage.Opened:
		a.onOpened(c, m)
	case tick:
		a.onTick(c)
	case janitor.CheckpointNow:
		a.onCheckpointNow(c, m)
	case janitor.CheckpointsMade:
		a.onCheckpointsMade(m)
	case storage.Failed:
		a.onFailed(c, m.Site, m.Err)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Stopping:
		a.options.Layout.SetLimit(StopLimit)
		a.refuseCheckpoints()
	case kit.Stopped:
		a.recordMarks(c)
	}
}

func (a *actor) onStarted(c *kit.Context) {
	home, layout := a.options.Home, a.options.Layout
	a.recorded = layout.Recorded()
	a.marks = maps.Clone(a.recorded)
	layout.SetLimit(openLimit)
	c.Every(marksInterval, tick{})
	a.open(c, layout.Disks())
	a.open(c, layout.Beside(home.Disk, home.Dir))
	a.maybeAnnounce(c)
}

func (a *actor) open(c *kit.Context, sites []shard.Site) {
	for _, site := range sites {
		name := "storage-" + strconv.Itoa(len(a.children)+1)
		a.children = append(a.children, &child{name: name, site: site})
		config := a.options.Storage(site)
		config.Dir, config.Site, config.Parent = site.Path(), site, a.options.Layout.Parent(site)
		config.Opened, config.Log = c.Self(), config.Log.With().Str("shard", site.Path()).Logger()
		config.Recorded = a.recorded
		c.Spawn(name, storage.Spec(config))
	}
}

func (a *actor) onOpened(c *kit.Context, m storage.Opened) {
	at := slices.IndexFunc(a.children, func(child *child) bool { return child.site == m.Site })
	if a.shards != nil || m.Failure() != nil {
		return
	}
	a.children[at].opened, a.further = true, append(a.further, m.Shard)
	if m.Number == 0 {
		a.open(c, a.options.Layout.Beside(m.Disk, m.Dir))
	}
	a.maybeAnnounce(c)
}

func (a *actor) maybeAnnounce(c *kit.Context) {
	opening := func(child *child) bool { return !child.opened && !child.stopped }
	if a.failed || a.shards != nil || slices.ContainsFunc(a.children, opening) {
		return
	}
	shards, err := shard.NewSet(a.options.Layout, a.options.Home, a.further)
	if err != nil {
		a.fail(c, err)
		return
	}
	a.shards = shards
	// No replica runs on a disk that has failed by now, so a copy from before this start stays complete.
	a.further = slices.DeleteFunc(a.further, func(s *shard.Shard) bool { return s.Failure() != nil })
	a.recordMarks(c)
	a.options.Opened.Tell(Opened{Shards: shards})
}

func (a *actor) onTick(c *kit.Context) {
	a.stopFailed(c)
	if a.recordMarks(c) {
		a.advanceHome()
	}
}

// fail tells the parent, once.
func (a *actor) fail(c *kit.Context, err error) {
	if !a.failed {
		a.failed = true
		c.Parent().Tell(storage.Failed{Err: err})
	}
}

// checkpoints gathers the answers of all janitors to one janitor.CheckpointNow.
type checkpoints struct {
	request janitor.CheckpointNow
	sum     janitor.CheckpointsMade
	missing int
}

// onCheckpointNow asks the janitors of all shards, including that of the data directory.
func (a *actor) onCheckpointNow(c *kit.Context, m janitor.CheckpointNow) {
	if a.shards == nil || a.checkpoints != nil {
		m.Refuse(errors.New("the shards are being opened or checkpointed"))
		return
	}
	a.checkpoints = &checkpoints{request: m, sum: janitor.CheckpointsMade{Token: m.Token}}
	for _, s := range a.shards.All() {
		if s.Offline() == nil {
			a.checkpoints.missing++
			s.Janitor.Tell(janitor.CheckpointNow{Within: m.Within, ReplyTo: c.Self()})
		}
	}
}

func (a *actor) onCheckpointsMade(m janitor.CheckpointsMade) {
	all := a.checkpoints
	if all == nil {
		return
	}
	all.sum.Made, all.sum.Missed = all.sum.Made+m.Made, all.sum.Missed+m.Missed
	all.sum.Err = errors.Join(all.sum.Err, m.Err)
	if all.missing--; all.missing == 0 {
		a.checkpoints = nil
		all.request.ReplyTo.Tell(all.sum)
	}
}

func (a *actor) refuseCheckpoints() {
	if all := a.checkpoints; all != nil {
		a.checkpoints = nil
		all.request.Refuse(kit.ErrOutcomeUnknown)
	}
}
