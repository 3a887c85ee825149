package archive

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// A cluster that takes a prefix back gets a new number like any other owner, so nothing that the owners in
// between have written is removed. Its own segments have its former number, and it adopts them.

// FormerOwner returns the last number under which this cluster has owned the prefix before the given
// ownership, or 0.
func (p *Prefix) FormerOwner(ctx context.Context, ownership Ownership) (uint32, error) {
	for number := ownership.Owner - 1; number > 0; number-- {
		text, err := p.bucket.Read(ctx, ownerName(number), maxOwnerBytes)
		if err != nil && !errors.Is(err, bucket.ErrMissing) {
			return 0, err
		}
		owner, intact := parseOwner(string(text))
		switch {
		case intact:
		case number == 1:
			owner.Cluster = ownership.Root
		default:
			if owner.Cluster, err = p.identify(ctx, p.bucket, number, ""); err != nil {
				return 0, err
			}
		}
		if owner.Cluster == p.cluster() {
			return number, nil
		}
	}
	return 0, nil
}

// Readopt records that the owner has the segments of a partition that it had under a former number. group
// is the partition's Raft group.
func (p *Prefix) Readopt(ctx context.Context, ownership Ownership, former uint32, of partitionlog.Origin,
	group uint32,
) error {
	had, err := ReadInventory(ctx, p.bucket, Ownership{Root: ownership.Root, Owner: former}, of)
	if err != nil || len(had.Objects) == 0 {
		return err
	}
	if had.Damaged != nil {
		return had.Damaged
	}
	// Of several lists of a group the last one has the end, and the partition may just be writing one too.
	list := SegmentList{Kind: Adopted, Owner: ownership.Owner, Group: group, Unique: math.MaxUint32}
	for _, object := range had.Objects {
		if had.Owns(object.ID) {
			list.Segments, list.End = append(list.Segments, object.ID), max(list.End, object.ID.End)
		}
	}
	list.Segments = slices.Compact(list.Segments)
	_, err = list.Put(ctx, p.bucket, had.Folder)
	return err
}

// passesOver returns a test for the segments of the owners between the writer of an adoption and the writers
// of its segments. Those owners have continued the same records in another way.
func (l SegmentList) passesOver() func(partitionlog.RemoteID) bool {
	var continued uint32
	for _, id := range l.Segments {
		continued = max(continued, id.Owner)
	}
	return func(id partitionlog.RemoteID) bool {
		return 0 < continued && continued < id.Owner && id.Owner < l.Owner
	}
}
