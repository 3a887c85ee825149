package archive

import (
	"context"
	"errors"

	"github.com/chronik-go/chronik/storage/bucket"
)

// ErrUnsettled says that nothing may be removed from the bucket yet, since a restore may still need it.
var ErrUnsettled = errors.New("the restore from the bucket is not complete: run chronik-server restore again")

// Orphan is an object that no partition uses, and that the cluster never removes by itself.
type Orphan struct {
	bucket.Object
	Reason string
}

const (
	reasonNotRestored = "an earlier cluster wrote it, and this cluster does not have its topic"
	reasonNotAdopted  = "an earlier cluster wrote it, and the restore did not adopt it; it may be the only copy"
	// ReasonAbandoned is also what a clone says of the newer segments of its original.
	ReasonAbandoned = "it was uploaded before this cluster went back to an older state"
)

// Orphans returns the orphans of all topics, in the order in which to remove them. ownership must be that of
// the calling cluster. exists reports whether that cluster has a topic, or needs its objects for another
// reason; it must know all topics of the restore. Objects with names that no cluster gives are no orphans,
// since somebody else may use them.
//
// Errors: ErrUnsettled, a damaged segment list, and those of the bucket.
func Orphans(ctx context.Context, b bucket.Bucket, ownership Ownership, exists func(topicID [16]byte) bool,
) ([]Orphan, error) {
	if !ownership.Settled {
		return nil, ErrUnsettled
	}
	topics, err := TopicNames(ctx, b, ownership)
	if err != nil {
		return nil, err
	}
	var orphans []Orphan
	for _, topic := range topics {
		partitions, err := ReadInventories(ctx, b, ownership, topic)
		if err != nil {
			return nil, err
		}
		for _, inventory := range partitions {
			if inventory.Damaged != nil {
				return nil, inventory.Damaged
			}
			orphans = append(orphans, inventory.Orphans(exists(topic.ID))...)
		}
	}
	return orphans, nil
}

// Orphans returns the orphans of one partition. As long as a partition has not recorded its adoption, it may
// use every segment of the earlier owners.
func (v *Inventory) Orphans(topicExists bool) (orphans []Orphan) {
	if v.Damaged != nil {
		return nil
	}
	for _, object := range v.Objects {
		switch {
		case v.Owns(object.ID), object.ID.Owner > v.owner:
		case object.ID.Owner == v.owner:
			orphans = append(orphans, Orphan{object.Object, ReasonAbandoned})
		case v.HasAdoption():
			orphans = append(orphans, Orphan{object.Object, reasonNotAdopted})
		case !topicExists:
			orphans = append(orphans, Orphan{object.Object, reasonNotRestored})
		}
	}
	if topicExists || v.HasOwnList() {
		return orphans
	}
	for _, list := range v.Lists {
		if list.Owner < v.owner {
			object := bucket.Object{Name: list.Name(v.Folder), Bytes: int64(len(list.encode()))}
			orphans = append(orphans, Orphan{object, reasonNotRestored})
		}
	}
	return orphans
}
