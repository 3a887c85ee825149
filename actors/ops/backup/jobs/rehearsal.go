package jobs

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// A rehearsal restores a whole cluster and only reads the bucket, so it copies the tiered records that a
// restore would adopt. Its progress is in the configs of the topics. A restore up to a time works in the same
// way, since a partition may end inside a segment, and then takes the bucket over.

// runCopying is run for those two.
func (r *restore) runCopying(ctx context.Context) error {
	// Share groups take no positions for a closed topic.
	err := inOrder(ctx, r.skipSchemaIDs, r.restoreAccess, r.restoreTenants, r.restorePolicy, r.suspendRetention,
		r.createTopics, r.restoreTenants, r.restoreConfigs,
		r.loadRecords, r.commitConsumerGroups, r.openTopics)
	if err != nil {
		return errResumable(err)
	}
	if err := inOrder(ctx, r.awaitPartitions, r.commitShareGroups); err != nil {
		return fmt.Errorf("the %w; delete all topics, and repeat the command: %w", ErrIncomplete, err)
	}
	if r.opts.Rehearse {
		r.report.State = Rehearsed
		return nil
	}
	if err := r.recheckOwner(ctx); err != nil {
		return fmt.Errorf("the records are restored, but the bucket is not taken; --bucket-only does that: %w",
			err)
	}
	return r.takeBucket(ctx)
}

// recheckOwner repeats checkOwner after the copy, which may have taken hours. The owner may have come back
// meanwhile, or another cluster may have taken its place.
func (r *restore) recheckOwner(ctx context.Context) (err error) {
	if r.ownership, err = r.Store.prefix.ReadOwnership(ctx); err != nil {
		return err
	}
	r.refusal = refusal{accepting: RestoreOptions{From: r.opts.From, BucketOnly: true}}
	if err := r.checkOwner(ctx); err != nil {
		return err
	}
	return r.refusal.err()
}

// wantedForCopy is wanted for a restore that copies.
func (r *restore) wantedForCopy(ctx context.Context, i *image.Image) (string, error) {
	if r.isOwner() {
		return "", errors.New("a restore without --rehearse and --until was begun; go on with that one")
	}
	for topic := range i.Topics() {
		if pending, is := pendingOf(topic); is {
			begun := path.Base(pending.backup)
			if !pending.until.Equal(r.opts.Until) || r.opts.Backup != "" && r.opts.Backup != begun {
				return "", fmt.Errorf("the restore was begun with %s; finish it with that, or delete all topics "+
					"first", pending.flags())
			}
			r.report.State = Interrupted
			return begun, nil
		}
	}
	if r.opts.Backup != "" || r.opts.Until.IsZero() {
		return r.opts.Backup, nil
	}
	before, after, err := r.backupsAround(ctx)
	switch {
	case after == nil: // The newest one is the last before the time.
		return "", err
	case before != nil && before.name.Owner != after.name.Owner: // The later cluster lacks what was lost.
		return before.name.String(), nil
	}
	return after.name.String(), nil
}

// backupsAround returns the last backup before RestoreOptions.Until and the first one from then on. Either
// may be nil. A backup whose time is damaged counts as a later one, so that it is not passed over in silence.
func (r *restore) backupsAround(ctx context.Context) (before, after *stored, err error) {
	all, err := r.Store.list(ctx, r.ownership)
	for at := range all {
		when, err := r.Store.timeOf(ctx, all[at])
		if err != nil {
			return nil, nil, err
		}
		if !when.IsZero() && when.Before(r.opts.Until) {
			return &all[at], after, nil
		}
		after = &all[at]
	}
	return nil, after, err
}

// addDeletedSince adds the topics that were deleted between the last backup before RestoreOptions.Until and
// the chosen one after it. Such a deletion is a common reason to go back. If a topic was instead emptied or
// created again, neither backup has all records up to the time, and the operator has to choose.
func (r *restore) addDeletedSince(ctx context.Context, p *planner) error {
	if r.opts.Until.IsZero() {
		return nil
	}
	before, after, err := r.backupsAround(ctx)
	if before == nil || after == nil || after.Name != p.object || before.name.Owner != p.owner {
		return err
	}
	earlier, err := r.Store.open(ctx, *before)
	if isUnreadable(err) && r.opts.Backup != "" && r.opts.Backup == after.name.String() {
		r.note("Topics that only backup %s has do not come back, because %v.", before.name, err)
		return nil
	} else if err != nil {
		return fmt.Errorf("%w; --backup %s restores without the topics that only that one has", err, after.name)
	}
	later := p.backup.TopicsByID()
	var gone, trimmed []string
	for _, topic := range earlier.Topics {
		sameName := func(t manifest.Topic) bool { return t.Name == topic.Name }
		switch {
		case later[topic.ID] != nil:
			if some, whole := removedSince(&topic, later[topic.ID]); whole {
				gone = append(gone, topic.Name)
			} else if some {
				trimmed = append(trimmed, topic.Name)
			}
		case slices.ContainsFunc(p.backup.Topics, sameName):
			gone = append(gone, topic.Name)
		default:
			p.backup.Topics = append(p.backup.Topics, topic)
			r.note("Topic %s was deleted after backup %s, and comes back from that one.", topic.Name, before.name)
			for _, group := range earlier.Groups {
				group.Positions = slices.DeleteFunc(slices.Clone(group.Positions), func(at manifest.Position) bool {
					return at.Topic != topic.ID
				})
				p.backup.Groups = append(p.backup.Groups, group)
			}
		}
	}
	if len(gone) > 0 && r.opts.Backup == "" {
		r.refusal.accepting.Backup = after.name.String()
		r.refusal.add("backup %s lacks the records of topics that were emptied or created again around that time: "+
			"%s. --backup %s has them, but not what was written since", after.name, named(gone), before.name)
	}
	if names := append(gone, trimmed...); len(names) > 0 {
		r.note("Backup %s has records of these topics that were removed since: %s.", before.name, named(names))
	}
	return nil
}

// removedSince reports whether a later backup of a topic lacks some records of an earlier one, and whether
// it lacks all of a partition.
func removedSince(earlier, later *manifest.Topic) (some, whole bool) {
	if !earlier.Covered {
		return false, false
	}
	for index, was := range earlier.Partitions[:min(len(earlier.Partitions), len(later.Partitions))] {
		if start := later.Partitions[index].Start; was.Start < min(start, was.End) {
			some, whole = true, whole || was.End <= start
		}
	}
	return some, whole
}

// planCopies ends the partitions at RestoreOptions.Until, and makes all topics load their records. The
// registry keeps its later schemas, which do no harm.
func (r *restore) planCopies(ctx context.Context, backup string) error {
	for _, topic := range r.report.Topics {
		delete(topic.configs, kafkaconfig.RemoteRestored)
		pending := pendingRestore{backup, topic.source.ID, r.opts.Until, topic.atCut}
		topic.configs[kafkaconfig.RestorePending] = pending.String()
		if created := r.Env.Image().TopicByID(image.TopicID(topic.ID)); created != nil && !isPending(created) {
			delete(topic.configs, kafkaconfig.RestorePending) // An interrupted attempt has opened it.
		}
	}
	return eachOf(ctx, len(r.inventories), maxParallelReads, func(ctx context.Context, i int) error {
		if v := r.inventories[i]; !r.opts.Until.IsZero() && v.topic.Name != image.SchemasTopic {
			return r.cut(ctx, v)
		}
		return nil
	})
}
