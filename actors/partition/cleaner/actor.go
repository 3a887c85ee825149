package cleaner

import (
	"errors"
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Options says what to compact and how fast.
type Options struct {
	Table   *partition.Table
	Pace    func() Pace // returns the current limits, which are dynamic; nil: DefaultPace
	Scarce  func() bool // reports whether the disk is too full for a compaction; may be nil
	Janitor kit.Address // takes janitor.Wanted; zero: logs wait for the checkpoints that come anyway
	Metrics prometheus.Registerer
	Log     zerolog.Logger
	// EraseAfter bounds the time until a record is compacted, whatever the dirty ratio is. Zero is no bound.
	EraseAfter time.Duration
}

// Pace limits the resources that compaction uses.
type Pace struct {
	Interval time.Duration // between two searches for a dirty log; at least minInterval
	Rate     int64         // bytes per second, read and written together
	KeyBytes int64         // memory for keys
}

// DefaultPace leaves most of a disk, and of a core, to the load.
var DefaultPace = Pace{Interval: 15 * time.Second, Rate: 32 << 20, KeyBytes: 64 << 20}

// minInterval keeps an interval of 0 from spinning.
const minInterval = 10 * time.Millisecond

// resyncEvery is how often the cleaner looks for lost timers.
const resyncEvery = 15 * time.Second

// stepBytes is how much one turn reads and writes, about: a few milliseconds.
const stepBytes = 256 << 10

// retryAfter is how long a log that could not be compacted is left alone.
const retryAfter = 10 * time.Minute

// maxWanted bounds the checkpoints that one search requests. The search is repeated after checkpointWait.
const (
	maxWanted      = 100
	checkpointWait = time.Second
)

// errScarce ends a compaction that would fill the disk. The files that it has written are removed.
var errScarce = errors.New("disk is nearly full")

// Look makes the cleaner search for a dirty log now instead of at its next tick.
type Look struct{}

// tick starts the periodic search for a dirty log.
type tick struct{}

// step continues the running compaction.
type step struct{}

// again looks for logs that can be compacted now that the requested checkpoints exist.
type again struct{}

// Spec says how to make the actor.
func Spec(o Options) kit.Spec {
	if o.Pace == nil {
		o.Pace = func() Pace { return DefaultPace }
	}
	if o.Scarce == nil {
		o.Scarce = func() bool { return false }
	}
	metrics := newMetrics(o.Metrics) // once, even if the actor is made again
	return kit.Spec{
		New: func() kit.Actor {
			return &cleaner{options: o, metrics: metrics, skipUntil: map[*partition.Replica]pause{}}
		},
		Log:  &o.Log,
		Hang: kit.HangPolicy{After: 30 * time.Second, Then: kit.Replace, Affects: kit.NoCaller, Disk: true},
	}
}

// cleaner is the actor.
type cleaner struct {
	options   Options
	metrics   *metrics
	job       *partitionlog.Compaction // nil while there is nothing to do
	replica   *partition.Replica       // of the job
	timers    resync.Timers
	begun     time.Time
	skipUntil map[*partition.Replica]pause // logs that are left alone, and until when
}

// pause says how long a log is left alone.
type pause struct {
	until   time.Time
	damaged bool // a repair ends the pause
}

// Receive implements kit.Actor.
func (a *cleaner) Receive(c *kit.Context) {
	a.timers.Observe(c)
	switch c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.onStopped) // The job is changed and run only inside Guard.
		a.timers.Start(c, resyncEvery)
		a.timers.After(c, max(minInterval, a.options.Pace().Interval), tick{})
	case tick:
		a.onLook(c)
		a.timers.After(c, max(minInterval, a.options.Pace().Interval), tick{})
	case Look:
		a.onLook(c)
	case again:
		a.begin(c)
	case step:
		a.onStep(c)
	case kit.Stopped:
		a.onStopped()
	}
}

// onLook begins a compaction. If there is nothing to do except for logs whose last checkpoint is too old, it
// asks for newer checkpoints: a node with few writes makes them only every quarter of an hour.
func (a *cleaner) onLook(c *kit.Context) {
	held := a.begin(c)
	if a.job != nil || len(held) == 0 || a.options.Janitor.IsZero() {
		return
	}
	for _, group := range held {
		a.options.Janitor.Tell(janitor.Wanted{Group: group})
	}
	a.timers.After(c, checkpointWait, again{})
}

// begin begins the most useful compaction, if none is running, and returns the replicas that wait for a
// checkpoint. It does so even when the disk is nearly full: where all logs are compacted, nothing else frees
// space.
func (a *cleaner) begin(c *kit.Context) (held []wal.GroupID) {
	if a.job != nil || a.options.Scarce() {
		return nil
	}
	now := c.Now()
	maps.DeleteFunc(a.skipUntil, func(replica *partition.Replica, p pause) bool {
		return now.After(p.until) || p.damaged && !replica.IsDamaged()
	})
	var replica *partition.Replica
	c.Guard(func() { replica, held = a.dirtiest(now.UnixMilli()) })
	if replica == nil {
		return held
	}
	var err error
	c.Guard(func() { a.job, err = replica.Log().Compact(now.UnixMilli(), a.options.Pace().KeyBytes) })
	if err != nil {
		a.fail(c, replica, err)
		return nil
	}
	a.replica, a.begun = replica, now
	a.timers.Tell(c, step{})
	return nil
}

// dirtiest returns the replica with the highest dirty ratio among those that are due, or nil. It also returns
// up to maxWanted groups that would be due after another checkpoint.
func (a *cleaner) dirtiest(now int64) (best *partition.Replica, held []wal.GroupID) {
	most, due := -1.0, 0
	a.options.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || !replica.Config().Compact || replica.Log() == nil {
				continue
			}
			if _, skipped := a.skipUntil[replica]; skipped {
				continue
			}
			// A log learns the configuration of its topic with its next append; a log without writes learns
			// it here.
			if replica.Log().Reconfigure(replica.Config().Log) != nil {
				continue // it is closed or has failed, which its owner reports
			}
			if replica.Log().AgeDirty(now, a.options.EraseAfter.Milliseconds()) != nil {
				continue // Its owner or the list of damage reports that.
			}
			stats := replica.Log().DirtyStats(now)
			if stats.Held && len(held) < maxWanted {
				held = append(held, replica.Group)
			}
			if !stats.Due {
				continue
			}
			due++
			if stats.Overdue {
				stats.Ratio++ // Busy logs must not keep it waiting.
			}
			if stats.Ratio > most {
				best, most = replica, stats.Ratio
			}
		}
		return true
	})
	a.metrics.due.Set(float64(due))
	return best, held
}

// onStep runs one step of the compaction, and schedules the next step as early as the rate limit allows.
func (a *cleaner) onStep(c *kit.Context) {
	if a.job == nil {
		return
	}
	if a.options.Scarce() {
		c.Guard(a.job.Close)
		a.fail(c, a.replica, errScarce)
		c.Guard(func() { a.job, a.replica = nil, nil })
		return
	}
	var moved int64
	var done bool
	var err error
	c.Guard(func() { moved, done, err = a.job.Step(stepBytes) })
	if err == nil && a.job.Stalled {
		err = partitionlog.ErrNothingToCompact
	}
	a.metrics.bytes.Add(float64(moved))
	pause := time.Duration(moved) * time.Second / time.Duration(a.options.Pace().Rate)
	switch {
	case err != nil:
		a.fail(c, a.replica, err)
		c.Guard(func() { a.job, a.replica = nil, nil })
	case done:
		a.finish(c)
		a.timers.After(c, pause, Look{}) // there may be another one
	case pause > 0:
		a.timers.After(c, pause, step{})
	default:
		a.timers.Tell(c, step{})
	}
}

func (a *cleaner) finish(c *kit.Context) {
	a.metrics.done.Inc()
	a.metrics.removed.Add(float64(a.job.Removed))
	c.Log().Info().Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
		Int64("read", a.job.Read).Int64("written", a.job.Written).Int64("records_removed", a.job.Removed).
		Int("passes", a.job.Passes).Dur("took", c.Now().Sub(a.begun)).Msg("log compacted")
	if a.job.Unreadable > 0 {
		c.Log().Warn().Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
			Int64("batches", a.job.Unreadable).Int64("offset", int64(a.job.Unread)).
			Msg("log has batches that no client can read; compaction keeps them unchanged")
	}
	c.Guard(func() { a.job, a.replica = nil, nil })
}

// fail skips a log for a while, and logs the reason unless the log was just deleted. A log whose compaction
// is blocked by an open transaction is skipped for one interval, so that other logs do not wait for the
// transaction.
func (a *cleaner) fail(c *kit.Context, replica *partition.Replica, err error) {
	switch {
	case errors.Is(err, partitionlog.ErrClosed), errors.Is(err, partitionlog.ErrOffsetOutOfRange):
		return
	case errors.Is(err, partitionlog.ErrNothingToCompact):
		a.skipUntil[replica] = pause{until: c.Now().Add(a.options.Pace().Interval)}
		a.timers.Tell(c, again{})
		return
	}
	a.skipUntil[replica] = pause{c.Now().Add(retryAfter), replica.IsDamaged()}
	a.metrics.failed.Inc()
	c.Log().Warn().Err(err).Str("topic", replica.Topic).Int32("partition", replica.Partition).
		Dur("retry_after", retryAfter).Msg("cannot compact log")
}

// onStopped gives up the running compaction.
func (a *cleaner) onStopped() {
	if a.job != nil {
		a.job.Close()
	}
}
