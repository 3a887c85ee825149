package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
)

// cutAttempts bounds how often a backup takes a new cut because a log has changed below the last one.
const cutAttempts = 3

// collect builds the manifest and saves the records. After a new cut, it only adds to what it has saved.
func (s *saver) collect(
	ctx context.Context, ownership archive.Ownership, before *manifest.Manifest, progress Progress,
) (m *manifest.Manifest, err error) {
	for range cutAttempts {
		s.cutLost.Store(false)
		if m, err = s.collectOnce(ctx, ownership, before, progress); err != nil || !s.cutLost.Load() {
			break
		}
		before = m
	}
	return m, err
}

func (s *saver) collectOnce(
	ctx context.Context, ownership archive.Ownership, before *manifest.Manifest, progress Progress,
) (*manifest.Manifest, error) {
	if err := s.listStored(ctx); err != nil {
		return nil, err
	}
	folders, err := archive.TopicNames(ctx, s.Store.prefix.Bucket(), ownership)
	if err != nil {
		return nil, err
	}
	schemaChunks, err := chunks.ListSchemas(ctx, s.Store.prefix.Bucket(), ownership.Root)
	if err != nil {
		return nil, err
	}
	i, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	s.limitCompaction(ctx, i, compactionLease)
	defer s.limitCompaction(ctx, i, 0)
	m, c, err := s.collectMetadata(ctx, i, before, progress)
	if err != nil {
		return nil, err
	}
	addDeletedSchemas(m, c.image, schemaChunks)
	extents := extentsOf(s.addTopics(m, c.image, folders))
	if _, err := s.askLeaders(ctx, extents, queryTimeout, s.measureAt, func(done int) {
		progress("asking partitions", done, len(extents))
	}); err != nil {
		return nil, err
	}
	addPartitions(m, extents, c, before)
	// The registry's topic is saved last, so it has the schemas of all other records.
	schemas := slices.DeleteFunc(slices.Clone(extents), func(e *extent) bool { return !isSchemas(e) })
	for _, some := range [][]*extent{slices.DeleteFunc(extents, isSchemas), schemas} {
		if err := s.saveRecords(ctx, m, some, progress); err != nil {
			return nil, err
		}
	}
	dropDeleted(m, s.Env.Image())
	if loseDeletedInput(m, c) {
		s.cutLost.Store(true)
	}
	m.Inconsistent = cmp.Or(m.Inconsistent, outsideCut(m))
	return m, nil
}

func isSchemas(e *extent) bool { return e.topic.Name == image.SchemasTopic }

// collectMetadata takes the cut, and returns a manifest with everything but the topics.
func (s *saver) collectMetadata(ctx context.Context, i *image.Image, before *manifest.Manifest,
	progress Progress,
) (*manifest.Manifest, *cut, error) {
	progress("asking groups", 0, 0)
	since, err := s.sampleOffsets(ctx, i)
	if err != nil {
		return nil, nil, err
	}
	groups, unlisted, err := s.positions(ctx, i, before)
	if err != nil {
		return nil, nil, err
	}
	progress("taking the cut", 0, 0)
	c, failure := s.takeCut(ctx)
	m := settingsOf(c.image)
	s.now = s.Env.Now().UTC()
	m.Time, m.Settings, m.Groups, m.Unlisted = s.now, s.savedPolicy(c.image), groups, unlisted
	if m.Cut = failure == nil; m.Cut {
		failure = c.addCommits(ctx, m, since)
	}
	if failure != nil {
		m.Inconsistent = failure.Error()
		s.cutLost.Store(errors.Is(failure, errPassed) || errors.Is(failure, errDuringCut))
	}
	return m, c, ctx.Err()
}

// addTopics adds the saved topics without their partitions, and returns them. A partially restored topic
// counts as deleted. The folders were listed before the image was read.
func (s *saver) addTopics(m *manifest.Manifest, i *image.Image, folders []archive.TopicFolder,
) []*image.Topic {
	hasFolder := map[image.TopicID]bool{}
	for _, folder := range folders {
		hasFolder[folder.ID] = true
		if topic := i.TopicByID(folder.ID); topic == nil || isPending(topic) {
			m.Deleted = append(m.Deleted, folder.ID)
		}
	}
	topics := slices.Collect(i.Topics())
	if schemas := s.Env.Image().Topic(image.SchemasTopic); schemas != nil && i.Topic(schemas.Name) == nil {
		topics = append(topics, schemas) // It was created during the cut, which may have records that need it.
	}
	topics = slices.DeleteFunc(topics, func(t *image.Topic) bool { return !s.isSaved(i, t) || isPending(t) })
	for _, topic := range topics {
		kept := s.topicOf(i, topic)
		kept.FormerlyTiered = !kept.Tiered && hasFolder[topic.ID]
		m.Topics = append(m.Topics, kept)
	}
	return topics
}

// addPartitions adds the offsets and the cut of each partition, and its records in the previous backup.
func addPartitions(m *manifest.Manifest, extents []*extent, c *cut, before *manifest.Manifest) {
	topics, earlier, samples := m.TopicsByID(), before.TopicsByID(), map[chunks.Partition]*chunks.Sample{}
	for _, e := range c.sampled {
		samples[e.partition()] = e.sample
	}
	for _, e := range extents {
		topic := topics[e.partition().Topic]
		p, old := manifest.Partition{Start: e.start, End: e.end}, earlier[topic.ID].Partition(e.index)
		if e.err != nil {
			p = manifest.Partition{Start: old.Start, End: old.End, Uploads: old.Uploads, Carried: true}
		}
		if e.sample = samples[e.partition()]; e.sample != nil {
			p.Cut, p.Start, p.End = &e.sample.Cut, e.sample.Start, e.sample.End
		}
		if topic.Covered && before.Cluster == m.Cluster { // An earlier cluster's chunks may be removed.
			p.Records = old.Records
		}
		topic.Partitions = append(topic.Partitions, p)
	}
}

// saveRecords fills in the uploads and the records of some partitions.
func (s *saver) saveRecords(ctx context.Context, m *manifest.Manifest, extents []*extent, progress Progress,
) error {
	topics := m.TopicsByID()
	var described, saved []*extent
	for _, e := range extents {
		topic := topics[e.partition().Topic]
		if e.err == nil && (topic.Covered || topic.Tiered) {
			described = append(described, e)
		}
		if topic.Covered {
			saved = append(saved, e)
		}
	}
	if err := s.describeLogs(ctx, described, topics); err != nil || len(saved) == 0 {
		return err
	}
	done := progress.counter("saving records of partitions", len(saved))
	return each(ctx, len(saved), func(ctx context.Context, i int) error {
		defer done()
		p := &topics[saved[i].partition().Topic].Partitions[saved[i].index]
		if err := s.save(ctx, saved[i], p); err != nil {
			p.Unsaved = err.Error()
		}
		return nil
	})
}

// describeLogs asks for the state of some logs. A partition without a cut ends at its last stable offset, so
// there it waits a little for open transactions, whose offsets a group may have committed already.
func (s *saver) describeLogs(ctx context.Context, all []*extent, topics map[manifest.TopicID]*manifest.Topic,
) error {
	_, err := s.askLeaders(ctx, all, queryTimeout, func(ctx context.Context, leader int32, batch []*extent) {
		s.describeAt(ctx, leader, batch)
		for _, e := range batch {
			if topic := topics[e.partition().Topic]; e.err == nil {
				topic.Partitions[e.index].Uploads = e.log.Uploads
				if topic.Covered && e.sample == nil && e.log.Stable < e.end {
					e.err = errors.New("a transaction is open")
				}
			}
		}
	}, func(int) {})
	return err
}

// loseDeletedInput takes the cut from the partitions whose unread records were deleted between the cut and
// their upload, and reports whether there are any. After a restore, their groups would skip those records.
func loseDeletedInput(m *manifest.Manifest, c *cut) (lost bool) {
	topics, starts := m.TopicsByID(), map[chunks.Partition]int64{}
	for _, e := range c.sampled {
		starts[e.partition()] = e.sample.Start
	}
	for _, group := range m.Groups {
		for _, at := range group.Positions {
			topic := topics[at.Topic]
			p, start := topic.Partition(at.Partition), starts[chunks.Partition{Topic: at.Topic, Index: at.Partition}]
			if p.Cut != nil && topic.Covered && start <= at.Offset && at.Offset < min(p.Start, p.Cut.End) {
				topic.Partitions[at.Partition].Cut, lost = nil, true
			}
		}
	}
	return lost
}

// outsideCut names a partition whose records were saved as of another moment than the cut, or returns "".
func outsideCut(m *manifest.Manifest) string {
	for _, topic := range m.Topics {
		for index, p := range topic.Partitions {
			if m.Cut && topic.Covered && topic.Name != image.SchemasTopic && p.Cut == nil && p.Unsaved == "" {
				return fmt.Sprintf("%s-%d had no leader at the cut, or has lost records since", topic.Name, index)
			}
		}
	}
	return ""
}
