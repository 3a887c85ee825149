package jobs

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// retentionConfigs are the configs of a topic that decide how long its records stay.
var retentionConfigs = []string{
	kafkaconfig.CleanupPolicy, kafkaconfig.RetentionBytes, kafkaconfig.RetentionMillis,
	kafkaconfig.LocalRetentionBytes, kafkaconfig.LocalRetentionMillis,
	kafkaconfig.DeleteRetention, kafkaconfig.MinCompactionLag,
}

// backupAttempts bounds how often a backup begins again after errOvertaken or errTruncated.
const backupAttempts = 5

// Backup writes a backup, and removes old ones. If the records of some partitions cannot be saved, it still
// writes the rest and names those in Summary.Unsaved.
func (n *Node) Backup(ctx context.Context, progress Progress) (written *Written, err error) {
	for range backupAttempts {
		written, err = n.tryBackup(ctx, progress)
		if !errors.Is(err, errOvertaken) && !errors.Is(err, errTruncated) {
			break
		}
	}
	return written, err
}

func (n *Node) tryBackup(ctx context.Context, progress Progress) (*Written, error) {
	progress("reading the backup before", 0, 0)
	ownership, err := n.claim(ctx)
	if err != nil {
		return nil, err
	}
	_ = n.Store.prefix.WriteHeartbeat(ctx, ownership)               // Without it, a restore goes by the backup.
	if _, err := n.Store.readFindings(ctx, ownership); err != nil { // for isDamaged
		return nil, err
	}
	all, err := n.Store.list(ctx, ownership)
	if err != nil {
		return nil, err
	}
	before, err := n.previous(ctx, all, ownership.Owner)
	if err != nil {
		return nil, err
	}
	s := &saver{Node: n, root: ownership.Root, name: nextName(ownership, all)}
	m, err := s.collect(ctx, ownership, before, progress)
	if err != nil {
		return nil, err
	}
	progress("writing the backup", 0, 0)
	firstUser, _ := n.FirstUser()
	m.FirstUser = cmp.Or(firstUser, before.FirstUser) // The setting may be removed once the cluster exists.
	// A faster backup removes the chunks of this one, so errOvertaken comes first.
	unseen := s.confirm(ctx, m)
	if all, err = n.Store.checkNext(ctx, s.name); err != nil || unseen != nil {
		return nil, cmp.Or(err, unseen)
	}
	one, err := n.Store.put(ctx, ownership, s.name, m)
	if err != nil {
		return nil, err
	}
	written := n.Store.writtenOf(one, m)
	written.UploadedBytes = s.uploaded.Load()
	err = n.prune(ctx, ownership, slices.Insert(all, 0, one), s.stored)
	if err = cmp.Or(err, n.pruneSchemas(ctx, ownership)); err != nil {
		written.NotPruned = err.Error()
	}
	return written, nil
}

// previous returns the newest backup that can be read, an empty one if there is none.
func (n *Node) previous(ctx context.Context, all []stored, owner uint32) (*manifest.Manifest, error) {
	for {
		which, m, skipped, err := n.Store.newest(ctx, all)
		switch {
		case errors.Is(err, manifest.ErrNewer): // a node that is upgraded already has written it
			all = all[len(skipped)+1:]
		case m == nil:
			return new(manifest.Manifest), err
		default:
			if which.name.Owner != owner { // Its chunks are orphans, also if this cluster has written them.
				m.Cluster = ""
			}
			return m, nil
		}
	}
}

// dropDeleted leaves out the topics that were deleted before their records were saved.
func dropDeleted(m *manifest.Manifest, i *image.Image) {
	m.Topics = slices.DeleteFunc(m.Topics, func(t manifest.Topic) bool {
		gone := i.TopicByID(image.TopicID(t.ID)) == nil &&
			slices.ContainsFunc(t.Partitions, func(p manifest.Partition) bool { return p.Unsaved != "" })
		if gone {
			m.Deleted = append(m.Deleted, t.ID)
		}
		return gone
	})
}

// topicOf returns a topic without its partitions.
func (n *Node) topicOf(i *image.Image, topic *image.Topic) manifest.Topic {
	layers := n.Env.Layers(i, topic).WithPolicy(n.Policy.State().Static)
	kept := manifest.Topic{
		Name: topic.Name, ID: manifest.TopicID(topic.ID), Configs: maps.Clone(topic.Configs),
		Tiered: kafkaconfig.IsTiered(topic.Configs), Inherited: manifest.Configs{},
	}
	kept.Covered, kept.CoveredAsTail = n.covers(i, topic), n.coversAsTail(i, topic)
	kept.SegmentsKept = kept.Tiered && kept.Covered
	kept.FirstTerm = topic.FirstTerm()
	delete(kept.Configs, kafkaconfig.RemoteRestored)
	delete(kept.Configs, kafkaconfig.DefaultReplication) // Older releases do not know it.
	delete(kept.Configs, image.CopyConfig)               // A restored topic is an ordinary one.
	for _, p := range topic.Partitions {
		kept.Copies = max(kept.Copies, len(p.Target()))
	}
	for _, name := range retentionConfigs {
		local := name == kafkaconfig.LocalRetentionBytes || name == kafkaconfig.LocalRetentionMillis
		compaction := name == kafkaconfig.DeleteRetention || name == kafkaconfig.MinCompactionLag
		if _, own := topic.Configs[name]; !own && (kept.Tiered || !local) && (kept.Covered || !compaction) {
			kept.Inherited[name] = layers.TopicValue(name)
		}
	}
	return kept
}
