package sharepartition

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/chronik-go/chronik/actors/coordinator/shares/queue"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/protocol/job"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	// A turn adds whole batches of the log to the index, until it has read so many bytes or offsets.
	indexBytes, indexOffsets = 256 << 10, 4000
	// maxAhead is the number of ready and blocked jobs from which the log is read on only if workers lack jobs.
	// So a long backlog stays on the disk.
	maxAhead = 100_000
	// maxJobs bounds the index. Later jobs wait until earlier ones are finished.
	maxJobs = 4_000_000
	// An index beyond the group's limit of locks grows only while the node uses less than these parts of its
	// state memory. Otherwise backlogs could keep out the workers that would drain them.
	maxMemoryAhead, maxMemory = 0.5, 0.875
	// readRetry is the pause after a read has failed.
	readRetry = time.Second
)

// errIndexFull is the problem of a queue whose workers lack jobs because of maxJobs or the state memory.
var errIndexFull = errors.New("too many jobs wait for the index, so later ones are held up, " +
	"and scheduled ones can overtake them")

// jobs is the state of a share-partition whose topic is a work queue of its group.
type jobs struct {
	*queue.Index
	isOrdered, isCommitted bool // the configs with which the index was built

	stored     []shares.Batch  // the durable states at the load, from the end of the index on
	seen       protocol.Offset // the end of the deliverable records at the last turn
	problem    error           // why the index does not reach that end
	unreadable error           // why a job could not be read since the last idle check
	retryAt    int64           // when to read again after a failure, on the monotonic clock
	isReading  bool            // the next turn reads on

	timer   kit.Reminder
	timerAt int64 // on the monotonic clock

	workers  map[window.SessionID]worker
	contents contents
	charged  int64 // bytes in the ledger
}

// openQueue begins to build the index of a queue.
func (a *Actor) openQueue(state *shares.State) {
	a.window = window.OpenSparse(state.Start)
	a.jobs = &jobs{
		Index: queue.New(max(state.Start, a.replica.View().Start())), stored: state.Batches,
		isOrdered: a.replica.Config().Queue.Ordered, isCommitted: a.settings().Committed,
		workers: map[window.SessionID]worker{},
	}
	a.jobs.contents.index = a.jobs.Index
}

// isIndexOutdated reports whether the configs ask for another index, or for none, or whether somebody has
// deleted records that it holds. The next actor then begins again.
func (a *Actor) isIndexOutdated() bool {
	config := a.replica.Config().Queue
	if isQueue := config.Serves(a.options.Group); !isQueue || a.jobs == nil {
		return isQueue != (a.jobs != nil)
	}
	return config.Ordered != a.jobs.isOrdered || a.settings().Committed != a.jobs.isCommitted ||
		a.replica.View().Start() > a.jobs.Start()
}

func (a *Actor) now(c *kit.Context) queue.Now {
	return queue.Now{Wall: c.Now().UnixMilli(), Monotonic: a.deadlineAfter(c, 0)}
}

// settle tells the index of the jobs whose new state has been committed.
func (a *Actor) settle(c *kit.Context) {
	for _, settled := range a.window.TakeSettled() {
		now := a.now(c)
		for offset := settled.First; offset <= settled.Last; offset++ {
			if settled.IsFinal {
				a.jobs.Finish(offset, now)
			} else {
				a.jobs.Release(offset, now)
			}
		}
	}
}

// advanceQueue runs at the end of each turn. It adds a part of the log to the index, makes the jobs ready
// whose time has come, and arranges the next turn.
func (a *Actor) advanceQueue(c *kit.Context) {
	j, now := a.jobs, a.now(c) // The time is read first, so the view has all that was committed before it.
	view := a.replica.View()
	if config := a.replica.Config().Queue; config != nil {
		j.Backoff = backoff.Policy{Min: config.Backoff, Max: config.MaxBackoff}
	}
	if j.seen = view.End(); j.isCommitted {
		j.seen = view.LastStable()
	}
	if a.shouldRead(now) {
		a.readOn(c, view, now)
	}
	// A due job waits for unread and uncommitted jobs, which may precede it in its key. A full index could not
	// get them.
	admits := !j.isOrdered || j.End() >= a.replica.LogEnd(view) || errors.Is(j.problem, errIndexFull)
	if admits {
		j.AdmitDue(now.Wall, now)
	}
	j.EndBackoffs(now)
	for _, dying := range j.TakeDying() {
		a.sendToDLQ(c, nil, a.window.ResumeArchiving(dying.Offset, dying.Deliveries, a.settings().Limits))
	}
	if !a.isUninitialized {
		a.window.MoveStart(j.Start())
	}
	isStaging := j.contents.stageNext(view, now.Wall)
	a.chargeQueue()
	if j.isReading = a.shouldRead(now); j.isReading || isStaging {
		c.Self().Tell(wake{})
	}
	a.armQueueTimer(c, now, admits)
	a.watchPartition(c)
}

// shouldRead reports whether the index should grow now, and notes if it may not.
func (a *Actor) shouldRead(now queue.Now) bool {
	j, counts := a.jobs, a.jobs.Counts()
	isLarge := j.Len() >= a.settings().Records
	isFuller := func(part float64) bool { return isLarge && a.options.Account.IsFuller(part) }
	lacksJobs := counts.Ready == 0 && len(a.waiting) > 0
	switch {
	case j.End() >= j.seen:
		j.problem = nil
		return false
	case j.Len() >= maxJobs || isFuller(maxMemory):
		if j.problem = nil; counts.Ready == 0 {
			j.problem = errIndexFull
		}
		return false
	case (counts.Ready+counts.Blocked >= maxAhead || isFuller(maxMemoryAhead)) && !lacksJobs:
		j.problem = nil
		return false
	}
	return !a.fetchingRemote && now.Monotonic >= j.retryAt
}

// readOn adds the next jobs of the log to the index. It does not read what is known to be finished.
func (a *Actor) readOn(c *kit.Context, view *partitionlog.View, now queue.Now) {
	j := a.jobs
	for b, found := j.storedAt(j.End()); found && b.IsComplete(); b, found = j.storedAt(j.End()) {
		j.Pass(b.Last + 1)
	}
	j.problem = nil
	if j.End() >= j.seen {
		return
	}
	if err := a.addChunk(view, now); err != nil && !a.maybeAwaitRemoteFetch(c, err) {
		j.problem = fmt.Errorf("offset %d cannot be read: %w", j.End(), err)
		j.retryAt = now.Monotonic + readRetry.Milliseconds()
	}
}

// storedAt returns the durable state of an offset at the load. The offsets of the calls must not fall.
func (j *jobs) storedAt(offset protocol.Offset) (shares.Batch, bool) {
	for len(j.stored) > 0 && j.stored[0].Last < offset {
		j.stored = j.stored[1:]
	}
	if len(j.stored) == 0 {
		j.stored = nil
	} else if j.stored[0].First <= offset {
		return j.stored[0], true
	}
	return shares.Batch{}, false
}

// errNoProgress guards against a loop of reads that return nothing.
var errNoProgress = errors.New("the log has no batch there")

func (a *Actor) addChunk(view *partitionlog.View, now queue.Now) (err error) {
	j, p := a.jobs, chunk{view: view, from: a.jobs.End()}
	if p.region, err = view.ReadBelow(j.seen, p.from, indexBytes); p.region.Length == 0 {
		return cmp.Or(err, errNoProgress)
	}
	defer p.region.Release()
	if err := p.scan(j.isCommitted, false); err != nil {
		return err
	}
	data := make([]byte, p.region.Length)
	if _, err := p.region.ReadAt(data, 0); err != nil {
		return err
	}
	for {
		b, rest, err := batch.Split(data)
		if err != nil || b == nil || b.BaseOffset() >= j.seen { // The region may end within a batch.
			if j.End() == p.from && b != nil {
				j.Pass(j.seen) // Compaction has left nothing before that batch.
			} else if j.End() == p.from {
				return cmp.Or(err, errNoProgress)
			}
			return err
		}
		for len(p.skipped) > 0 && p.skipped[0].Last < b.BaseOffset() {
			p.skipped = p.skipped[1:]
		}
		isAborted := len(p.skipped) > 0 && p.skipped[0].First < b.NextOffset()
		if !isAborted && !b.IsControl() {
			if err := a.addBatch(b, now); err != nil {
				return err
			}
		}
		if j.Pass(b.NextOffset()); j.End()-p.from >= indexOffsets {
			return nil
		}
		data = rest
	}
}

func (a *Actor) addBatch(b batch.Batch, now queue.Now) error {
	j := a.jobs
	return b.Records(func(r batch.Record) bool {
		if r.Offset < j.End() {
			return true
		}
		stored, _ := j.storedAt(r.Offset)
		if stored.IsComplete() || !job.IsFor(r.Headers, a.options.Group) {
			return true
		}
		one := queue.Job{
			Offset: r.Offset, Appended: r.Timestamp, Deliveries: stored.Deliveries,
			IsDying: stored.State == shares.Archiving,
		}
		// A bad due time is from before the topic became a queue. Such a job is due at once.
		one.Due, _ = job.Due(r.Headers)
		if j.isOrdered && r.Key != nil {
			one.Key = xxhash.Sum64(r.Key) | 1 // Keys that collide only wait for each other.
		}
		j.Add(one, now)
		return true
	})
}

// armQueueTimer sets the timer for the next time at which a job gets ready or is staged, or a read is
// repeated. Without admits, due jobs wait for the log and not for the time.
func (a *Actor) armQueueTimer(c *kit.Context, now queue.Now, admits bool) {
	j, next := a.jobs, a.jobs.NextTimes()
	at := next.Monotonic
	if admits && next.Wall != math.MaxInt64 {
		at = min(at, now.Monotonic+next.Wall-now.Wall)
	}
	if upcoming := j.NextUpcomingTime(); upcoming != math.MaxInt64 {
		at = min(at, now.Monotonic+max(1, upcoming-stagingLead.Milliseconds()-now.Wall))
	}
	if j.retryAt > now.Monotonic {
		at = min(at, j.retryAt)
	}
	if at == math.MaxInt64 || j.timerAt > now.Monotonic && j.timerAt <= at {
		return
	}
	// The idle check also ends in a turn, so a longer wait notices in time if the clock is set.
	j.timerAt = min(at, now.Monotonic+idleInterval.Milliseconds())
	j.timer.Set(c, time.Duration(j.timerAt-now.Monotonic)*time.Millisecond, queueTimer{})
}

// chargeQueue keeps the memory of the index and of the cached batches in the capacity account, in steps.
func (a *Actor) chargeQueue() {
	const step = 64 << 10
	j := a.jobs
	if j.contents.isTight = a.options.Account.IsFuller(maxMemoryAhead); j.Len() == 0 {
		j.contents.dropBatches()
	} else if j.contents.isTight {
		j.contents.shrink(0)
	}
	bytes := int64(j.Len()*queue.JobBytes+j.contents.bytes()) / step * step
	if bytes != j.charged {
		change := capacity.Amount{Bytes: bytes - j.charged}
		a.published.ledger.Add(capacity.ShareSessions, capacity.UserOf(a.options.Group), change)
		j.charged = bytes
	}
}

// forgetIdle is the part of the idle check that concerns a queue.
func (j *jobs) forgetIdle(waiting []waiter) {
	j.unreadable = nil
	j.contents.dropBatches()
	clear(j.workers)
	for _, one := range waiting {
		j.workers[one.session] = worker{allowance: firstAllowance}
	}
}

// counted returns the numbers for operators.
func (j *jobs) counted() admintag.Jobs {
	counts := j.Counts()
	return admintag.Jobs{
		Ready: int64(counts.Ready), Running: int64(counts.Running), Scheduled: int64(counts.Scheduled),
		Retrying: int64(counts.Delayed), Blocked: int64(counts.Blocked), Unread: int64(max(0, j.seen-j.End())),
		IsReading: j.isReading, Oldest: j.Oldest(),
	}
}
