package jobs

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// restoreTopics brings single topics back into a running cluster. Each gets a new id and a copy of all its
// records, so the original may still exist.
func (r *restore) restoreTopics(ctx context.Context) (*Report, error) {
	if r.opts.As != "" && len(r.opts.Topics) > 1 {
		return nil, errors.New("--as names one topic, so it takes one --topic")
	}
	i, err := r.awaitAllNodes(ctx)
	if err != nil {
		return nil, err
	}
	if r.ownership.Cluster == i.ClusterID() && !r.ownership.Settled {
		return nil, r.Store.errUnsettled()
	}
	r.report.State = Planned
	versions, err := r.findVersions(ctx, i)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(r.opts.Topics))) {
		if err := r.planTopic(ctx, i, name, versions[name]); err != nil {
			return nil, err
		}
	}
	if err := checkTopics(i, r.report.Topics, r.newPlanner(i).layers); err != nil {
		return nil, err
	}
	if err := r.checkLimits(i, r.newPlanner(i).layers); err != nil {
		return nil, err
	}
	if err := r.addNewestSchemas(ctx); err != nil {
		return nil, err
	}
	if err := r.planOffsetGaps(ctx); err != nil {
		return nil, err
	}
	r.noteExpired(r.newPlanner(i).layers)
	r.noteCut()
	if err := r.concludePlan(); err != nil || r.opts.DryRun {
		return r.report, err
	}
	// Consumers find their positions as soon as they can read. Share groups take none for a closed topic.
	if err := inOrder(ctx, r.skipSchemaIDs, r.markIncomplete(true), r.suspendRetention, r.createTopics,
		r.loadRecords, r.markIncomplete(false), r.commitConsumerGroups, r.openTopics); err != nil {
		return nil, fmt.Errorf("the restore is not complete; repeat the command to go on with it, or delete "+
			"its topics: %w", err)
	}
	if err := inOrder(ctx, r.awaitPartitions, r.commitShareGroups); err != nil {
		return nil, fmt.Errorf("the records are restored, but not the positions of share groups: %w", err)
	}
	r.report.State = Restored
	return r.report, nil
}

// planTopic adds a topic to the report, from the best of its versions.
func (r *restore) planTopic(ctx context.Context, i *image.Image, name string, versions []*version) error {
	target := cmp.Or(r.opts.As, name)
	if reason := image.InvalidTopicName(target); reason != "" || image.IsInternal(target) {
		return fmt.Errorf("%q cannot be the name of a restored topic: %s", target,
			cmp.Or(reason, "it is that of an internal topic"))
	}
	id, err := image.NewTopicID(rand.Reader)
	if has := i.Topic(target); has != nil {
		id, r.report.State = has.ID, Interrupted
		versions, err = r.resume(has, versions)
	}
	if err != nil {
		return err
	}
	chosen, err := r.chooseVersion(ctx, name, versions)
	if err != nil {
		return err
	}
	if chosen.passedOver != nil && i.Topic(target) == nil {
		r.refusal.addFallback(path.Base(chosen.object), chosen.passedOver)
	}
	topic := chosen.topic
	topic.Name, topic.ID, topic.Backup = target, manifest.TopicID(id), path.Base(chosen.object)
	delete(topic.configs, kafkaconfig.RemoteRestored)
	pending := pendingRestore{chosen.object, topic.source.ID, r.opts.Until, topic.atCut}
	topic.configs[kafkaconfig.RestorePending] = pending.String()
	r.report.Topics, r.inventories = append(r.report.Topics, topic), append(r.inventories, chosen.inventories...)
	r.report.Notes = append(r.report.Notes, chosen.notes...)
	if len(r.opts.Topics) == 1 {
		r.report.Backup = chosen.summary
	}
	if target == name {
		r.backup.Groups = append(r.backup.Groups, chosen.groups...)
	}
	return nil
}

// resume returns the version that an interrupted restore has begun to load into a topic.
func (r *restore) resume(topic *image.Topic, versions []*version) ([]*version, error) {
	pending, is := pendingOf(topic)
	if !is {
		return nil, fmt.Errorf("topic %s exists, and a restore changes no topic that is in use; choose another "+
			"name with --as, or delete it first. If an earlier restore has made it, that one is complete", topic.Name)
	}
	at := slices.IndexFunc(versions, func(v *version) bool {
		return v.object == pending.backup && v.topic.source.ID == pending.topic
	})
	if at < 0 || !pending.until.Equal(r.opts.Until) {
		return nil, fmt.Errorf("another restore into topic %s was begun; go on with it by the same --topic and "+
			"%s, or delete the topic", topic.Name, pending.flags())
	}
	versions[at].topic.ID = manifest.TopicID(topic.ID) // So it ends where the first attempt has decided.
	return versions[at : at+1], nil
}
