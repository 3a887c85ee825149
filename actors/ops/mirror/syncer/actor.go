package syncer

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
)

const (
	tickInterval = time.Second
	// The pauses between two rounds: usually, during a promotion, and once all topics are promoted.
	roundPause     = 2500 * time.Millisecond
	promotionPause = 100 * time.Millisecond
	watchPause     = 10 * time.Second
	// rotateEvery is the number of rounds after which another broker of the source is asked.
	rotateEvery = 20
)

// Options holds the dependencies of the actor.
type Options struct {
	Mirror    image.Mirror // as it was at the start
	Progress  *progress.Mirror
	Connector site.Connector
	Local     site.Local
	Log       *zerolog.Logger
}

// Changed says that the image may have changed.
type Changed struct{}

// tick starts rounds and ends promotions at their deadlines.
type tick struct{}

// Actor copies the metadata of a source. See the package comment for its card.
type Actor struct {
	options Options
	source  site.Source
	local   site.Local

	running bool
	ending  bool // Promotions are being completed or given up. Both at once would split one.
	rounds  int
	endedAt time.Time // of the last round
	version uint64    // of the mirror in that round

	status        progress.Sync
	describedUpTo string                     // the last topic whose configs were read in turn
	configNotes   map[string]topicOutcome    // what the last comparison of each topic's configs has found
	shareStarts   map[shareStart]int64       // that this actor has set
	measured      map[image.TopicID]measured // the topics that are being promoted
	catchUps      map[int64]*catchUp         // the promotions, by their deadlines
	unsealed      map[image.TopicID]uint64   // the attempt after which the source's topic was found open

	sourceGroups    site.Groups            // as the last comparison has read them
	held            *offsetSnapshot        // the oldest offsets that wait for records, or nil
	offsetsAsOf     time.Time              // when the newest offsets that did not have to wait were read
	idle            map[site.Place]idleEnd // the partitions that offsets wait for
	hasNamedStopped bool                   // The last round has named partitions that offsets do not wait for.

	groupConfigsDue  time.Time
	groupConfigsNote string
	sealingDue       time.Time
	sealingNote      string

	cuts          cutKeeper
	hasRedirected bool // The source has been told to send its clients away.

	sourceHasGroups bool // Some round has found a group there.
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, local: options.Local,
				configNotes: map[string]topicOutcome{}, shareStarts: map[shareStart]int64{},
				unsealed: map[image.TopicID]uint64{},
			}
		},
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
		if !a.running { // A round may change thousands of topics, and advance looks at all of them.
			a.advance(c)
		}
	case tick:
		a.advance(c)
	case kafkaclient.Continuation:
		m(c)
	case kit.Stopped:
		a.source.Close()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.source = site.Open(c, a.options.Connector, a.options.Mirror)
	if a.status.Since = c.Now(); a.options.Progress.Sync.Load() != nil {
		a.status = *a.options.Progress.Sync.Load()
	}
	c.Every(tickInterval, tick{})
	a.advance(c)
}

// advance begins a round if one is due.
func (a *Actor) advance(c *kit.Context) {
	current := a.local.Image()
	mirror, found := image.FindMirror(current, a.options.Mirror.Name)
	if !found {
		return
	}
	r := newRound(a, c.Now(), mirror, image.MirroredTopics(current, mirror.Name))
	a.maybeGiveUp(c, r.promoting)
	a.hasRedirected = a.hasRedirected && len(r.following) == 0
	pause := roundPause
	switch {
	case a.running:
		return
	case mirror.Paused:
		a.status = progress.Sync{Since: c.Now(), Parts: a.status.Parts} // A resumed mirror gets time for a round.
		a.publish(c)
		r.maybeUnseal(c)
		return
	case len(r.promoting) > 0 || mirror.Version != a.version:
		pause = promotionPause
	case r.onlyWatches():
		pause = watchPause
	}
	if c.Now().Sub(a.endedAt).Abs() < pause {
		return
	}
	a.running, a.version, a.rounds = true, mirror.Version, a.rounds+1
	r.run(c, func(c *kit.Context, _ error) { // The outcomes have the errors.
		a.running, a.endedAt, a.status = false, c.Now(), r.outcome()
		if a.publish(c); len(r.promoting) > 0 || r.created {
			a.version = 0
			c.After(promotionPause, kafkaclient.Continuation(a.advance))
		}
	})
}

// publish leaves the board alone once the parent has cleared it, because this node is no controller any more.
func (a *Actor) publish(c *kit.Context) {
	if before := a.options.Progress.Sync.Load(); before != nil {
		status := a.status
		c.Guard(func() { a.options.Progress.Sync.CompareAndSwap(before, &status) })
	}
}
