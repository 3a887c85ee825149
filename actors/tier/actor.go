package tier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Options are what the actor works with.
type Options struct {
	Place    *archive.Place
	Table    *partition.Table
	Janitor  kit.Address // takes janitor.Wanted
	Image    func() *image.Image
	Controls func() bool   // tells whether this node leads the metadata
	Lag      time.Duration // that records of an open segment wait at most; below 0: until it is closed
	Grace    time.Duration // that an object stays to which nothing refers; below 0: for ever
	// Baseline returns what a backup says about a partition; nil: nothing.
	Baseline func(ctx context.Context, backup string, of partitionlog.Origin) (archive.Baseline, error)
	// Keeps tells whether the objects of a deleted topic have to stay for now; nil: none have to.
	Keeps func(ctx context.Context, topicID [16]byte) (bool, error)
	// Problem is where the actor says why uploads do not get on, or why a replica here cannot see its objects,
	// with nil when all is well; nil: nowhere.
	Problem *atomic.Pointer[error]
	Metrics prometheus.Registerer
	Log     zerolog.Logger
}

const (
	// lookEvery is how often all partitions are looked at. One whose errand has ended is at once.
	lookEvery = time.Second
	// mostErrands bounds the partitions that talk to the bucket at once.
	mostErrands = 4
	// Pauses after failures in a row double between these.
	leastPause = 250 * time.Millisecond
	mostPause  = 15 * time.Second
)

// look makes the actor look at all partitions.
type look struct{}

// actor keeps the bucket up to date. See the package comment for its card.
type actor struct {
	options Options
	metrics *metrics
	log     zerolog.Logger // sampled
	duties  map[*partition.Replica]*duty
	line    []*duty      // that need an errand, who has waited longest first
	waiting atomic.Int32 // how many those are, for errands
	running int
	errands kit.Errands

	claim    archive.Claim
	until    time.Time // that it holds
	claiming bool
	asking   retry  // for it
	searched uint64 // version of the image that was last searched for a tiered topic

	checks   objectChecks
	clearing clearing
	shedding shedding
}

// Spec returns how to spawn the actor.
func Spec(o Options) kit.Spec {
	if o.Problem == nil {
		o.Problem = new(atomic.Pointer[error])
	}
	metrics := newMetrics(o.Metrics)
	log := o.Log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute})
	return kit.Spec{
		New: func() kit.Actor {
			return &actor{options: o, metrics: metrics, log: log, shedding: shedding{janitor: o.Janitor}}
		},
		Log: &o.Log,
	}
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(lookEvery, look{})
	case look:
		a.onLook(c)
	case claimed:
		a.onClaimed(c, m)
	case ended:
		a.onEnded(c, m)
	case checked:
		a.onChecked(c, m)
	case cleared:
		a.onCleared(c, m)
	case kit.Stopped:
		a.errands.End()
	}
}

// onLook finds the partitions that are led here, and what each of them needs. The answers to what it proposes
// itself are not waited for: what was refused is due again at the next look.
func (a *actor) onLook(c *kit.Context) {
	led := make(map[*partition.Replica]*duty, len(a.duties))
	problem := a.claimProblem()
	a.options.Table.Each(func(topic *partition.Topic) bool {
		var sum topicSum
		for _, replica := range topic.Replicas {
			a.shedding.note(replica)
			if d := a.dutyOf(replica); d != nil {
				led[replica] = d
				a.tend(c, d)
				sum.add(replica)
				if problem == nil {
					problem = d.retry.err
				}
			}
		}
		a.metrics.note(topic.Name, sum)
		return true
	})
	a.duties = led
	a.shedding.end()
	a.metrics.forgetOthers()
	a.report(problem, a.checkReplicas(c))
	a.maybeFound(c)
	a.maybeClear(c)
	a.begin(c)
}

// dutyOf returns what is known of a replica that leads and has to do with the bucket, nil for others. A new
// term begins with nothing known, once the errand of the one before has ended.
func (a *actor) dutyOf(replica *partition.Replica) *duty {
	if replica == nil {
		return nil
	}
	d := a.duties[replica]
	if d != nil && d.busy {
		return d
	}
	view := replica.View() // before the leadership: see partition.Replica
	leadership := replica.Leadership()
	if view == nil || !leadership.Ready || !replica.Config().Tiered && view.Remote().Number == 0 {
		return nil
	}
	if d == nil || d.epoch != leadership.Epoch {
		d = &duty{replica: replica, epoch: leadership.Epoch, untidy: true}
	}
	return d
}

// report publishes what keeps uploads from getting on, or else why this node cannot see uploaded objects.
func (a *actor) report(uploads, checks error) {
	if uploads == nil {
		a.metrics.up.Set(1)
	} else {
		a.metrics.up.Set(0)
	}
	if problem := cmp.Or(uploads, checks); problem != nil {
		a.options.Problem.Store(&problem)
	} else {
		a.options.Problem.Store(nil)
	}
}

// begin starts errands while there may be more, once the bucket is known to be ours.
func (a *actor) begin(c *kit.Context) {
	defer func() { a.waiting.Store(int32(len(a.line))) }()
	a.line = slices.DeleteFunc(a.line, func(d *duty) bool { return a.duties[d.replica] != d })
	if len(a.line) == 0 && a.asking.err == nil || !a.holdsClaim(c) {
		return
	}
	for a.running < mostErrands && len(a.line) > 0 {
		d := a.line[0]
		a.line, d.queued = a.line[1:], false
		a.send(c, d)
	}
}

// retry paces something that may fail.
type retry struct {
	err   error // of the last attempt
	pause time.Duration
	next  time.Time
}

func (r *retry) due(now time.Time) bool { return !now.Before(r.next) }

// after notes how an attempt has ended.
func (r *retry) after(now time.Time, err error) {
	if err == nil {
		*r = retry{}
		return
	}
	r.pause = min(max(2*r.pause, leastPause), mostPause)
	r.err, r.next = err, now.Add(r.pause)
}

// errMoved wraps the errors of errands that are no fault: the partition has another leader, or has changed.
var errMoved = errors.New("the partition has moved on")
