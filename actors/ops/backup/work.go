package backup

import (
	"cmp"
	"context"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// start runs a job as a background task, which sends finished to the actor. The task gets copies of what it
// needs, since the actor goes on changing the job.
func (a *Actor) start(c *kit.Context, j *job) {
	node, self, known := a.options.Node, c.Self(), a.monitor.State
	task, number, budget := j.Task, j.state.Job, cmp.Or(j.budget, jobs.AllBytes)
	tell := func(step string, done, total int) { self.Tell(progressed{number, step, done, total}) }
	var result any
	var probe *probed
	a.tasks.Go(c, func(ctx context.Context) (err error) {
		result, err = task.run(ctx, node, budget, tell)
		if task.Kind == Verify { // The status has the result as soon as the command has.
			probe = new(probed)
			probe.state, probe.err = node.Probe(ctx, known)
		}
		return err
	}, func(err error) any {
		if err != nil {
			result = nil
		}
		return finished{job: number, result: result, err: err, probe: probe}
	})
}

// run carries out the task. The budget is that of a verification.
func (t Task) run(ctx context.Context, node *jobs.Node, budget int64, tell jobs.Progress) (any, error) {
	switch t.Kind {
	case List:
		return node.List(ctx)
	case Restore:
		return node.Restore(ctx, t.Options, tell)
	case Verify:
		return node.Verify(ctx, t.Options.Backup, budget, tell)
	case Orphans:
		return node.Orphans(ctx, t.Digest, tell)
	}
	return node.Backup(ctx, tell)
}
