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
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Options configures the actor.
type Options struct {
	Prefix       *archive.Prefix
	Table        *partition.Table
	Image        func() *image.Image
	IsController func() bool // reports whether this node leads the metadata quorum
	// Lag returns the longest wait before an open segment is uploaded; negative: until it is closed.
	Lag func() time.Duration
	// Grace returns how long an unreferenced object is kept; negative: for ever.
	Grace func() time.Duration
	// Baseline returns what a backup has recorded about a partition. It is optional.
	Baseline func(ctx context.Context, backup string, of partitionlog.Origin) (archive.Baseline, error)
	// BeforeUpload saves what a reader of the records needs, such as their schemas. It is optional. Its failure
	// does not stop the upload, since records without their schemas are better than none.
	BeforeUpload func(context.Context) error
	// Kept returns which unreferenced objects of a topic must stay for now.
	Kept func(ctx context.Context, topicID [16]byte) (archive.Kept, error)
	// Problem receives the reason why uploads fail or why a local replica cannot read its objects, or nil
	// when all is well. It is optional.
	Problem *atomic.Pointer[error]
	Metrics prometheus.Registerer
	Log     zerolog.Logger
}

const (
	// tickInterval is how often all partitions are examined. A partition whose task has ended is examined at
	// once.
	tickInterval = time.Second
	// maxTasks bounds the partitions that use the bucket concurrently.
	maxTasks = 4
)

// retryBackoff paces an operation after consecutive failures.
var retryBackoff = backoff.Policy{Min: 250 * time.Millisecond, Max: 15 * time.Second}

// tick makes the actor examine all partitions.
type tick struct{}

// actor keeps the bucket up to date. See the package comment for its card.
type actor struct {
	options Options
	metrics *metrics
	log     zerolog.Logger // sampled
	states  map[*partition.Replica]*uploadState
	queue   []*uploadState // partitions that need a task, oldest first
	waiting atomic.Int32   // length of queue, for background tasks to read
	running int
	tasks   kit.BackgroundTasks

	ownership     archive.Ownership
	until         time.Time // when ownership must be checked again
	checkingOwner bool
	ownerRetry    retry  // back-off of the ownership check
	clones        int32  // archive.Prefix.Clones at the last tick
	searched      uint64 // version of the metadata image that was last searched for a tiered topic

	checks        objectChecks
	deletedTopics deletedTopics
	localDeletion localDeletion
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
			return &actor{options: o, metrics: metrics, log: log}
		},
		Log: &o.Log,
		// A successor must not delete objects while the tasks of this actor still upload them.
		Hang: kit.HangPolicy{After: 30 * time.Second, Then: kit.Fence, Affects: kit.NoCaller, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(tickInterval, tick{})
	case tick:
		a.onTick(c)
	case ownershipChecked:
		a.onOwnershipChecked(c, m)
	case ended:
		a.onEnded(c, m)
	case checked:
		a.onChecked(c, m)
	case topicsCleaned:
		a.onTopicsCleaned(c, m)
	case kit.Stopped:
		a.tasks.End()
	}
}

// onTick finds the partitions that this node leads and schedules their work. It does not wait for the results
// of its own proposals: a rejected change is proposed again at the next tick.
func (a *actor) onTick(c *kit.Context) {
	if clones := a.options.Prefix.Clones(); clones != a.clones {
		a.clones = clones
		c.Log().Error().Stringer("bucket", a.options.Prefix.Bucket()).
			Msg("a copy of this node was started on the same bucket, and is refused; give it another remote.url")
	}
	led := make(map[*partition.Replica]*uploadState, len(a.states))
	problem := a.ownershipProblem()
	a.options.Table.Each(func(topic *partition.Topic) bool {
		var sum topicSum
		for _, replica := range topic.Replicas {
			a.localDeletion.note(replica)
			if d := a.stateOf(replica); d != nil {
				led[replica] = d
				a.schedule(c, d)
				sum.add(replica)
				if problem == nil {
					problem = d.retry.err
				}
			}
		}
		a.metrics.note(topic.Name, sum)
		return true
	})
	a.states = led
	a.localDeletion.end()
	a.metrics.forgetOthers()
	a.report(problem, a.checkReplicas(c))
	a.maybeAcquirePrefix(c)
	a.maybeCleanTopics(c)
	a.startTasks(c)
}

// stateOf returns the upload state of a leader replica that is or was tiered, and nil for other replicas. A
// new leader epoch starts with an empty state, once the task of the previous epoch has ended. So does each
// refusal of a clone, which may have uploaded segments by then, and listed those of this log as abandoned.
func (a *actor) stateOf(replica *partition.Replica) *uploadState {
	if replica == nil {
		return nil
	}
	d := a.states[replica]
	if d != nil && d.busy {
		return d
	}
	view, leadership := replica.Observe()
	if view == nil || !leadership.Ready || !replica.Config().Tiered && view.Remote().Number == 0 {
		return nil
	}
	if d == nil || d.epoch != leadership.Epoch || d.clones != a.clones {
		d = &uploadState{replica: replica, epoch: leadership.Epoch, clones: a.clones, needsCleanup: true}
	}
	return d
}

// report publishes why uploads fail, or else why this node cannot read uploaded objects.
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

// startTasks starts tasks for queued partitions up to maxTasks, once this cluster is known to own the prefix.
func (a *actor) startTasks(c *kit.Context) {
	defer func() { a.waiting.Store(int32(len(a.queue))) }()
	a.queue = slices.DeleteFunc(a.queue, func(d *uploadState) bool { return a.states[d.replica] != d })
	if len(a.queue) == 0 && a.ownerRetry.err == nil || !a.ensureOwnership(c) {
		return
	}
	for a.running < maxTasks && len(a.queue) > 0 {
		d := a.queue[0]
		a.queue, d.queued = a.queue[1:], false
		a.startTask(c, d)
	}
}

// retry is the exponential back-off of an operation that may fail.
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
	r.pause = retryBackoff.Next(r.pause)
	r.err, r.next = err, now.Add(r.pause)
}

// errMoved wraps task errors that are not faults: the partition has another leader, or its log has changed.
var errMoved = errors.New("the partition has moved on")
