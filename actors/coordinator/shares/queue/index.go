package queue

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
)

// JobBytes is about the memory that an Index takes for a job.
const JobBytes = 100

// Now has the readings of two clocks in milliseconds. Due times are on the wall clock. Backoffs are on the
// monotonic one, so that setting the time does not change them.
type Now struct{ Wall, Monotonic int64 }

// Job describes an unfinished record of the log.
type Job struct {
	Offset     protocol.Offset
	Appended   int64  // Unix milliseconds
	Due        int64  // Unix milliseconds; 0 if it is not scheduled
	Key        uint64 // a hash of its key; 0 if it waits for no other job
	Deliveries int16  // so far
	IsDying    bool   // it is not delivered again, and only its dead letter is missing
}

type entry struct {
	offset      protocol.Offset
	from        protocol.Offset // the offset after the job that was added before
	order       int64           // the later of due time and append time
	key         uint64
	next        *entry // of the same key
	deliveries  int16
	isDying     bool
	isFinished  bool
	isScheduled bool // it has had to wait for its due time, and has not been taken since
}

// Index holds the unfinished jobs among the offsets below End.
type Index struct {
	// Backoff gives the wait of a released job, before the jitter. It may be changed at any time.
	Backoff backoff.Policy

	end       protocol.Offset
	afterLast protocol.Offset   // the offset after the last job that was added
	appended  int64             // the latest append time so far, so that append times never fall
	byOffset  fifo              // all jobs
	due       fifo              // those that are not scheduled, in the order in which they became due
	tails     map[uint64]*entry // the last due job of each key
	dying     []Job

	distant, upcoming timeline // the scheduled jobs, before and after NextUpcoming, by entry.order
	ready             timeline // by entry.order
	delayed           timeline // by the end of the wait, on the monotonic clock
	blocked           int
}

// New returns an empty Index that begins at an offset.
func New(start protocol.Offset) *Index {
	return &Index{end: start, afterLast: start, tails: map[uint64]*entry{}}
}

// End returns the offset at which the log has to be read on.
func (x *Index) End() protocol.Offset { return x.end }

// Start returns the lowest offset that is not known to be finished.
func (x *Index) Start() protocol.Offset {
	if first := x.byOffset.first(); first != nil {
		return first.offset
	}
	return x.end
}

// Pass notes that no further job lies below an offset.
func (x *Index) Pass(end protocol.Offset) { x.end = max(x.end, end) }

// Add adds the next job of the log. An append time in the future counts as now.
func (x *Index) Add(j Job, now Now) {
	x.end, x.appended = j.Offset+1, max(x.appended, min(j.Appended, now.Wall))
	x.AdmitDue(min(x.appended, now.Wall), now)
	e := &entry{
		offset: j.Offset, order: max(j.Due, x.appended), key: j.Key, deliveries: j.Deliveries, isDying: j.IsDying,
	}
	e.from, x.afterLast = x.afterLast, x.end
	x.byOffset.push(e)
	// A job that has been delivered was the head of its key, and has to be that again.
	if j.Due > min(x.appended, now.Wall) && j.Deliveries == 0 && !j.IsDying {
		e.isScheduled = true
		x.distant.push(e.order, e)
		return
	}
	x.admit(e, now)
}

// AdmitDue lets the jobs that are due by a time join their keys. To keep the order, all jobs that were
// appended before that time must have been added.
func (x *Index) AdmitDue(until int64, now Now) {
	for x.distant.earliest() <= until {
		x.NextUpcoming(until)
	}
	for x.upcoming.earliest() <= until {
		x.admit(x.upcoming.pop(), now)
	}
}

// NextUpcoming returns the next scheduled job that is due by a time. It returns each job once at most.
func (x *Index) NextUpcoming(until int64) (next Job, found bool) {
	if x.distant.earliest() > until {
		return Job{}, false
	}
	e := x.distant.pop()
	x.upcoming.push(e.order, e)
	return Job{Offset: e.offset, Due: e.order}, true
}

// NextUpcomingTime returns when the job is due that NextUpcoming would return next, or math.MaxInt64.
func (x *Index) NextUpcomingTime() int64 { return x.distant.earliest() }

// ScheduledIn yields the jobs in a range of offsets that were scheduled for a time up to until, and have not
// been taken.
func (x *Index) ScheduledIn(first, end protocol.Offset, until int64) iter.Seq[protocol.Offset] {
	return func(yield func(protocol.Offset) bool) {
		for _, e := range x.byOffset.from(first) {
			if e.offset >= end || e.isScheduled && e.order <= until && !yield(e.offset) {
				return
			}
		}
	}
}

func (x *Index) admit(e *entry, now Now) {
	x.due.push(e)
	before := x.tails[e.key]
	if e.key != 0 {
		x.tails[e.key] = e
	}
	if before == nil {
		x.becomeHead(e, now)
		return
	}
	before.next = e
	x.blocked++
}

// becomeHead continues with a job that waits for no other job of its key.
func (x *Index) becomeHead(e *entry, now Now) {
	switch {
	case e.isDying:
		x.dying = append(x.dying, Job{Offset: e.offset, Deliveries: e.deliveries, IsDying: true})
	case e.deliveries > 0:
		x.delayed.push(now.Monotonic+x.backoffOf(e), e)
	default:
		x.ready.push(e.order, e)
	}
}

// backoffOf adds up to a quarter to the backoff, so that jobs that have failed together return one by one.
// The jitter comes from the offset, which keeps simulations repeatable. One more millisecond makes up for the
// rounding of the clock.
func (x *Index) backoffOf(e *entry) int64 {
	wait := x.Backoff.Pause(int(e.deliveries) - 1).Milliseconds()
	if wait == 0 {
		return 0
	}
	jitter, _ := bits.Mul64((uint64(e.offset)<<8+uint64(e.deliveries))*0x9e3779b97f4a7c15, uint64(wait/4))
	return min(wait+int64(jitter), x.Backoff.Max.Milliseconds()) + 1
}

// EndBackoffs makes the delayed jobs ready whose wait is over.
func (x *Index) EndBackoffs(now Now) {
	for x.delayed.earliest() <= now.Monotonic {
		e := x.delayed.pop()
		x.ready.push(e.order, e)
	}
}

// NextTimes returns when the next scheduled job is due, and when the next backoff ends. Each is
// math.MaxInt64 if there is none.
func (x *Index) NextTimes() Now {
	return Now{min(x.distant.earliest(), x.upcoming.earliest()), x.delayed.earliest()}
}

// Take makes up to most of the oldest ready jobs running, and returns them by offset. A job that has had
// aloneFrom deliveries is the only one, because it may be what crashes its workers, and must not use up the
// last delivery of others.
func (x *Index) Take(most int, aloneFrom int16) (taken []Job) {
	for len(taken) < most && len(x.ready) > 0 {
		e := x.ready[0].entry
		isAlone := e.deliveries >= aloneFrom
		if isAlone && len(taken) > 0 {
			break
		}
		x.ready.pop().isScheduled = false
		if taken = append(taken, Job{Offset: e.offset, Due: e.order, Deliveries: e.deliveries}); isAlone {
			break
		}
	}
	slices.SortFunc(taken, func(a, b Job) int { return cmp.Compare(a.Offset, b.Offset) })
	return taken
}

// TakeDying returns the jobs that were added with IsDying, and are running by now.
func (x *Index) TakeDying() (dying []Job) {
	dying, x.dying = x.dying, nil
	return dying
}

// CoveredFrom returns where the offsets begin that precede an unfinished job and need no delivery, such as
// transaction markers. If its final state covers them, the durable ranges of consecutive jobs coalesce.
func (x *Index) CoveredFrom(offset protocol.Offset) protocol.Offset {
	return x.byOffset.find(offset).from
}

// Return undoes Take for a job that was not delivered.
func (x *Index) Return(offset protocol.Offset) {
	e := x.byOffset.find(offset)
	x.ready.push(e.order, e)
}

// Delay is Return after a time on the monotonic clock.
func (x *Index) Delay(offset protocol.Offset, until int64) {
	x.delayed.push(until, x.byOffset.find(offset))
}

// Release begins the backoff of a running job whose delivery has failed.
func (x *Index) Release(offset protocol.Offset, now Now) {
	e := x.byOffset.find(offset)
	e.deliveries++
	x.becomeHead(e, now)
}

// Finish removes a running job, and continues with the next one of its key.
func (x *Index) Finish(offset protocol.Offset, now Now) {
	e := x.byOffset.find(offset)
	e.isFinished = true
	x.byOffset.noteFinished()
	x.due.noteFinished()
	if e.next == nil {
		delete(x.tails, e.key)
		return
	}
	x.blocked--
	x.becomeHead(e.next, now)
	e.next = nil
}

// Counts are the numbers of unfinished jobs by state.
type Counts struct{ Ready, Running, Scheduled, Delayed, Blocked int }

// Len returns the number of unfinished jobs.
func (x *Index) Len() int { return x.byOffset.len() }

// Counts returns the numbers of jobs.
func (x *Index) Counts() Counts {
	c := Counts{Ready: len(x.ready), Delayed: len(x.delayed), Blocked: x.blocked}
	c.Scheduled = len(x.distant) + len(x.upcoming)
	c.Running = x.Len() - c.Ready - c.Scheduled - c.Delayed - c.Blocked
	return c
}

// Oldest returns since when the oldest unfinished job is due, in Unix milliseconds, or 0 if none is due.
func (x *Index) Oldest() int64 {
	if first := x.due.first(); first != nil {
		return max(1, min(first.order, x.ready.earliest()))
	}
	return 0
}

// never is the time of what will not happen.
const never = math.MaxInt64
