package backup

import (
	"context"
	"time"

	"github.com/chronik-go/chronik/actors/backup/jobs"
	"github.com/chronik-go/chronik/actors/kit"
)

// backupTime bounds a backup, so that one that hangs does not keep all later ones from being written.
const backupTime = 10 * time.Minute

// work is what the goroutine of a job has. It is immutable.
type work struct {
	node  *jobs.Node
	actor kit.Address
	job   uint64
	kind  Kind
	wish  jobs.Wish
}

// start runs the job, and has its end told to the actor.
func (w work) start(c *kit.Context, errands *kit.Errands) {
	var result any
	errands.Go(c, func(ctx context.Context) (err error) {
		result, err = w.do(ctx)
		return err
	}, func(err error) any {
		if err != nil {
			return finished{job: w.job, err: err}
		}
		return finished{job: w.job, result: result}
	})
}

func (w work) do(ctx context.Context) (any, error) {
	tell := func(step string, done, total int) { w.actor.Tell(progressed{w.job, step, done, total}) }
	switch w.kind {
	case List:
		return w.node.List(ctx)
	case Restore:
		return w.node.Restore(ctx, w.wish, tell)
	}
	ctx, cancel := context.WithTimeout(ctx, backupTime)
	defer cancel()
	return w.node.Backup(ctx, tell)
}
