package cleaner

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// stepBytes is how much one turn reads and writes, about: a few milliseconds.
	stepBytes = 256 << 10
	// maxSleep divides a long pause, so that a new rate applies soon and the task does not look stuck.
	maxSleep = time.Second
	// maxCredit is how much of a wait for the disk later steps may make up for. Without it, an adaptive rate
	// would look half used by work that waits for fsyncs, and would not rise.
	maxCredit = 250 * time.Millisecond
)

// errScarce ends a compaction that would fill the disk. The files that it has written are removed.
var errScarce = errors.New("disk is nearly full")

// errScarceAtStart is no fault of the log, which is due again once a scan finds space.
var errScarceAtStart = errors.New("disk has filled since the scan")

// compactor is the actor that runs the tasks of one slot. It uses logs, its job and the results of a task
// only inside Guard.
type compactor struct {
	options *Options
	metrics *metrics
	slot    *slot
	steps   uint64                   // the number of the newest step
	job     *partitionlog.Compaction // nil unless a compaction runs
	begun   time.Time                // of the job
	wait    time.Duration            // the rest of the pause when the next step arrives
	pacer   *pace.Pacer              // that has asked for the pause
}

func compactorSpec(o *Options, metrics *metrics, s *slot) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return &compactor{options: o, metrics: metrics, slot: s} },
		Log:  &o.Log,
		Hang: kit.HangPolicy{After: 30 * time.Second, Then: kit.Replace, Affects: kit.NoCaller, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *compactor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.OnReplace(a.closeJob)
		a.maybeBegin(c)
	case assigned:
		a.maybeBegin(c)
	case step:
		a.onStep(c, m)
	case kit.Stopped:
		a.closeJob()
	}
}

// maybeBegin begins the task of the slot, if that is new.
func (a *compactor) maybeBegin(c *kit.Context) {
	if t := a.slot.task.Load(); t != nil && t.turns.Load() == 0 {
		a.sleep(c)
	}
}

func (a *compactor) onStep(c *kit.Context, m step) {
	t, now := a.slot.task.Load(), c.Now()
	if m.number != a.steps || t == nil || t.done.Load() {
		return
	}
	t.turns.Add(1)
	switch {
	case t.shard.hasFailed():
		a.finish(c, t, partitionlog.ErrClosed)
	case t.log == nil:
		c.Guard(func() { t.found = scan(t, now, a.options.deadlineOf) })
		a.finish(c, t, nil)
	case a.wait > 0 && a.pacer == t.pacer.Load():
		a.sleep(c)
	case isScarce(c, t):
		err := errScarce
		if a.job == nil {
			err = errScarceAtStart
		}
		a.finish(c, t, err)
	case a.job == nil:
		a.begin(c, t, now)
	default:
		a.compact(c, t, now)
	}
}

// isScarce asks the disk inside Guard, since a successor would only wait for it too.
func isScarce(c *kit.Context, t *task) (scarce bool) {
	c.Guard(func() { scarce = t.shard.Scarce() })
	return scarce
}

// begin starts a compaction, unless the log is no longer due: its topic may have changed since the scan.
func (a *compactor) begin(c *kit.Context, t *task, now time.Time) {
	var err error
	c.Guard(func() {
		log := t.log.replica.Log()
		if !follow(t.log.replica) {
			err = partitionlog.ErrClosed
		} else if log.DirtyStats(now.UnixMilli()).Due {
			a.job, err = log.Compact(now.UnixMilli(), t.keyBytes)
		}
	})
	if a.job == nil {
		a.finish(c, t, err)
		return
	}
	a.begun = now
	a.scheduleStep(c, t)
}

// compact runs one step of the compaction.
func (a *compactor) compact(c *kit.Context, t *task, now time.Time) {
	var moved int64
	var done bool
	var err error
	c.Guard(func() { moved, done, err = a.job.Step(stepBytes) })
	if err == nil && a.job.Stalled {
		err = partitionlog.ErrNothingToCompact
	}
	a.metrics.bytes.Add(float64(moved))
	t.read.Store(a.job.Read)
	spend(t.pacer.Load(), now, moved)
	if !done && err == nil {
		a.scheduleStep(c, t)
		return
	}
	if err == nil {
		a.logCompacted(c, t)
	}
	a.finish(c, t, err)
}

// spend records a step in parts, since a Pacer shortens the pause for one that takes very long at its rate.
func spend(pacer *pace.Pacer, begun time.Time, bytes int64) {
	status := pacer.Status()
	if !status.Fixed {
		begun = begun.Add(-maxCredit)
	}
	for part := max(status.Rate, 1); bytes > 0; bytes -= part {
		pacer.Spend(begun, min(bytes, part))
	}
}

// scheduleStep continues when all steps so far are paid for. It does not ask the Pacer again then, so the
// compactors take turns, and the one that wakes first cannot starve the others.
func (a *compactor) scheduleStep(c *kit.Context, t *task) {
	a.pacer = t.pacer.Load()
	a.wait = a.pacer.Pause(c.Now())
	a.sleep(c)
}

// sleep sends the next step after the next part of the pause.
func (a *compactor) sleep(c *kit.Context) {
	a.steps++
	if pause := min(a.wait, maxSleep); pause > 0 {
		a.wait -= pause
		c.After(pause, step{a.steps})
	} else {
		c.Self().Tell(step{a.steps})
	}
}

func (a *compactor) logCompacted(c *kit.Context, t *task) {
	replica := t.log.replica
	a.metrics.done.Inc()
	a.metrics.removed.Add(float64(a.job.Removed))
	c.Log().Debug().Str("topic", replica.Topic).Int32("partition", replica.Partition).
		Int64("read", a.job.Read).Int64("written", a.job.Written).Int64("records_removed", a.job.Removed).
		Int("passes", a.job.Passes).Dur("took", c.Now().Sub(a.begun)).Msg("log compacted")
	if a.job.Unreadable > 0 {
		c.Log().Warn().Str("topic", replica.Topic).Int32("partition", replica.Partition).
			Int64("batches", a.job.Unreadable).Int64("offset", int64(a.job.Unread)).
			Msg("log has batches that no client can read; compaction keeps them unchanged")
	}
}

func (a *compactor) finish(c *kit.Context, t *task, err error) {
	c.Guard(func() {
		a.closeJob()
		a.job, a.wait, t.err = nil, 0, err
		t.done.Store(true)
	})
	c.Parent().Tell(finished{})
}

// closeJob gives up the running compaction, if there is one.
func (a *compactor) closeJob() {
	if a.job != nil {
		a.job.Close()
	}
}
