package backup

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/archive"
)

// The package comment says what these are for.
const (
	initialDelay        = 2 * time.Second
	leaderCheckInterval = time.Second
	retryDelay          = 30 * time.Second
	logInterval         = 10 * time.Minute

	maxOpen     = 8
	maxFinished = 8
)

// stopTime is how long Stopped may wait for cancelled jobs before the actor counts as hung.
const stopTime = 30 * time.Second

var (
	errBusy    = errors.New("this node is busy with backups or a restore; try again later")
	errUnknown = errors.New("this node does not know the job any more, perhaps since it was restarted; " +
		"repeat the command")
)

// Options are what the actor works with.
type Options struct {
	Node     *jobs.Node
	Interval func() time.Duration // between backups; below 0: only on request
	// Verification returns the time between scheduled verifications and the bytes that they read in that time.
	// Below 0, each is unlimited.
	Verification func() (interval time.Duration, bytes int64)
	// UploadProblem and ReadProblem are where tiered storage says why it cannot use the bucket.
	UploadProblem, ReadProblem *atomic.Pointer[error]
	Health                     *atomic.Pointer[Health] // where the actor publishes
	Metrics                    *Metrics
	Log                        zerolog.Logger
}

// Actor runs backups and restores. See the package comment for its card.
type Actor struct {
	options Options
	tasks   kit.BackgroundTasks
	open    []*job // waiting and running, oldest first
	ended   []Described
	logged  time.Time     // when a failure was last logged; zero after a success
	backoff time.Duration // after the last backup, if that was incomplete
	monitor monitor

	verifyAfter    time.Time // no scheduled verification begins earlier
	verifyFailures int       // of scheduled verifications that could not be finished, in a row

	heartbeatBegan time.Time // zero unless one is being written

	schedule  kit.Reminder
	earlyTick kit.Reminder
	interval  time.Duration // at the last call of arm
}

// job is a queued or running task.
type job struct {
	state Described
	Task
	scheduled bool  // started by the schedule; its end schedules the next job of its kind
	budget    int64 // of a scheduled verification
	running   bool
}

func (j *job) restores() bool { return j.Kind == Restore && !j.Options.DryRun }

// writes reports whether the job changes the backups or the owner of the bucket.
func (j *job) writes() bool {
	return j.Kind == Write || j.Digest != "" || j.restores() && len(j.Options.Topics) == 0
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, After: stopTime},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case tick:
		a.onTick(c)
	case probed:
		a.onProbed(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case served:
		m.Refuse(nil)
	case link.Returned:
		a.onReturned(c, m)
	case link.Noticed:
		a.onBucketChanged(c)
	case due:
		a.onDue(c)
	case heartbeatDue:
		a.onHeartbeatDue(c)
	case heartbeatEnded:
		a.heartbeatBegan = time.Time{}
	case Begin:
		a.onBegin(c, m)
	case Describe:
		a.onDescribe(m)
	case progressed:
		a.onProgressed(m)
	case finished:
		a.onFinished(c, m)
	case kit.Stopped:
		a.tasks.End()
	}
}

func (a *Actor) onStarted(c *kit.Context) {
	a.monitor = monitor{since: c.Now(), peers: map[int32]nodeHealth{}, polled: map[int32]time.Time{}}
	a.arm(c, initialDelay)
	c.Every(tickInterval, tick{})
	c.Every(archive.HeartbeatInterval, heartbeatDue{})
	a.onTick(c)
}

// onIncoming answers another node, which asks for the health of this one or for a step of its job.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	if len(m.Body) == 0 {
		healthMethod.Answer(m, a.ownHealth(a.options.UploadProblem.Load()), nil)
		return
	}
	node := a.options.Node
	a.tasks.Go(c, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, m.Timeout)
		defer cancel()
		return node.Serve(ctx, m)
	}, func(err error) any { return served{m, err} })
}

// arm schedules a due message after a delay, capped at the backup interval.
func (a *Actor) arm(c *kit.Context, after time.Duration) {
	a.schedule.Stop()
	if a.interval = a.options.Interval(); a.interval > 0 {
		a.schedule.Set(c, min(after, a.interval), due{})
	}
}

// onDue starts a scheduled backup on the controller. It ignores maxOpen, since only one such job exists at a
// time.
func (a *Actor) onDue(c *kit.Context) {
	a.schedule.Stop()
	if env := a.options.Node.Env; env.Controller() != env.NodeID || env.Image().ClusterID() == "" {
		a.arm(c, leaderCheckInterval)
		return
	}
	a.add(c, &job{Task: Task{Kind: Write}, scheduled: true})
}

// onBegin starts a job. A command that is repeated after an interruption waits for the restore that it began.
func (a *Actor) onBegin(c *kit.Context, m Begin) {
	for _, one := range a.open {
		if one.restores() && reflect.DeepEqual(one.Task, m.Task) {
			m.ReplyTo.Tell(one.state)
			return
		}
	}
	if len(a.open) >= maxOpen {
		m.Refuse(errBusy)
		return
	}
	one := &job{Task: m.Task}
	a.add(c, one)
	m.ReplyTo.Tell(one.state)
}

// add gives a job a random number, which no job of an earlier actor had.
func (a *Actor) add(c *kit.Context, one *job) {
	one.state = Described{Job: kit.Random.Uint64(), Step: "waiting for another backup or restore"}
	a.open = append(a.open, one)
	a.maybeRun(c)
}

// maybeRun starts the jobs that need not wait.
func (a *Actor) maybeRun(c *kit.Context) {
	writing := false
	for _, one := range a.open {
		waits := writing && one.writes()
		if writing = writing || one.writes(); waits || one.running {
			continue
		}
		one.running, one.state.Step = true, "looking at the bucket"
		a.start(c, one)
	}
}

func (a *Actor) find(number uint64) int {
	return slices.IndexFunc(a.open, func(one *job) bool { return one.state.Job == number })
}

func (a *Actor) onDescribe(m Describe) {
	if at := a.find(m.Job); at >= 0 {
		m.ReplyTo.Tell(a.open[at].state)
	} else if at := slices.IndexFunc(a.ended, func(one Described) bool { return one.Job == m.Job }); at >= 0 {
		m.ReplyTo.Tell(a.ended[at])
	} else {
		m.Refuse(errUnknown)
	}
}

func (a *Actor) onProgressed(m progressed) {
	if at := a.find(m.job); at >= 0 {
		a.open[at].state = Described{Job: m.job, Step: m.step, Done: m.done, Total: m.total}
	}
}

func (a *Actor) onFinished(c *kit.Context, m finished) {
	if errors.Is(m.err, jobs.ErrIncomplete) {
		m.err = a.withUploadProblem(m.err)
	}
	at := a.find(m.job)
	one := a.open[at]
	a.open = slices.Delete(a.open, at, at+1)
	if !one.scheduled { // Scheduled jobs are never polled, and must not evict other results.
		a.ended = append(a.ended, Described{Job: m.job, Result: m.result, Err: m.err})
		a.ended = slices.Delete(a.ended, 0, max(0, len(a.ended)-maxFinished))
	}
	switch {
	case one.Kind == Write:
		a.noteBackup(c, one, m)
	case one.Kind == Verify:
		a.noteVerified(c, one, m)
	case one.restores():
		a.noteRestore(c, one, m)
	}
	a.publish(c)
	a.maybeRun(c)
}

// noteBackup counts and logs a backup, and arms the next one.
func (a *Actor) noteBackup(c *kit.Context, one *job, m finished) {
	next, err := a.options.Interval(), m.err
	written, _ := m.result.(*jobs.Written)
	if a.monitor.writeErr = err; err == nil {
		a.monitor.Newest = written
		if a.announce(c); len(written.Unsaved) > 0 {
			err = errors.New(strings.Join(written.Unsaved, "; "))
		}
	}
	if written == nil || err == nil {
		a.backoff = 0
	} else { // each incomplete backup pushes out an older one
		a.backoff = backoff.Policy{Min: retryDelay, Max: next}.Next(a.backoff)
	}
	if err != nil {
		next = max(a.backoff, retryDelay)
		a.options.Metrics.failures.Inc()
		a.maybeWarn(c, err, "cannot write a backup")
	} else {
		a.noteWritten(c, written)
	}
	if one.scheduled {
		a.arm(c, next)
	}
}

func (a *Actor) noteWritten(c *kit.Context, written *jobs.Written) {
	switch {
	case written.NotPruned != "":
		a.maybeWarn(c, errors.New(written.NotPruned), "cannot remove old backups")
	case !written.Complete():
		a.maybeWarn(c, nil, "backup has older offsets for partitions or groups that do not answer")
	case !a.logged.IsZero():
		a.logged = time.Time{}
		c.Log().Info().Str("bucket", written.Bucket).Str("backup", written.Name).Msg("backups are written again")
	default:
		c.Log().Debug().Str("backup", written.Name).Int64("bytes", written.Bytes).Msg("backup is written")
	}
}

// maybeWarn logs at most once in logInterval, also if the clock is set back.
func (a *Actor) maybeWarn(c *kit.Context, err error, message string) {
	if a.logged.IsZero() || c.Now().Sub(a.logged).Abs() >= logInterval {
		a.logged = c.Now()
		c.Log().Warn().Err(err).Stringer("bucket", a.options.Node.Store).Msg(message)
	}
}

func (a *Actor) noteRestore(c *kit.Context, one *job, m finished) {
	report, _ := m.result.(*jobs.Report)
	if len(one.Options.Topics) > 0 { // It may have stored findings.
		a.reprobe(c)
	}
	switch topics := one.Options.Topics; {
	case m.err != nil && len(topics) > 0:
		c.Log().Error().Err(m.err).Strs("topics", topics).Msg("cannot restore topics")
	case m.err != nil:
		c.Log().Error().Err(m.err).Stringer("bucket", a.options.Node.Store).Msg("cannot restore the cluster")
	case len(topics) > 0:
		c.Log().Info().Strs("topics", topics).Msg("topics are restored")
		if a.options.Interval() > 0 { // A second restore learns from this backup which offsets are used.
			a.add(c, &job{Task: Task{Kind: Write}})
		}
	case report.State == jobs.Restored:
		c.Log().Info().Str("bucket", report.Bucket).Int("topics", len(report.Topics)).Msg("cluster is restored")
		a.monitor.since = c.Now()
		clear(a.monitor.peers) // Their last reports name another cluster as the bucket's owner.
		a.announce(c)
		a.add(c, &job{Task: Task{Kind: Write}})
	}
}
