package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// backupMargin is how long a backup may take without its cluster seeming to have stopped.
const backupMargin = time.Minute

// WriteHeartbeat shows in the bucket that this cluster runs, if it is the owner.
func (n *Node) WriteHeartbeat(ctx context.Context) error {
	ownership, err := n.Store.prefix.Confirm(ctx)
	if err != nil {
		return err
	}
	return n.Store.prefix.WriteHeartbeat(ctx, ownership)
}

func (r *restore) isOwner() bool { return r.ownership.Cluster == r.Env.Image().ClusterID() }

// ownerNumber returns the number that this cluster has as the bucket's owner, or would get.
func (r *restore) ownerNumber() uint32 {
	if r.isOwner() {
		return r.ownership.Owner
	}
	return r.ownership.Owner + 1
}

// checkOwner refuses to take the bucket from a cluster that still writes to it.
func (r *restore) checkOwner(ctx context.Context) error {
	if r.isOwner() || r.opts.TakeOver || r.opts.Rehearse {
		return nil
	}
	r.progress("watching whether the owner of the bucket still writes", 0, 0)
	runs, last, err := r.Store.prefix.WatchOwner(ctx, r.ownership)
	verb := "still writes"
	if !runs && err == nil {
		verb = "has written a backup within its interval, and may still write"
		runs, err = r.keepsSchedule(ctx, last)
	}
	if runs {
		r.refusal.accepting.TakeOver = true
		r.refusal.add("cluster %s %s to %s, and would write no backups after --take-over. Stop it first, or "+
			"leave it the bucket with --rehearse", r.ownership.Cluster, verb, r.Store)
	}
	return err
}

// keepsSchedule reports whether an owner that writes backups without heartbeats, as release 0.5.0 does, is
// not yet late with its next backup.
func (r *restore) keepsSchedule(ctx context.Context, lastHeartbeat time.Time) (bool, error) {
	all, err := r.Store.list(ctx, r.ownership)
	if err != nil {
		return false, err
	}
	all = slices.DeleteFunc(all, func(one stored) bool { return one.name.Owner != r.ownership.Owner })
	_, m, _, err := r.Store.newest(ctx, all)
	if m == nil || m.Time.Sub(lastHeartbeat) < backupMargin {
		return false, err
	}
	interval := config.Default().Remote.BackupInterval
	for _, setting := range m.Settings {
		if own, err := config.ParseDuration(setting.Value); setting.Key == "remote.backup_interval" && err == nil {
			interval = max(interval, own)
		}
	}
	return r.Env.Now().Sub(m.Time)-backupMargin < interval, nil
}

// restoreBucketOnly makes the bucket this cluster's, and restores nothing.
func (r *restore) restoreBucketOnly(ctx context.Context) (*Report, error) {
	i, err := r.current(ctx)
	if err != nil {
		return nil, err
	}
	begun := ""
	if r.isOwner() {
		if begun, err = r.readChoice(ctx); err != nil {
			return nil, err
		}
	}
	if begun != "" || len(Pending(i)) > 0 && !r.isOwner() {
		return nil, errors.New("a restore was begun and is not complete; repeat its command first")
	}
	r.report.Topics = []*Topic{}
	if err := inOrder(ctx, r.checkOwner, r.checkNotBehind); err != nil {
		return nil, err
	}
	if err := r.concludePlan(); err != nil || r.opts.DryRun {
		return r.report, err
	}
	return r.report, r.takeBucket(ctx)
}

// checkNotBehind refuses to give the bucket to a new cluster that lacks records of the newest backup, since
// its own backups would become the newest ones. A former owner may always take the bucket back.
func (r *restore) checkNotBehind(ctx context.Context) error {
	if r.isOwner() || r.opts.TakeOver {
		return nil
	}
	if former, err := r.Store.prefix.FormerOwner(ctx, r.ownership); former > 0 || err != nil {
		return err
	}
	if len(userTopics(r.Env.Image())) == 0 {
		r.refusal.accepting.TakeOver = true
		r.refusal.add("this cluster has no topics: it could not be restored afterwards, and its empty backups " +
			"would be the newest ones. Without --bucket-only the command restores it and takes the bucket")
		return nil
	}
	all, err := r.Store.list(ctx, r.ownership)
	if err != nil {
		return err
	}
	newest, m, _, err := r.Store.newest(ctx, all)
	if m == nil {
		return err
	}
	names, err := r.topicsBehind(ctx, m)
	if len(names) > 0 {
		r.refusal.accepting.TakeOver = true
		r.refusal.add("backup %s has records that this cluster lacks, of %s. To get them, delete all topics and "+
			"restore without --bucket-only", newest.name, named(names))
	}
	return err
}

// topicsBehind returns the topics of a backup that this cluster lacks, or has restored to an earlier offset.
func (r *restore) topicsBehind(ctx context.Context, m *manifest.Manifest) (names []string, err error) {
	var restored []*image.Topic
	for i := range m.Topics {
		switch was, topic := &m.Topics[i], r.Env.Image().TopicByID(image.TopicID(m.Topics[i].ID)); {
		case !was.Covered || was.Name == image.AuditTopic:
		case topic == nil || len(topic.Partitions) < len(was.Partitions):
			names = append(names, was.Name)
		default:
			restored = append(restored, topic)
		}
	}
	all, backedUp := extentsOf(restored), m.TopicsByID()
	_, err = r.askLeaders(ctx, all, queryTimeout, r.describeAt, func(int) {})
	for _, e := range all {
		saved := backedUp[manifest.TopicID(e.topic.ID)].Partition(e.index).Records
		if saved != nil && (e.log == nil || e.log.Fork < saved.End) {
			names = append(names, e.topic.Name)
		}
	}
	return slices.Compact(names), err
}

// takeBucket makes this cluster the owner with the topics that it has.
func (r *restore) takeBucket(ctx context.Context) error {
	err := inOrder(ctx, r.takeOver, r.readopt, r.settle)
	if err != nil {
		return fmt.Errorf("the bucket is not taken over yet; go on with chronik-server restore %s: %w",
			RestoreOptions{From: r.opts.From, BucketOnly: true, TakeOver: r.opts.TakeOver}.flags(), err)
	}
	return nil
}

func (r *restore) takeOver(ctx context.Context) error {
	ownership, err := r.Store.prefix.TakeOver(ctx)
	if err != nil {
		return err
	}
	if r.ownership = ownership; ownership.Settled { // by another node, meanwhile
		return errors.New("another restore has been faster")
	}
	return nil
}

// readopt keeps the tiered segments of a cluster that has owned the bucket before from becoming orphans.
func (r *restore) readopt(ctx context.Context) error {
	former, err := r.Store.prefix.FormerOwner(ctx, r.ownership)
	if err != nil || former == 0 {
		return err
	}
	all := extentsOf(slices.Collect(r.Env.Image().Topics()))
	return each(ctx, len(all), func(ctx context.Context, i int) error {
		topic, index := all[i].topic, all[i].index
		of := partitionlog.Origin{Topic: topic.Name, TopicID: topic.ID, Partition: index}
		return r.Store.prefix.Readopt(ctx, r.ownership, former, of, uint32(topic.Partitions[index].Group))
	})
}

// checkNotReturning keeps a restore from changing the topics and groups of a cluster that was interrupted
// while it took its bucket back.
func (r *restore) checkNotReturning(ctx context.Context, i *image.Image) error {
	former, err := r.Store.prefix.FormerOwner(ctx, r.ownership)
	if former > 0 {
		return fmt.Errorf("this cluster has topics, %s, and was taking its bucket back; go on with --bucket-only",
			named(userTopics(i)))
	}
	return err
}
