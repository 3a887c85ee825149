package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// A backup does not copy the segments of a tiered topic. So a segment stays in the bucket while a retained
// backup covers any of its offsets, whatever has removed it from its partition: retention, DeleteRecords, the
// end of tiering, or the deletion of the topic.
//
//	backup 1 has  [0, 100)
//	backup 2 has           [200, 300)
//	the log has                        [400, 500)    and the segments in [100, 200) and [300, 400) are removed
//
// Keeping everything from the start of the oldest backup on would leave no such gaps. But then retention
// would free nothing once backups have stopped, and would keep records that no backup has.
//
// A deleted topic does keep its segments from after its backups, since they have its newest records.

// tieredOffsets returns the offsets that a backup has in each partition of its covered tiered topics.
func tieredOffsets(m *manifest.Manifest) map[manifest.TopicID][]Range {
	offsets := map[manifest.TopicID][]Range{}
	for i := range m.Topics {
		t := &m.Topics[i]
		if !t.Covered || !t.Tiered {
			continue
		}
		for _, p := range t.Partitions {
			offsets[t.ID] = append(offsets[t.ID], keptOffsets(p))
		}
	}
	return offsets
}

// keptOffsets returns the offsets whose segments stay for a partition of a backup. Its uploads are described
// after the cut, so they may end later.
func keptOffsets(p manifest.Partition) Range {
	return Range{Start: p.Start, End: max(p.End, uploadedEnd(p))}
}

// uploadedEnd returns where the segments ended at the time of a backup, 0 if there were none.
func uploadedEnd(p manifest.Partition) int64 {
	if p.Uploads == nil || len(p.Uploads.Ranges) == 0 {
		return 0
	}
	return p.Uploads.Ranges[len(p.Uploads.Ranges)-1].End
}

// noteLastKept sets inventory.lastKept.
func (r *restore) noteLastKept(ctx context.Context, inventories []*inventory) error {
	tiered := slices.DeleteFunc(slices.Clone(inventories), func(v *inventory) bool { return !v.topic.Tiered })
	for _, v := range tiered {
		if v.topic.Covered {
			v.lastKept = new(keptOffsets(v.was))
		}
	}
	if len(tiered) == 0 {
		return nil
	}
	return r.eachOtherBackup(ctx, func(one stored, needed *references) {
		for _, v := range tiered {
			partitions := needed.tiered[v.topic.source.ID]
			// The backups of a later cluster count if the restore takes its segments.
			uploaded := func(s partitionlog.RemoteSegment) bool { return s.Owner == one.name.Owner }
			if int(v.index) < len(partitions) &&
				(one.name.Owner == v.topic.source.owner || slices.ContainsFunc(v.found.Segments, uploaded)) {
				v.lastKept = &partitions[v.index]
			}
		}
	})
}

// eachOtherBackup reads the backups from old to new, unless the restore is sure to take the newest.
func (r *restore) eachOtherBackup(ctx context.Context, each func(stored, *references)) error {
	if r.opts.Backup == "" && r.opts.Until.IsZero() {
		return nil
	}
	all, err := r.Store.list(ctx, r.ownership)
	for _, one := range slices.Backward(all) {
		switch found, err := r.Store.referencesOf(ctx, r.ownership.Root, one); {
		case err == nil:
			each(one, found)
		case !isUnreadable(err) && !errors.Is(err, manifest.ErrNewer) && !errors.Is(err, bucket.ErrMissing):
			return err
		}
	}
	return err
}

// KeptSegments returns which segments of a topic are needed by a backup, or by a restore that copies them. It
// fails if a backup cannot be read, since that one may need any segment.
func (n *Node) KeptSegments(ctx context.Context, id [16]byte) (archive.Kept, error) {
	i := n.Env.Image()
	for topic := range i.Topics() {
		if pending, is := pendingOf(topic); is && pending.topic == id {
			return archive.KeepAll, nil
		}
	}
	all, err := n.recentOffsets(ctx)
	if err != nil {
		return nil, err
	}
	var backups [][]Range
	for _, topics := range all {
		if topics[id] != nil {
			backups = append(backups, topics[id])
		}
	}
	deleted := i.TopicByID(id) == nil
	return func(partition int32, object archive.SegmentObject) bool {
		return slices.ContainsFunc(backups, func(partitions []Range) bool {
			if int(partition) >= len(partitions) {
				return deleted
			}
			has, base, end := partitions[partition], int64(object.ID.Base), int64(object.ID.End)
			return end > has.Start && (deleted || max(base, has.Start) < has.End)
		})
	}, nil
}

// listingsPerGrace bounds how often a node lists the backups for its cleanups. A segment is unused for
// remote.grace before it is removed, so a much younger listing has the backups that need it.
const listingsPerGrace = 20

// keptListing is a result of coveredOffsets, which all cleanups of a node share.
type keptListing struct {
	began   time.Time
	backups []map[manifest.TopicID][]Range
	err     error // says which backup cannot be read
}

// recentOffsets is coveredOffsets, but takes a recent result if there is one.
func (n *Node) recentOffsets(ctx context.Context) ([]map[manifest.TopicID][]Range, error) {
	now := n.Env.Now()
	if last := n.Store.kept.Load(); last != nil && now.Sub(last.began).Abs() < n.Grace()/listingsPerGrace {
		return last.backups, last.err
	}
	backups, err := n.coveredOffsets(ctx)
	if err == nil || isUnreadable(err) || errors.Is(err, manifest.ErrNewer) {
		n.Store.kept.Store(&keptListing{now, backups, err})
	}
	return backups, err
}

// RemovalProblem returns which unreadable backup has stopped the removal of segments, or nil.
func (n *Node) RemovalProblem() error {
	if last := n.Store.kept.Load(); last != nil {
		return last.err
	}
	return nil
}

// RecheckRemoval ends the RemovalProblem if the backup is repaired or gone. No further cleanup may be due.
func (n *Node) RecheckRemoval(ctx context.Context) {
	if n.RemovalProblem() != nil {
		_, _ = n.recentOffsets(ctx) // The problem stays after any error.
	}
}

// coveredOffsets returns the result of tieredOffsets for each retained backup. The backups of earlier
// clusters are never pruned, so they count only as long as retention could keep them.
func (n *Node) coveredOffsets(ctx context.Context) (backups []map[manifest.TopicID][]Range, err error) {
	ownership, err := n.Store.prefix.ReadOwnership(ctx)
	if err != nil {
		return nil, err
	}
	all, err := n.Store.listTwice(ctx, ownership)
	if err != nil {
		return nil, err
	}
	for _, one := range all {
		if retention := n.Retention(); one.name.Owner != ownership.Owner && retention.Age >= 0 {
			when, err := n.Store.timeOf(ctx, one)
			if err != nil {
				return nil, err
			}
			if !retention.MayKeep(n.Env.Now().Sub(when)) {
				continue
			}
		}
		switch needed, err := n.Store.referencesOf(ctx, ownership.Root, one); {
		case errors.Is(err, bucket.ErrMissing): // The listing lacks the backup that has taken its place.
			return nil, fmt.Errorf("%s was pruned while the backups were read: %w", one.Name, err)
		case err != nil:
			return nil, fmt.Errorf("it is not known which segments %s needs; repair or remove it: %w", one.Name, err)
		default:
			backups = append(backups, needed.tiered)
		}
	}
	return backups, nil
}
