package sorter

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const (
	// After a start, a sweep waits until no log has opened for openTime, but at most for maxOpenTime.
	openTime    = 5 * time.Second
	maxOpenTime = time.Minute
	// maxRetryPause bounds the pause after sweeps that have left dead bytes. It doubles with each of them.
	maxRetryPause = 15 * time.Minute
	// catchUpTime is how long a node may sweep, as after a long stop, before a missed deadline is a problem.
	catchUpTime = 15 * time.Second
	// saveInterval bounds the work of a sweep that a restart undoes.
	saveInterval = time.Minute
)

var errStillSweeping = errors.New("erasing them is still under way")

// deadline is the schedule of the sweeps.
type deadline struct {
	progress
	started  time.Time // of this sorter
	saved    time.Time
	unsaved  bool
	examined time.Time // when the logs were last found without dead bytes
	busy     time.Time // when the first sweep since the last complete one began
	retry    time.Time // no sweep begins before
	cause    error     // of the last sweep

	// The last complete sweep has skipped the logs that were not open. Their dead bytes are as old as before it.
	skipped      []wal.GroupID
	skippedSince time.Time
	openLogs     int64
	opened       time.Time // when openLogs last changed
}

func (s *sorter) progressPath() string { return path.Join(s.store.Dir(), progressName) }

// loadDeadline takes up the schedule of the last sorter, which may have missed the last deletions.
func (s *sorter) loadDeadline(now time.Time) {
	data, err := vfs.ReadFile(s.config.FS, s.progressPath(), maxProgressBytes)
	stored, ok := decodeProgress(data)
	d := deadline{progress: stored, started: now, opened: now, unsaved: !ok || stored.resting}
	switch due := now.Add(-s.config.EraseAfter / 2); {
	case vfs.IsNotExist(err):
		d.since = now
	case !ok || d.since.After(now) || d.resting && d.since.Before(due):
		d.since = due
	}
	d.resting = false
	s.deadline = d
}

func (s *sorter) saveDeadline(c *kit.Context) {
	d := &s.deadline
	blanked := map[uint32]int64{}
	for _, f := range s.files {
		if d.clean(f) {
			blanked[f.File] = f.Claimed
		}
	}
	d.blanked = blanked
	err := vfs.WriteFileSync(s.config.FS, s.progressPath(), d.encode())
	if d.saved, d.unsaved = c.Now(), err != nil; err != nil && !vfs.IsNoSpace(err) {
		s.warn(c, err, "cannot record how far erasure has come; the next start repeats some of it")
	}
}

// watchDeadline begins a sweep when one is due, and publishes the age of the dead bytes.
func (s *sorter) watchDeadline(c *kit.Context) {
	d, now, after := &s.deadline, c.Now(), s.config.EraseAfter
	s.noticeDeletions(now)
	if d.unsaved && now.Sub(d.saved) >= min(saveInterval, after/8) {
		s.saveDeadline(c)
	}
	var age time.Duration
	if !d.resting {
		age = now.Sub(d.since)
	}
	open := now.Sub(d.opened) >= min(openTime, after/8) || now.Sub(d.started) >= min(maxOpenTime, after/4)
	if s.sweep == nil && open && age >= after/8 && age/2+s.work() >= after/4 && !now.Before(d.retry) {
		s.store.TakeWritten()
		s.beginSweep(now, erasingFiles)
		d.busy = cmp.Or(d.busy, now)
	}
	cause, problem := d.cause, ""
	if s.sweep != nil {
		// What is deleted during a sweep has to wait for the end of the next one.
		rest := s.work()
		s.sweep.urgent = s.sweep.urgent || age >= after/4*3-rest || now.Sub(s.sweep.begun) >= after/3
		cause = cmp.Or(s.sweep.cause, cause)
	}
	if age > after && !d.busy.IsZero() && now.Sub(d.busy) >= catchUpTime {
		problem = fmt.Sprintf("may hold records that were deleted more than %v ago (storage.erase_after): %v",
			after, cmp.Or(cause, errStillSweeping))
	}
	s.config.Shared.SetErasureProblem(problem)
	s.metrics.oldestDead.Set(age.Seconds())
}

// noticeDeletions ends the rest if bytes may have become dead.
func (s *sorter) noticeDeletions(now time.Time) {
	d, shared := &s.deadline, s.config.Shared
	wake := func(since time.Time) { d.since, d.resting, d.unsaved, d.saved = since, false, true, time.Time{} }
	if open := shared.OpenLogs(); open != d.openLogs && s.sweep == nil {
		d.openLogs, d.opened = open, now
		isOpen := func(group wal.GroupID) bool { return shared.PartitionName(group) != "" }
		if slices.ContainsFunc(d.skipped, isOpen) {
			d.skipped = slices.DeleteFunc(d.skipped, isOpen)
			wake(d.skippedSince)
		}
	}
	switch {
	case !d.resting:
	case s.store.TakeWritten():
		wake(d.examined)
	case now.Sub(d.examined) < s.config.EraseAfter/16:
	case len(shared.DeadBytes()) > 0: // A follower on a full disk deletes without an entry.
		wake(d.examined)
	default:
		d.examined = now
	}
}

// work estimates how long the sorting of a sweep takes at the present rate.
func (s *sorter) work() time.Duration {
	var bytes int64
	for _, f := range s.files {
		if f.Unclaimed > 0 && !s.deadline.clean(f) {
			bytes += f.Live
		}
	}
	seconds := max(0, float64(bytes)/float64(s.pacer.Status().Rate))
	return time.Duration(min(seconds, s.config.EraseAfter.Seconds()/2) * 1e9)
}

// endSweep moves the deadline, unless the sweep has left dead bytes.
func (s *sorter) endSweep(c *kit.Context) {
	d, w, now := &s.deadline, s.sweep, c.Now()
	if s.sweep = nil; w.forSpace() {
		return
	}
	if d.cause = w.cause; w.cause != nil {
		d.retry = now.Add(min(now.Sub(d.busy)+time.Second, maxRetryPause))
		s.warn(c, w.cause, "cannot erase all deleted records")
	} else {
		d.skipped, d.skippedSince = w.skipped, d.since
		d.since, d.examined, d.busy, d.resting = w.begun, w.begun, time.Time{}, !s.store.TakeWritten()
	}
	s.saveDeadline(c)
}
