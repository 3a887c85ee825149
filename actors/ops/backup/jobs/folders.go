package jobs

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// maxPartitions bounds a partition index that is parsed from a folder name, so that one stray folder cannot
// create a topic with millions of partitions.
const maxPartitions = 100_000

// folder is the folder of a topic in tiered storage.
type folder struct {
	archive.TopicFolder
	// owner and group are the newest owner of the bucket and its newest Raft group that have uploaded there.
	// They are 0 until dateFolders has found a segment.
	owner, group uint32
	firstOwner   uint32 // the oldest owner that has uploaded there
}

// compareAge orders the folders of topics that had the same name from old to new. A cluster numbers its Raft
// groups in the order of their creation, so no clock is needed.
func (f folder) compareAge(other folder) int {
	return cmp.Or(cmp.Compare(f.owner, other.owner), cmp.Compare(f.group, other.group))
}

// folders returns the topics that have a folder, with their numbers of partitions. It leaves out those
// that were only half restored.
func (r *restore) folders(ctx context.Context) ([]folder, error) {
	b := r.Store.prefix.Bucket()
	topics, err := archive.TopicNames(ctx, b, r.ownership)
	if err != nil {
		return nil, err
	}
	markers, err := b.List(ctx, path.Dir(r.incompleteObject(manifest.TopicID{})))
	if err != nil {
		return nil, err
	}
	topics = slices.DeleteFunc(topics, func(t archive.TopicFolder) bool {
		name := r.incompleteObject(t.ID)
		return slices.ContainsFunc(markers, func(m bucket.Object) bool { return m.Name == name })
	})
	all, done := make([]folder, len(topics)), r.progress.counter("listing topics", len(topics))
	return all, each(ctx, len(all), func(ctx context.Context, i int) error {
		defer done()
		all[i].TopicFolder = topics[i]
		names, err := b.Folders(ctx, archive.FolderOfTopic(r.ownership.Root, all[i].Name, all[i].ID))
		for _, name := range names {
			if index, err := strconv.ParseUint(name, 10, 31); err == nil && index < maxPartitions {
				all[i].Partitions = max(all[i].Partitions, int32(index)+1)
			}
		}
		return err
	})
}

// dateFolders finds the age of the folders, except for those of known topics.
func (r *restore) dateFolders(ctx context.Context, all []folder, known map[manifest.TopicID]*manifest.Topic,
) error {
	return each(ctx, len(all), func(ctx context.Context, i int) error {
		f := &all[i]
		if known[f.ID] != nil {
			return nil
		}
		objects, err := r.Store.prefix.Bucket().List(ctx, archive.FolderOfTopic(r.ownership.Root, f.Name, f.ID))
		for _, object := range objects {
			id, _, ok := archive.Parse(object.Name)
			if ok && f.compareAge(folder{owner: id.Owner, group: id.Group}) < 0 {
				f.owner, f.group = id.Owner, id.Group
			}
			if ok {
				f.firstOwner = min(id.Owner, cmp.Or(f.firstOwner, id.Owner))
			}
		}
		return err
	})
}
