package changes

import (
	"context"
	"errors"
	"strconv"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// errNoBucket fails backups and restores on a node without remote storage.
var errNoBucket = errors.New("this node has no bucket; set remote.url on all nodes and restart them")

// JobStarter returns the function with which HTTP handlers start and poll backup jobs. That function blocks.
func JobStarter(system *kit.System, actor kit.Address, hasBucket bool,
) func(ctx context.Context, request any) (admin.Job, error) {
	if !hasBucket {
		return func(context.Context, any) (admin.Job, error) { return admin.Job{}, errNoBucket }
	}
	return func(ctx context.Context, request any) (admin.Job, error) {
		state, err := kit.Ask[backup.Described](ctx, system, actor, func(replyTo kit.Address) any {
			return messageFor(request, replyTo)
		})
		return admin.Job{
			Changed: admin.Changed{UnderWay: state.Result == nil, Message: state.Step},
			ID:      strconv.FormatUint(state.Job, 10), Done: state.Done, Total: state.Total, Result: state.Result,
		}, errors.Join(err, state.Err)
	}
}

// messageFor returns the message that a request of the HTTP listener stands for.
func messageFor(request any, replyTo kit.Address) any {
	task := backup.Task{Kind: backup.Write}
	switch m := request.(type) {
	case admin.JobNumber:
		return backup.Describe{Job: uint64(m), ReplyTo: replyTo}
	case admin.Restore:
		m.Until = m.Until.UTC()
		task.Kind, task.Options = backup.Restore, jobs.RestoreOptions(m)
	case admin.ListBackups:
		task.Kind = backup.List
	case admin.VerifyBackup:
		task.Kind, task.Options.Backup = backup.Verify, m.Backup
	case admin.ListOrphans:
		task.Kind = backup.Orphans
	case admin.RemoveOrphans:
		task.Kind, task.Digest = backup.Orphans, m.Digest
	}
	return backup.Begin{Task: task, ReplyTo: replyTo}
}
