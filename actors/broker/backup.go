package broker

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/backup"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// errNoBucket fails backups and restores on a node without remote storage.
var errNoBucket = errors.New("this node has no bucket; set remote.url on all nodes and restart them")

func (a *Actor) backupSpec() kit.Spec {
	settings := &a.options.Config.Remote
	node := &jobs.Node{
		Env: a.shared.Env, Store: a.remote.backups, Chunks: chunks.NewLeader(a.table, a.remote.prefix),
		Topics: settings.BackupTopics,
	}
	if a.cluster != nil {
		node.Link = a.cluster.peers.Link
	}
	return backup.Spec(backup.Options{
		Node: node, Interval: settings.BackupInterval, Metrics: a.remote.metrics, Log: a.options.Log,
		UploadProblem: &a.report.bucket, ReadProblem: &a.remote.readProblem, Health: &a.report.backup,
	})
}

// backupService returns the address that handles the backup RPCs of other nodes.
func (a *Actor) backupService(c *kit.Context) kit.Address {
	if a.options.Config.Remote.URL == "" {
		r := a.report
		return backup.WithoutBucket(r.node, func() { r.bucketElsewhere.Store(new(r.now())) })
	}
	return c.Self().Child(nameBackup)
}

// backupStatus returns what the status says about backups, nil on a node that has no bucket and needs none.
func (r *report) backupStatus(i *image.Image) *admin.BackupStatus {
	health := r.backup.Load()
	if health == nil && r.needsBucket(i) {
		health = &backup.Health{Problems: []string{backup.NoBucket(r.node).Error()}}
	}
	if health == nil {
		return nil
	}
	uncovered := jobs.Uncovered(i, health.Newest)
	status := &admin.BackupStatus{
		Uncovered: uncovered[:min(len(uncovered), admin.MaxUncovered)], UncoveredCount: len(uncovered),
		Restoring: jobs.Pending(i), Problems: health.Problems,
	}
	if newest := health.Newest; newest != nil {
		status.Name, status.Time, status.NewestRecord = newest.Name, newest.Time, newest.NewestRecord
	}
	return status
}

// bucketElsewhereTime is how long a node counts as having a bucket after it has asked about this one's.
const bucketElsewhereTime = 10 * time.Second

// needsBucket reports whether another node has a bucket, or a topic asks for one.
func (r *report) needsBucket(i *image.Image) bool {
	for topic := range i.Topics() {
		if included, _ := kafkaconfig.BackupChoice(topic.Configs); included || kafkaconfig.IsTiered(topic.Configs) {
			return true
		}
	}
	asked := r.bucketElsewhere.Load()
	return asked != nil && r.now().Sub(*asked).Abs() < bucketElsewhereTime
}

// jobStarter returns the function with which HTTP handlers start and poll backup jobs. That function blocks.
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
	task := backup.Task{Kind: backup.Write}
	switch m := request.(type) {
	case admin.JobNumber:
		return backup.Describe{Job: uint64(m), ReplyTo: replyTo}
	case admin.Restore:
		task.Kind, task.Options = backup.Restore, jobs.RestoreOptions{
			From: m.From, Backup: m.Backup, DryRun: m.DryRun, AllowMissing: m.AllowMissing,
			Topics: m.Topics, As: m.As, Until: m.Until.UTC(),
		}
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
