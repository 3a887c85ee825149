package jobs

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/chronik-go/chronik/tests/bench"
)

// run has the plan of a load, and what the workers have done of it.
type run struct {
	Load
	keys     []int32   // by the number of the job
	previous []int32   // the number of the job before it in its key, or -1
	firstDue time.Time // on the wall clock, as the broker sees it
	fail     func(error)
	done     chan struct{} // closed when all jobs are finished

	mu          sync.Mutex
	states      []state
	late        []time.Duration
	finished    int
	worked      time.Duration // the sum over all jobs
	first       time.Time     // when the first job was finished
	tenth, last time.Time     // when a tenth of the jobs was finished, and when the latest one was
}

type state uint8

const (
	pending state = iota
	running
	finished
)

func newRun(l Load, fail func(error)) *run {
	r := &run{Load: l, fail: fail, done: make(chan struct{}), states: make([]state, l.Jobs)}
	random, latest := rand.New(rand.NewPCG(3, 4)), make([]int32, keyCount)
	for number := range int32(l.Jobs + l.Waiting) {
		key := random.Int32N(keyCount)
		r.keys, r.previous = append(r.keys, key), append(r.previous, latest[key]-1)
		latest[key] = number + 1
	}
	if l.Waiting > 0 {
		r.firstDue = time.Now().Add(l.Lead).Truncate(time.Millisecond)
	}
	return r
}

// do is the work on one job.
func (r *run) do(value []byte) {
	number, begun := int(binary.BigEndian.Uint64(value)), time.Now()
	if err := r.begin(number, begun); err != nil {
		r.fail(err)
		return
	}
	time.Sleep(r.Work)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.states[number], r.last = finished, time.Now()
	r.worked += r.last.Sub(begun)
	if r.finished++; r.finished == 1 {
		r.first = r.last
	}
	if r.finished == r.Jobs/10 {
		r.tenth = r.last
	}
	if r.finished == r.Jobs {
		close(r.done)
	}
}

// begin returns an error if a worker must not get the job now.
func (r *run) begin(number int, now time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch before := r.previous[number]; {
	case r.Waiting > 0 && now.Before(r.due(number)):
		return fmt.Errorf("job %d came %v early", number, r.due(number).Sub(now))
	case r.states[number] != pending:
		return fmt.Errorf("job %d came twice", number)
	case r.Ordered && before >= 0 && r.states[before] != finished:
		return fmt.Errorf("job %d came before job %d of its key was finished", number, before)
	}
	if r.states[number] = running; r.Waiting > 0 {
		r.late = append(r.late, now.Sub(r.due(number)))
	}
	return nil
}

// await returns the result when all jobs are finished, or an error if the workers get no more.
func (r *run) await(ctx context.Context) (bench.QueueResult, error) {
	for before, pause := 0, max(0, time.Until(r.firstDue))+maxPause; ; pause = maxPause {
		select {
		case <-r.done:
			return bench.QueueResult{
				Rate:         float64(r.Jobs-r.Jobs/10) / r.last.Sub(r.tenth).Seconds(),
				StartSeconds: r.tenth.Sub(r.first).Seconds(),
				JobSeconds:   r.worked.Seconds() / float64(r.Jobs), Late: bench.Spread(r.late),
			}, context.Cause(ctx)
		case <-ctx.Done():
			return bench.QueueResult{}, context.Cause(ctx)
		case <-time.After(pause):
		}
		r.mu.Lock()
		now := r.finished
		r.mu.Unlock()
		if now == before {
			return bench.QueueResult{}, fmt.Errorf("only %d of %d jobs came", now, r.Jobs)
		}
		before = now
	}
}
