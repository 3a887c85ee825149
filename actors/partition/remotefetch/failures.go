package remotefetch

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// maxFailures bounds the failed downloads that are tracked. A further failure is tracked when it recurs
// after one of these is resolved.
const maxFailures = 256

// recheckBackoff paces the rechecks after one has failed.
var recheckBackoff = backoff.Policy{Min: time.Second, Max: 15 * time.Second}

// failures are the downloads that have failed and not succeeded since. They are repeated one at a time, so
// that the problem ends also when no reader asks again.
type failures struct {
	open       []failure // the next one to recheck first
	rechecking bool
	pause      time.Duration
	next       time.Time
}

type failure struct {
	request *partitionlog.RemoteFetch
	err     error
}

// rechecked says how the repetition of a failed download has ended.
type rechecked failure

// note records the result of a download.
func (f *failures) note(r *partitionlog.RemoteFetch, err error) {
	f.open = slices.DeleteFunc(f.open, func(one failure) bool { return one.request.SameAs(r) })
	if err != nil && len(f.open) < maxFailures {
		f.open = append(f.open, failure{r, err})
	}
}

// reviewFailures forgets the failures of segments that no replica here has any more, publishes the problem,
// and starts the next recheck if one is due.
func (a *actor) reviewFailures(c *kit.Context) {
	f := &a.failures
	f.open = slices.DeleteFunc(f.open, func(one failure) bool { return !a.isNeeded(one.request) })
	if len(f.open) == 0 {
		f.pause = 0
		c.Guard(func() { a.options.Problem.Store(nil) })
		return
	}
	newest := f.open[len(f.open)-1]
	origin, _ := newest.request.Segment()
	problem := fmt.Errorf("cannot read records of %s-%d: %w", origin.Topic, origin.Partition, newest.err)
	c.Guard(func() { a.options.Problem.Store(&problem) })
	if f.rechecking || c.Now().Before(f.next) {
		return
	}
	f.rechecking = true
	r := f.open[0].request
	d := download{a.options.Prefix, a.metrics, r}
	a.tasks.Go(c, func(ctx context.Context) error { return d.fetch(ctx, r.Check) },
		func(err error) any { return rechecked{r, err} })
}

func (a *actor) isNeeded(r *partitionlog.RemoteFetch) bool {
	origin, _ := r.Segment()
	replica := a.options.Table.LookupID(origin.TopicID, origin.Partition)
	return replica != nil && (replica.View() == nil || r.NeededBy(replica.View()))
}

func (a *actor) onRechecked(c *kit.Context, m rechecked) {
	f := &a.failures
	f.rechecking = false
	if f.note(m.request, m.err); m.err != nil {
		f.pause = recheckBackoff.Next(f.pause)
		f.next = c.Now().Add(f.pause)
	}
	a.reviewFailures(c)
}
