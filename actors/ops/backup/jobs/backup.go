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
	"github.com/chronik-go/chronik/storage/archive"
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
	ownership, err := n.Store.acquire(ctx)
	if err != nil {
		return nil, err
	}
	all, err := n.Store.list(ctx, ownership)
	if err != nil {
		return nil, err
	}
	before, err := n.previous(ctx, all)
	if err != nil {
		return nil, err
	}
	s, err := n.newSaver(ctx, ownership.Root, nextName(ownership, all))
	if err != nil {
		return nil, err
	}
	m, err := s.collect(ctx, ownership, before, progress)
	if err != nil {
		return nil, err
	}
	progress("writing the backup", 0, 0)
	unseen := s.confirm(ctx, m) // a faster backup removes the chunks of this one, so errOvertaken comes first
	if all, err = n.Store.checkNext(ctx, s.name); err != nil || unseen != nil {
		return nil, cmp.Or(err, unseen)
	}
	one, err := n.Store.put(ctx, ownership, s.name, m)
	if err != nil {
		return nil, err
	}
	written := n.Store.writtenOf(one, m)
	written.UploadedBytes = s.uploaded.Load()
	if err := n.prune(ctx, ownership, slices.Insert(all, 0, one), s.stored); err != nil {
		written.NotPruned = err.Error()
	}
	return written, nil
}

// previous returns the newest backup that can be read, an empty one if there is none.
func (n *Node) previous(ctx context.Context, all []stored) (*manifest.Manifest, error) {
	for {
		_, m, skipped, err := n.Store.newest(ctx, all)
		switch {
		case errors.Is(err, manifest.ErrNewer): // a node that is upgraded already has written it
			all = all[len(skipped)+1:]
		case m == nil:
			return new(manifest.Manifest), err
		default:
			return m, nil
		}
	}
}

// collect builds the manifest and saves the records. A partially restored topic counts as deleted.
func (s *saver) collect(
	ctx context.Context, ownership archive.Ownership, before *manifest.Manifest, progress Progress,
) (*manifest.Manifest, error) {
	folders, err := archive.TopicNames(ctx, s.Store.prefix.Bucket(), ownership)
	if err != nil {
		return nil, err
	}
	i, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	m := settingsOf(i)
	s.now = s.Env.Now().UTC()
	m.Time, m.Settings = s.now, s.savedPolicy(i)
	hasFolder := map[image.TopicID]bool{}
	for _, one := range folders {
		hasFolder[one.ID] = true
		if topic := i.TopicByID(one.ID); topic == nil || isPending(topic) {
			m.Deleted = append(m.Deleted, one.ID)
		}
	}
	progress("asking groups", 0, 0)
	if m.Groups, m.Unlisted, err = s.positions(ctx, i, before); err != nil {
		return nil, err
	}
	topics := slices.DeleteFunc(slices.Collect(i.Topics()), func(t *image.Topic) bool {
		return t.Internal() || isPending(t)
	})
	for _, topic := range topics {
		kept := s.topicOf(i, topic)
		kept.FormerlyTiered = kept.Covered && !kept.Tiered && hasFolder[topic.ID]
		m.Topics = append(m.Topics, kept)
	}
	return m, s.collectPartitions(ctx, m, extentsOf(topics), before, progress)
}

// collectPartitions fills in the offsets and the records of all partitions.
func (s *saver) collectPartitions(ctx context.Context, m *manifest.Manifest, extents []*extent,
	before *manifest.Manifest, progress Progress,
) error {
	if _, err := s.askLeaders(ctx, extents, queryTimeout, s.measureAt, func(done int) {
		progress("asking partitions", done, len(extents))
	}); err != nil {
		return err
	}
	topics, earlier := m.TopicsByID(), before.TopicsByID()
	var described, covered []*extent
	for _, e := range extents {
		topic := topics[e.partition().Topic]
		p, old := manifest.Partition{Start: e.start, End: e.end}, earlier[topic.ID].Partition(e.index)
		if e.err != nil {
			p = manifest.Partition{Start: old.Start, End: old.End, Uploads: old.Uploads, Carried: true}
		} else if topic.Covered || topic.Tiered && s.Env.Image().Reads(image.RecordBackupFormat) {
			described = append(described, e)
		}
		if topic.Covered {
			covered = append(covered, e)
			if before.Cluster == m.Cluster { // the operator may remove all that an earlier cluster has left
				p.Records = old.Records
			}
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	if err := s.describeStable(ctx, described, topics); err != nil {
		return err
	}
	done := progress.counter("saving records of partitions", len(covered))
	err := each(ctx, len(covered), func(ctx context.Context, i int) error {
		defer done()
		p := &topics[covered[i].partition().Topic].Partitions[covered[i].index]
		if err := s.save(ctx, covered[i], p); err != nil {
			p.Unsaved = err.Error()
		}
		return nil
	})
	dropDeleted(m, s.Env.Image())
	return err
}

// describeStable fixes where the records of the backup end in each partition. It waits a little for the
// transactions that were open when the positions of groups were read: such a position may be committed while
// the markers for the records of the same transaction are still on their way.
func (s *saver) describeStable(ctx context.Context, all []*extent,
	topics map[manifest.TopicID]*manifest.Topic,
) error {
	_, err := s.askLeaders(ctx, all, queryTimeout, func(ctx context.Context, leader int32, batch []*extent) {
		s.describeAt(ctx, leader, batch)
		for _, e := range batch {
			if topic := topics[e.partition().Topic]; e.err == nil {
				topic.Partitions[e.index].Uploads = e.log.Uploads
				if topic.Covered && e.log.Stable < e.end {
					e.err = errors.New("a transaction is open")
				}
			}
		}
	}, func(int) {})
	return err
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
		Tiered: kafkaconfig.IsTiered(topic.Configs), Covered: n.covers(i, topic), Inherited: manifest.Configs{},
	}
	kept.FirstTerm = topic.FirstTerm()
	delete(kept.Configs, kafkaconfig.RemoteRestored)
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
