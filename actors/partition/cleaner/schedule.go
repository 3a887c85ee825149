package cleaner

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// retryAfter is how long a log that could not be compacted is left alone.
	retryAfter = 10 * time.Minute
	// checkpointWait is the time after which a search that has requested checkpoints is repeated.
	checkpointWait = time.Second
)

// shard is the cleaner's state for one storage shard.
type shard struct {
	Shard
	findings                       // of the last scan, without the logs that have been compacted since
	replicas  []*partition.Replica // the compacted ones at the last look
	wantsScan bool
	asks      bool // the next findings may cause checkpoints
	pacer     *pace.Pacer
	inflow    inflow
	trend     pace.Trend
}

// pause says how long a log is left alone, and why.
type pause struct {
	until   time.Time
	damaged bool // a repair ends the pause
	err     error
}

// listLogs sorts the compacted replicas by their shards.
func (a *cleaner) listLogs(now time.Time) {
	for _, s := range a.shards {
		s.replicas = nil
	}
	var suspension image.Suspension
	if a.options.Suspension != nil {
		suspension = a.options.Suspension()
	}
	a.options.Table.Each(func(topic *partition.Topic) bool {
		if suspension.Keeps(topic.Name) && !image.IsInternal(topic.Name) {
			return true
		}
		for _, replica := range topic.Replicas {
			if replica == nil || !replica.Config().Compact || replica.Log() == nil {
				continue
			}
			on := a.options.ShardOf(replica)
			if on.hasFailed() {
				continue
			}
			s := a.shards[on.ID]
			if s == nil {
				s = &shard{pacer: pace.New(pace.Config{Horizon: horizon, Clients: on.Clients})}
				a.shards[on.ID] = s
			}
			s.Shard, s.replicas = on, append(s.replicas, replica)
		}
		return true
	})
	for id, s := range a.shards {
		if s.inflow.observe(now, s.replicas); len(s.replicas) == 0 {
			delete(a.shards, id)
		}
	}
}

func (a *cleaner) isScanning(s *shard) bool {
	return slices.ContainsFunc(a.tasks(), func(t *task) bool { return t.log == nil && t.shard.ID == s.ID })
}

func (a *cleaner) maybeScan(c *kit.Context, s *shard) {
	if !s.wantsScan || a.isScanning(s) {
		return
	}
	s.wantsScan = false
	scan := &task{shard: s.Shard}
	for _, replica := range s.replicas {
		_, skipped := a.skipUntil[replica]
		scan.logs = append(scan.logs, scanned{replica, skipped})
	}
	a.run(c, scan)
}

// startCompactions starts the most useful compactions for which there are threads and memory.
func (a *cleaner) startCompactions(c *kit.Context) {
	limits := a.options.pace()
	for {
		var best *candidate
		var on *shard
		for _, s := range kit.InOrder(a.shards) {
			if !a.hasRoom(s, limits) {
				continue
			}
			if next := a.next(s); next != nil && (best == nil || next.priority > best.priority) {
				best, on = next, s
			}
		}
		if best == nil {
			return
		}
		t := &task{shard: on.Shard, log: best, keyBytes: limits.KeyBytes / int64(limits.Threads)}
		t.pacer.Store(a.pacerOf(on))
		a.run(c, t)
	}
}

// hasRoom reports whether a compaction may start on a shard. The memory is short only after a change of the
// limits, until the compactions that began before it have ended.
func (a *cleaner) hasRoom(s *shard, limits Pace) bool {
	threads, memory := limits.Threads, limits.KeyBytes
	for _, t := range compactions(a.tasks()) {
		if !t.isStuck() || t.shard.ID == s.ID {
			threads, memory = threads-1, memory-t.keyBytes
		}
	}
	return threads > 0 && memory >= limits.KeyBytes/int64(limits.Threads) && !s.scarce
}

// next returns the first due log of a shard that may be compacted now, or nil. A directory has one compaction
// at a time, also if another replica has taken it over.
func (a *cleaner) next(s *shard) *candidate {
	running := compactions(a.tasks())
	for _, log := range s.due {
		_, skipped := a.skipUntil[log.replica]
		isBusy := func(t *task) bool { return t.log.replica.Dir == log.replica.Dir }
		if !skipped && !slices.ContainsFunc(running, isBusy) {
			return log
		}
	}
	return nil
}

// maybeAskForCheckpoints does so if a thread has nothing to do except for logs whose last checkpoint is too
// old: a node with few writes makes checkpoints only every quarter of an hour.
func (a *cleaner) maybeAskForCheckpoints(c *kit.Context, s *shard) {
	held := s.held
	if s.held = nil; len(held) == 0 || s.Janitor.IsZero() || !a.hasRoom(s, a.options.pace()) {
		return
	}
	for _, group := range held {
		s.Janitor.Tell(janitor.Wanted{Group: group})
	}
	c.After(checkpointWait, again{})
}

// settle takes the result of a task.
func (a *cleaner) settle(c *kit.Context, t *task) {
	s := a.shards[t.shard.ID]
	switch {
	case s == nil: // its disk has failed, or its last compacted log is gone
	case t.log == nil && t.err == nil:
		if s.findings = t.found; !s.asks {
			s.held = nil
		}
		s.asks = s.asks && s.wantsScan
	case t.log == nil: // The next look repeats the scan.
	case t.err == nil, isGone(t.err):
		s.due = slices.DeleteFunc(s.due, func(log *candidate) bool { return log.replica == t.log.replica })
		if t.err == nil && a.next(s) == nil { // More may have become due meanwhile.
			s.wantsScan, s.asks = true, true
		}
	case errors.Is(t.err, errScarceAtStart):
		s.scarce = true
	default:
		s.scarce = s.scarce || errors.Is(t.err, errScarce)
		a.skip(c, t.log.replica, t.err)
	}
}

// isGone reports whether a compaction has ended because its log or its segments were deleted.
func isGone(err error) bool {
	return errors.Is(err, partitionlog.ErrClosed) || errors.Is(err, partitionlog.ErrOffsetOutOfRange)
}

// skip leaves a log alone for a while. That is one interval if its compaction is blocked by an open
// transaction, or its compactor has failed, whose restarts have a backoff of their own.
func (a *cleaner) skip(c *kit.Context, replica *partition.Replica, err error) {
	if errors.Is(err, partitionlog.ErrNothingToCompact) || errors.Is(err, errCompactorFailed) {
		a.skipUntil[replica] = pause{until: c.Now().Add(a.options.pace().Interval), err: err}
		return
	}
	a.skipUntil[replica] = pause{c.Now().Add(retryAfter), replica.IsDamaged(), err}
	a.metrics.failed.Inc()
	c.Log().Warn().Err(err).Str("topic", replica.Topic).Int32("partition", replica.Partition).
		Dur("retry_after", retryAfter).Msg("cannot compact log")
}
