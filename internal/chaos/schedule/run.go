package schedule

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
)

// Fault is a fault that a step has injected.
type Fault interface {
	fmt.Stringer
	// HasFired reports whether the fault has had an effect.
	HasFired() bool
	// Expire returns when the fault has lasted for its time and is undone. It undoes the fault at once when ctx
	// ends. lasts is 0 for a fault that ends by itself.
	Expire(ctx context.Context, lasts time.Duration)
}

// Run is the schedule of one seed. It is safe for concurrent use.
type Run struct {
	Seed    int
	Steps   int
	Enabled []int // are the numbers of the steps that inject their fault, from 1; the others only wait
	// A step follows after up to 100 requests or after a pause in this range, whichever comes first.
	MinPause, MaxPause time.Duration
	Traffic            *Traffic

	mu       sync.Mutex
	injected []Step
}

// Step is a step that has injected a fault.
type Step struct {
	Number      int     `json:"number"`
	Description string  `json:"description"`
	Seconds     float64 `json:"-"` // is the time since the first step began to wait

	fault    Fault
	requests int // counts those of the program before the step
}

// firstRequestTime is how long the faults wait for the program to begin its work.
const firstRequestTime = 10 * time.Second

// Inject runs the steps, and returns when all faults have ended. When ctx ends, it drops the remaining steps.
//
// A fault that lasts usually delays the next step until its end. So most of the time the program makes
// progress, and some faults overlap.
func (r *Run) Inject(ctx context.Context, inject func(Chooser) (Fault, time.Duration)) {
	var lasting sync.WaitGroup
	defer lasting.Wait()
	begun := time.Now()
	r.Traffic.await(ctx, 1, firstRequestTime)
	for number := 1; number <= r.Steps; number++ {
		choose := Chooser{r.Seed, number}
		r.Traffic.await(ctx, choose.Number("requests", 1, 100), choose.Duration("pause", r.MinPause, r.MaxPause))
		if backoff.Sleep(ctx, choose.Duration("offset", 100*time.Microsecond, 30*time.Millisecond)) != nil {
			return
		}
		if !slices.Contains(r.Enabled, number) {
			continue
		}
		requests := r.Traffic.Requests()
		fault, lasts := inject(choose)
		if fault == nil {
			continue
		}
		r.mu.Lock()
		r.injected = append(r.injected,
			Step{number, Describe(fault, lasts), time.Since(begun).Seconds(), fault, requests})
		r.mu.Unlock()
		lasting.Go(func() { fault.Expire(ctx, lasts) })
		if lasts > 0 && choose.Number("overlap", 1, 4) > 1 {
			_ = backoff.Sleep(ctx, lasts) // The next step notices the end of ctx.
		}
	}
}

// Describe names a fault with its length.
func Describe(fault Fault, lasts time.Duration) string {
	if lasts == 0 {
		return fault.String()
	}
	return fmt.Sprintf("%s, for %v", fault, lasts)
}

// Fired returns the steps whose faults have fired, in the order of their numbers.
func (r *Run) Fired() []Step {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.injected), func(s Step) bool { return !s.fault.HasFired() })
}

// IsIdle reports whether no fault has fired, or only after the program's last request.
func (r *Run) IsIdle() bool {
	fired, requests := r.Fired(), r.Traffic.Requests()
	return len(fired) == 0 || requests > 0 && fired[0].requests == requests
}

// Numbers returns the numbers of steps.
func Numbers(steps []Step) (numbers []int) {
	for _, step := range steps {
		numbers = append(numbers, step.Number)
	}
	return numbers
}
