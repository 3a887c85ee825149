package backup

import (
	"context"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// work is the immutable input of a job's background task.
type work struct {
	node  *jobs.Node
	actor kit.Address
	job   uint64
	Task

	budget int64      // of a verification
	known  jobs.State // when the job began
}

// start runs the job as a background task, which sends finished to the actor.
func (w work) start(c *kit.Context, tasks *kit.BackgroundTasks, kept *atomic.Pointer[finished]) {
	var result any
	var probe *probed
	tasks.Go(c, func(ctx context.Context) (err error) {
		if result, err = w.do(ctx); w.Kind == Verify { // The status has the result as soon as the command has.
			probe = new(probed)
			probe.state, probe.err = w.node.Probe(ctx, w.known)
		}
		return err
	}, func(err error) any {
		if err != nil {
			result = nil
		}
		message := finished{job: w.job, result: result, err: err, probe: probe}
		kept.Store(&message)
		return message
	})
}

func (w work) do(ctx context.Context) (any, error) {
	tell := func(step string, done, total int) { w.actor.Tell(progressed{w.job, step, done, total}) }
	switch w.Kind {
	case List:
		return w.node.List(ctx)
	case Restore:
		return w.node.Restore(ctx, w.Options, tell)
	case Verify:
		return w.node.Verify(ctx, w.Options.Backup, w.budget, tell)
	case Orphans:
		return w.node.Orphans(ctx, w.Digest, tell)
	}
	return w.node.Backup(ctx, tell)
}
