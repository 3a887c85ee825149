package jobs

import (
	"context"
	"iter"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// faultyQueue delivers its jobs to one worker, in the order of their due times and after a fault.
type faultyQueue struct {
	fault func([]Job) []Job
	added chan []Job
}

func (q faultyQueue) Add(_ context.Context, all iter.Seq[Job]) error {
	q.added <- q.fault(slices.SortedStableFunc(all, func(a, b Job) int { return a.Due.Compare(b.Due) }))
	return nil
}

func (q faultyQueue) Work(ctx context.Context, do func([]byte)) error {
	for _, job := range <-q.added {
		select {
		case <-time.After(time.Until(job.Due)):
			do(job.Value)
		case <-ctx.Done():
			return nil
		}
	}
	<-ctx.Done()
	return nil
}

func TestARunFailsIfTheQueueBreaksARule(t *testing.T) {
	backlog := Load{Jobs: 1000, Workers: 1, Work: time.Millisecond, Ordered: true}
	scheduled := Load{Jobs: 1000, Workers: 1, Waiting: 1000, Lead: time.Minute}
	for _, c := range []struct {
		load  Load
		fault func([]Job) []Job
		want  string
	}{
		{backlog, slices.Clone[[]Job], ""},
		{scheduled, slices.Clone[[]Job], ""},
		{backlog, func(all []Job) []Job { return all[:999] }, "only 999 of 1000"},
		{backlog, func(all []Job) []Job { return slices.Insert(all, 0, all[0]) }, "twice"},
		{backlog, func(all []Job) []Job { slices.Reverse(all); return all }, "of its key"},
		{scheduled, func(all []Job) []Job { all[1].Due = all[0].Due; return all }, "1ms early"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, err := c.load.Run(faultyQueue{c.fault, make(chan []Job, 1)})
			if c.want == "" && (err != nil || got.Rate < 999 || got.Rate > 1001 || got.Late.Max != 0) {
				t.Errorf("got %+v and %v, want 1,000 jobs a second and none late", got, err)
			}
			if c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
