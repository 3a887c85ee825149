package jobs

import (
	"cmp"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/chronik-go/chronik/tests/bench"
)

const (
	jobBytes = 200
	keyCount = 10_000
	// dueInterval is the time between the due times of two scheduled jobs.
	dueInterval = time.Millisecond
	// maxPause is how long workers may get no job, after the first one is due.
	maxPause = 20 * time.Second
)

// Load says what a run does. Without Waiting, the workers drain a backlog.
type Load struct {
	Jobs    int           // that the workers must finish
	Workers int           // each with a client of its own
	Work    time.Duration // that a worker takes for a job
	Ordered bool          // whether the queue promises the order of each key
	Waiting int           // further jobs that are due after the run; the others are then scheduled among them
	Lead    time.Duration // from the start until the first scheduled job is due
}

// DefineFlags defines a flag for each field.
func (l *Load) DefineFlags(flags *flag.FlagSet) {
	flags.IntVar(&l.Jobs, "jobs", 1000, "jobs that the workers must finish")
	flags.IntVar(&l.Workers, "workers", 1, "workers")
	flags.DurationVar(&l.Work, "work", 0, "time that a worker takes for a job")
	flags.BoolVar(&l.Ordered, "ordered", false, "check that the jobs of a key come one at a time, in order")
	flags.IntVar(&l.Waiting, "waiting", 0, "jobs that are due after the run; 0: no job is scheduled")
	flags.DurationVar(&l.Lead, "lead", time.Minute, "time until the first scheduled job is due")
}

// Job is what a producer sends.
type Job struct {
	Key, Value []byte
	Due        time.Time // zero unless the job is scheduled
}

// Queue is the client of a system.
type Queue interface {
	// Add returns when the broker has acknowledged all jobs.
	Add(ctx context.Context, all iter.Seq[Job]) error
	// Work connects one worker, which calls do with the value of each job and then acknowledges the job, until
	// ctx ends.
	Work(ctx context.Context, do func(value []byte)) error
}

// Run puts the load on an empty queue. It fails if a job is missing, repeated, early or out of order.
func (l Load) Run(queue Queue) (bench.QueueResult, error) {
	ctx, stop := context.WithCancelCause(context.Background())
	var workers sync.WaitGroup
	defer workers.Wait()
	defer stop(nil)
	r := newRun(l, stop)
	startWorkers := sync.OnceFunc(func() {
		for range l.Workers {
			workers.Go(func() { stop(queue.Work(ctx, r.do)) })
		}
	})
	if l.Waiting > 0 {
		startWorkers() // They are idle until the first job is due.
	}
	if err := queue.Add(ctx, r.jobs); err != nil {
		return bench.QueueResult{}, fmt.Errorf("add the jobs: %w", cmp.Or(context.Cause(ctx), err))
	}
	if over := time.Since(r.firstDue); l.Waiting > 0 && over > 0 {
		return bench.QueueResult{}, fmt.Errorf("adding the jobs took %v, longer than -lead", l.Lead+over)
	}
	startWorkers()
	return r.await(ctx)
}

// jobs yields the jobs in the order of the log. A value begins with the number of its job. Scheduled jobs are
// shuffled, so that those which are due one after the other lie far apart.
func (r *run) jobs(yield func(Job) bool) {
	random := rand.New(rand.NewPCG(1, 2))
	for place, number := range random.Perm(r.Jobs + r.Waiting) {
		if r.Waiting == 0 {
			number = place
		}
		job := Job{Value: binary.BigEndian.AppendUint64(make([]byte, 0, jobBytes), uint64(number))}
		for len(job.Value) < jobBytes {
			job.Value = binary.BigEndian.AppendUint64(job.Value, random.Uint64())
		}
		job.Key = strconv.AppendInt(nil, int64(r.keys[number]), 10)
		if r.Waiting > 0 {
			job.Due = r.due(number)
		}
		if !yield(job) {
			return
		}
	}
}

// due returns the due time of a scheduled job.
func (r *run) due(number int) time.Time {
	at := r.firstDue.Add(time.Duration(number) * dueInterval)
	if number >= r.Jobs {
		return at.Add(time.Hour)
	}
	return at
}
