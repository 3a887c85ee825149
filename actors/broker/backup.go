package broker

import (
	"context"
	"errors"
	"strconv"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/backup"
	"github.com/chronik-go/chronik/actors/backup/jobs"
	"github.com/chronik-go/chronik/actors/kit"
)

// errNoBucket is the answer to backups and restores on a node that has nowhere to keep them.
var errNoBucket = errors.New("this node has no bucket; set remote.url on all nodes and restart them")

func (a *Actor) backupSpec() kit.Spec {
	return backup.Spec(backup.Options{
		Node:     &jobs.Node{Env: a.shared.Env, Store: a.remote.backups},
		Interval: a.options.Config.Remote.BackupInterval, Metrics: a.remote.metrics, Log: a.options.Log,
	})
}

// jobStarter passes on what the HTTP listener is asked about backups, on its goroutines.
func (a *Actor) jobStarter(c *kit.Context) func(ctx context.Context, request any) (admin.Job, error) {
	if a.remote == nil {
		return func(context.Context, any) (admin.Job, error) { return admin.Job{}, errNoBucket }
	}
	system, actor := a.system, c.Self().Child(nameBackup)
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
	switch m := request.(type) {
	case admin.JobNumber:
		return backup.Describe{Job: uint64(m), ReplyTo: replyTo}
	case admin.Restore:
		wish := jobs.Wish{From: m.From, Backup: m.Backup, DryRun: m.DryRun}
		return backup.Begin{Kind: backup.Restore, Wish: wish, ReplyTo: replyTo}
	case admin.ListBackups:
		return backup.Begin{Kind: backup.List, ReplyTo: replyTo}
	}
	return backup.Begin{Kind: backup.Write, ReplyTo: replyTo}
}
