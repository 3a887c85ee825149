package scrubber

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Waits are counted in ticks, so that a jump of the clock does not change them.
const (
	tickInterval = 2 * time.Second
	// saveTicks is how often a running pass is saved. A new directory gets the file, from which the first
	// interval counts, after firstSaveTicks, after a thousandth of the interval, or at a stop.
	saveTicks, firstSaveTicks = 3, 30
	// openTicks is how long the scrubber of a starting node waits for one more log to open.
	openTicks = 5
)

const (
	// maxStepBytes keeps the disk busy for less time than an fsync of the WAL takes.
	maxStepBytes = 256 << 10
	// blockBytes is what each step and each opened file count towards the rate, beyond their bytes.
	blockBytes = 4 << 10
	// A direct read locks out the writer of the file. So while the WAL writes to it, a step is followed by a
	// pause of busyFactor times its duration, up to maxBusyPause.
	busyFactor   = 200
	maxBusyPause = 250 * time.Millisecond
)

type (
	tick struct{} // count time, and do what is due
	wake struct{} // a pass is requested
	step struct{} // read on
)

type actor struct {
	*Scrubber
	progress progress
	disk     *scrubio.Disk // nil between passes, to free its buffer
	stepper  kit.Reminder

	current *job   // of the pass; nil before the first step of progress.Task
	queue   []task // after progress.Task; nil until it is needed

	retries   retries
	due       []task // the retries that come before the pass
	repeated  *job   // of the first of them
	damaged   map[partitionlog.DamagedFile]bool
	abandoned map[uint32]bool

	ticks, savedAt uint64
	saveFailed     bool
	settled        bool // The logs of the node have had the time to open.
	openLogs       int64
	openedAt       uint64 // when openLogs last rose
}

func newActor(s *Scrubber) *actor {
	a := &actor{Scrubber: s, progress: s.published.Load().progress}
	a.retries, a.abandoned = retries{}, map[uint32]bool{}
	for _, suspect := range a.progress.Suspects {
		a.retries.add(suspect)
	}
	return a
}

// Receive implements kit.Actor.
func (a *actor) Receive(c *kit.Context) {
	switch c.Message().(type) {
	case kit.Started:
		c.Every(tickInterval, tick{})
	case tick:
		a.ticks++
		a.review(c)
	case wake:
		a.review(c)
	case step:
		a.onStep(c)
	case janitor.CheckpointsMade:
		a.abandonFiles()
	case kit.Stopping:
		a.onStopping(c)
	}
}

// review ends and begins passes, publishes and saves the progress, and starts the steps if there is work.
func (a *actor) review(c *kit.Context) {
	p, now := &a.progress, c.Now()
	changed, status := a.updateSuspects(), a.retries.status()
	changed = a.maybeEnd(c, &status) || changed
	changed = a.maybeBegin(c) || changed
	status.Checking = status.Checking || a.repeated != nil
	a.publish(*p, status, now)
	waited := a.ticks - a.savedAt
	if changed || (p.running() || a.saveFailed) && waited >= saveTicks ||
		a.stored == nil && waited >= min(firstSaveTicks, uint64(a.config.Interval/tickInterval/1000)) {
		a.save(c)
	}
	if len(a.due) == 0 && len(a.retries) > 0 {
		a.due = a.retries.dueAt(a.ticks)
	}
	if open := a.config.Shared.OpenLogs(); open > a.openLogs {
		a.openLogs, a.openedAt = open, a.ticks
	}
	if a.hasWork() && !a.stepper.IsSet() && a.isSettled() {
		a.disk = &scrubio.Disk{FS: a.config.FS}
		a.stepper.Set(c, 0, step{})
	}
}

func (a *actor) hasWork() bool {
	return len(a.due) > 0 || a.progress.running() && a.progress.Task.Kind < endOfPass
}

func (a *actor) isSettled() bool {
	if !a.settled {
		_, closed := a.config.Shared.ScrubGroups()
		a.settled = closed == 0 || a.ticks-a.openedAt >= openTicks
	}
	return a.settled
}

// updateSuspects lists the tasks that a restart has to repeat, and reports whether they have changed.
func (a *actor) updateSuspects() (changed bool) {
	damaged := a.config.Shared.DamagedFiles()
	for file := range a.damaged {
		if !damaged[file] {
			a.retries.add(taskFor(file))
		}
	}
	suspects := a.retries.tasks()
	for file := range damaged {
		suspects = append(suspects, taskFor(file))
	}
	if j := a.current; j != nil && cmp.Or(j.damaged, j.unread) != nil {
		suspects = append(suspects, j.task)
	}
	slices.SortFunc(suspects, compareTasks)
	suspects = slices.Compact(suspects)
	changed = !slices.Equal(suspects, a.progress.Suspects)
	a.damaged, a.progress.Suspects = damaged, suspects
	return changed
}

// maybeEnd ends a pass when each of its tasks has succeeded or is a problem.
func (a *actor) maybeEnd(c *kit.Context, status *Status) (changed bool) {
	p := &a.progress
	if status.Checking {
		return false
	}
	if p.running() && p.Task.Kind >= endOfPass {
		p.Ended, p.EndedAt, p.Partial, changed = p.Begun, c.Now(), true, true
		c.Log().Debug().Int64("bytes", p.Read).Dur("took", p.EndedAt.Sub(p.BegunAt)).
			Bool("full", len(status.Unread) == 0).Msg("scrub pass has ended")
	}
	if p.Partial && len(status.Unread) == 0 {
		p.Partial, p.FullAt, changed = false, p.EndedAt, true
		a.passes.Inc()
	}
	return changed
}

func (a *actor) maybeBegin(c *kit.Context) bool {
	p, now := &a.progress, c.Now()
	// A time far in the future comes from a wrong clock, and must not postpone the pass.
	due := !p.running() && now.Sub(p.BegunAt).Abs() >= a.config.Interval
	if !due && a.requested.Load() <= p.Begun {
		return false
	}
	p.begin(now)
	p.Begun = max(p.Begun, a.requested.Load()) // See RequestAll.
	a.current, a.queue = nil, nil
	for _, r := range a.retries {
		r.due = 0
	}
	c.Log().Debug().Uint64("pass", p.Begun).Msg("scrub pass begins")
	return true
}

func (a *actor) save(c *kit.Context) {
	data := a.progress.encode()
	if a.savedAt = a.ticks; bytes.Equal(data, a.stored) && !a.saveFailed {
		return
	}
	err := vfs.WriteFileSync(a.config.FS, a.config.Dir.Path(progressName), data)
	if err != nil && !a.saveFailed {
		c.Log().Warn().Err(err).Msg("cannot save the progress of the scrubber")
	}
	a.stored, a.saveFailed = data, err != nil
}

func (a *actor) onStopping(c *kit.Context) {
	if a.updateSuspects() || a.progress.running() || a.saveFailed || a.stored == nil {
		a.publish(a.progress, a.retries.status(), c.Now())
		a.save(c)
	}
}

func (a *actor) onStep(c *kit.Context) {
	if !a.hasWork() {
		a.stepper.Stop()
		a.disk = nil
		a.review(c)
		return
	}
	begun, limit, run := c.Now(), int64(maxStepBytes), a.stepPass
	if a.config.Rate > 0 {
		limit = min(limit, max(blockBytes, a.rate()/8))
	}
	if len(a.due) > 0 {
		run = a.stepRetry
	}
	busy := run(c, limit).busy
	took := min(max(0, c.Now().Sub(begun)), time.Second) // The clock may have jumped.
	a.stepper.Set(c, pauseAfter(&a.disk.Result, a.rate(), took, busy), step{})
}

// pauseAfter keeps to the rate, and leaves a disk that is too slow for it idle for half of the time.
func pauseAfter(done *scrubio.Result, rate int64, took time.Duration, busy bool) (pause time.Duration) {
	if rate > 0 {
		cost := done.Bytes + max(done.Opens, 1)*blockBytes
		pause = max(time.Duration(float64(cost)/float64(rate)*float64(time.Second))-took, took)
	}
	if busy {
		pause = max(pause, min(busyFactor*took, maxBusyPause))
	}
	return pause
}

func (a *actor) stepPass(c *kit.Context, limit int64) *job {
	p := &a.progress
	if a.queue == nil {
		a.queue, p.Total = a.tasksAfter(p.Task), a.config.Shared.Size()
	}
	if a.current == nil {
		a.current = newJob(p.Task, p.Cursor, a.ticks)
	}
	j := a.current
	done := a.advance(c, j, limit)
	if p.Cursor, p.Read = j.scrub.ScrubCursor, p.Read+a.disk.Bytes; done {
		a.noteFailure(c, j)
		p.Task, p.Cursor, a.queue, a.current = a.queue[0], partitionlog.ScrubCursor{}, a.queue[1:], nil
	}
	return j
}

func (a *actor) stepRetry(c *kit.Context, limit int64) *job {
	if a.repeated == nil {
		a.repeated = newJob(a.due[0], partitionlog.ScrubCursor{Segment: a.due[0].Segment}, a.ticks)
	}
	j := a.repeated
	if a.advance(c, j, limit) {
		if a.due, a.repeated = a.due[1:], nil; !a.noteFailure(c, j) {
			delete(a.retries, j.task)
		}
	}
	return j
}

// noteFailure has a job repeated that has left something undone, and reports whether it has.
func (a *actor) noteFailure(c *kit.Context, j *job) bool {
	err := cmp.Or(j.damaged, j.unread)
	if err == nil {
		return false
	}
	switch failures := a.retries.fail(j, a.ticks); {
	case failures == reportAfter:
		c.Log().Error().Err(err).Msg("cannot check or repair a file")
	case failures == 1 && j.damaged != nil:
		c.Log().Warn().Err(err).Msg("found a damaged file; replacing it")
		c.Publish(events.Event{
			Kind: events.FileReplaced, Text: events.ThisNode + " writes damaged files again", Count: 1,
			Cause: "the disk has changed them; the log names them",
		})
	}
	return true
}
