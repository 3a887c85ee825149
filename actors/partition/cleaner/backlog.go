package cleaner

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/pace"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Backlog describes the logs of one shard that are due for compaction.
type Backlog struct {
	Shard   string // its ID
	Bytes   int64  // never compacted, less what running compactions have done
	Growing bool   // see pace.Trend
	Cause   Cause  // what would explain a growth
	Log     string // with Blocked and Failing: the largest such log
	Err     error  // with Failing: its error
}

// Cause says what holds compaction back.
type Cause int

const (
	Busy    Cause = iota // The threads, the CPUs or the disk do no more.
	Limited              // It runs at the rate that an operator has set.
	Blocked              // Most of the backlog lies behind open transactions, or a backup that reads it.
	Failing              // Most of the backlog is in logs whose compactions fail.
	Scarce               // The disk is nearly full.
	Stuck                // A task waits for the disk.
)

// Backlogs holds what the cleaner has last published. Any goroutine may read it.
type Backlogs struct{ latest atomic.Pointer[[]Backlog] }

// Load returns the backlog of each shard that has compacted logs. The result must not be changed.
func (b *Backlogs) Load() []Backlog {
	if latest := b.latest.Load(); latest != nil {
		return *latest
	}
	return nil
}

const (
	// horizon is the time in which the lowest adaptive rate would read the backlog.
	horizon = 5 * time.Minute
	// amplification is the I/O for a produced byte at the default dirty ratio: it is read twice, a clean byte is
	// read, and one or two are written.
	amplification = 4
	// inflowWindow is the shortest time over which the inflow is measured.
	inflowWindow = 5 * time.Second
)

// inflow is the rate at which the compacted logs of a shard are written.
type inflow struct {
	at        time.Time
	appended  map[*partition.Replica]int64 // their counters at that time
	perSecond float64
}

func (f *inflow) observe(now time.Time, replicas []*partition.Replica) {
	elapsed := now.Sub(f.at)
	if 0 <= elapsed && elapsed < inflowWindow {
		return
	}
	appended, grown := make(map[*partition.Replica]int64, len(replicas)), int64(0)
	for _, replica := range replicas {
		appended[replica] = replica.Appended()
		if before, known := f.appended[replica]; known {
			grown += appended[replica] - before
		}
	}
	*f = inflow{now, appended, max(0, float64(grown)/elapsed.Seconds())}
}

// publish measures the backlogs, and adapts the rates to them and to the limit.
func (a *cleaner) publish(now time.Time) {
	if rate := a.options.pace().Rate; rate != a.limitRate {
		if a.limit, a.limitRate = nil, rate; rate > 0 {
			a.limit = pace.New(pace.Config{Fixed: rate})
		}
	}
	var backlogs []Backlog
	total, due := int64(0), 0
	for _, s := range kit.InOrder(a.shards) {
		b := a.measure(s)
		s.trend.Observe(now, b.Bytes)
		b.Growing = s.trend.Growing()
		// What will become due within the horizon counts too. So the lowest rate keeps up from the start, and
		// not only once the backlog has grown to that size.
		s.pacer.Update(now, b.Bytes+int64(amplification*s.inflow.perSecond*horizon.Seconds()))
		backlogs, total, due = append(backlogs, b), total+b.Bytes, due+len(s.due)
	}
	if a.limit != nil {
		a.limit.Update(now, total)
	}
	for _, t := range compactions(a.tasks()) {
		if s := a.shards[t.shard.ID]; s != nil {
			t.pacer.Store(a.pacerOf(s))
		}
	}
	a.metrics.backlog.Set(float64(total))
	a.metrics.due.Set(float64(due))
	if a.options.Backlogs != nil {
		a.options.Backlogs.latest.Store(&backlogs)
	}
}

func (a *cleaner) pacerOf(s *shard) *pace.Pacer {
	if a.limit != nil {
		return a.limit
	}
	return s.pacer
}

// measure returns the backlog of a shard, without Growing.
func (a *cleaner) measure(s *shard) Backlog {
	b := Backlog{Shard: s.ID}
	var largest *candidate // of the logs that are left alone
	skipped, tasks := int64(0), a.tasks()
	for _, log := range s.due {
		b.Bytes += log.dirty
		if _, is := a.skipUntil[log.replica]; is {
			if skipped += log.dirty; largest == nil || log.dirty > largest.dirty {
				largest = log
			}
		}
	}
	for _, t := range compactions(tasks) {
		if slices.ContainsFunc(s.due, func(log *candidate) bool { return log.replica == t.log.replica }) {
			b.Bytes = max(0, b.Bytes-t.log.done(t.read.Load()))
		}
	}
	switch {
	case slices.ContainsFunc(tasks, func(t *task) bool { return t.shard.ID == s.ID && t.isStuck() }):
		b.Cause = Stuck
	case s.scarce:
		b.Cause = Scarce
	case 2*skipped > b.Bytes:
		b.Cause, b.Log, b.Err = Failing, largest.replica.Name(), a.skipUntil[largest.replica].err
		if errors.Is(b.Err, partitionlog.ErrNothingToCompact) {
			b.Cause, b.Err = Blocked, nil
		}
	case a.limit != nil && a.limit.Status().Done > a.limitRate/2, a.limit != nil && a.limitRate < stepBytes:
		b.Cause = Limited
	}
	return b
}

// done estimates the dirty bytes that a compaction has dealt with, from the bytes that it has read. It reads
// the dirty part twice at most, and the rest once. Without this, a log whose compaction takes an hour would
// have a growing backlog for that hour.
func (log *candidate) done(read int64) int64 {
	return min(log.dirty, int64(float64(read)*log.ratio/(1+log.ratio)))
}
