package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Inspection is what the folder of a partition offers to a restore.
type Inspection struct {
	// Segments are those that a restore adopts. Their ends ascend; neighbours may overlap, or leave a gap.
	Segments []partitionlog.RemoteSegment
	// Unusable are the segments that cannot be read and have offsets which Segments lack, oldest first.
	Unusable []Unusable
	// Later are the segments of later owners and Raft groups than that of the backup's records, in no order.
	// They do not continue those records.
	Later []partitionlog.RemoteID
}

// Unusable is a segment that a restore leaves out.
type Unusable struct {
	partitionlog.RemoteID
	Object string // the name of an object of the segment that is in the bucket
	Reason string // what is wrong with that object
	// Damaged is false for a .log without an index, which an unfinished upload or removal leaves too.
	Damaged bool
}

const (
	// maxIndexReads bounds how many indexes of one partition are read at once.
	maxIndexReads = 8
	// indexAttempts is how often an index has to fail its checksum before it counts as damaged, since its
	// bytes may have changed on the way.
	indexAttempts = 3
)

// Inspect reads the indexes of a partition and compares them with the sizes of the .log objects. It reads no
// records. The partition may upload and remove segments meanwhile.
//
// Errors: a damaged list of abandoned segments, and those of the bucket.
func Inspect(ctx context.Context, b bucket.Bucket, ownership Ownership,
	of partitionlog.Origin, backup Baseline,
) (Inspection, error) {
	in := inspector{bucket: b, root: ownership.Root, origin: of, sizes: map[string][]int64{}}
	ids := map[partitionlog.RemoteID]bool{}
	var lists []SegmentList
	for range 2 { // A listing has no checksum and is no snapshot, so what either of two has counts.
		inventory, err := ReadInventory(ctx, b, ownership, of)
		if err != nil {
			return Inspection{}, err
		}
		if inventory.ambiguous != nil {
			return Inspection{}, inventory.ambiguous
		}
		lists = append(lists, inventory.Lists...)
		for _, object := range inventory.Objects {
			if object.Suffix == SuffixLog || object.Suffix == SuffixIndex {
				ids[object.ID], in.sizes[object.Name] = true, append(in.sizes[object.Name], object.Bytes)
			}
		}
	}
	continued, lists := backup.reinstate(backup.continued(slices.Collect(maps.Keys(ids)), lists), lists)
	found, err := in.examineAll(ctx, newestHistory(backup.compatible(continued, lists), lists))
	for id := range ids {
		if backup.Owner != 0 && backup.compareWriter(id) > 0 {
			found.Later = append(found.Later, id)
		}
	}
	if err != nil || len(found.Unusable) == 0 {
		return found, err
	}
	found.Unusable, err = in.confirm(ctx, found.Unusable)
	return found, err
}

// inspector examines the segments of one partition.
type inspector struct {
	bucket bucket.Bucket
	root   string
	origin partitionlog.Origin
	sizes  map[string][]int64 // of each object, in the listings that have it
}

// examineAll examines segments that are sorted by their offsets.
func (in *inspector) examineAll(ctx context.Context, ids []partitionlog.RemoteID) (Inspection, error) {
	segments, faults := make([]partitionlog.RemoteSegment, len(ids)), make([]*Unusable, len(ids))
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(maxIndexReads)
	for i, id := range ids {
		all.Go(func() (err error) {
			segments[i], faults[i], err = in.examine(ctx, id)
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return Inspection{}, err
	}
	var found Inspection
	for i, segment := range segments {
		if n := len(found.Segments); faults[i] == nil && (n == 0 || segment.End > found.Segments[n-1].End) {
			found.Segments = append(found.Segments, segment)
		}
	}
	for _, fault := range faults {
		if fault != nil && !Covers(found.Segments, fault.RemoteID) {
			found.Unusable = append(found.Unusable, *fault)
		}
	}
	return found, nil
}

// examine returns either the description of a segment or why it is unusable.
func (in *inspector) examine(ctx context.Context, id partitionlog.RemoteID,
) (partitionlog.RemoteSegment, *Unusable, error) {
	name := Name(in.root, in.origin, id)
	sizes := in.sizes[name+SuffixLog]
	if len(sizes) == 0 {
		return partitionlog.RemoteSegment{}, &Unusable{id, name + SuffixIndex, "its .log is missing", true}, nil
	}
	segment, err := Describe(ctx, in.bucket, in.root, in.origin, id)
	switch {
	case errors.Is(err, bucket.ErrMissing):
		return segment, &Unusable{id, name + SuffixLog, "its .index is missing", false}, nil
	case errors.Is(err, partitionlog.ErrChanged):
		return segment, &Unusable{id, name + SuffixIndex, "it is damaged: its checksum is wrong", true}, nil
	case errors.Is(err, bucket.ErrArchived):
		return segment, &Unusable{id, name + SuffixIndex, bucket.ErrArchived.Error(), true}, nil
	case err != nil || slices.Contains(sizes, segment.Bytes):
		return segment, nil, err
	}
	reason := fmt.Sprintf("it has %d bytes, and %d were uploaded", sizes[0], segment.Bytes)
	if sizes[0] < segment.Bytes {
		reason = "it is truncated: " + reason
	}
	return segment, &Unusable{id, name + SuffixLog, reason, true}, nil
}

// confirm leaves out the segments that only looked unusable because they were being removed.
func (in *inspector) confirm(ctx context.Context, faults []Unusable) ([]Unusable, error) {
	objects, err := in.bucket.List(ctx, Folder(in.root, in.origin))
	if err != nil {
		return nil, err
	}
	listed := make(map[string]bool, len(objects))
	for _, object := range objects {
		listed[object.Name] = true
	}
	return slices.DeleteFunc(faults, func(fault Unusable) bool { return !listed[fault.Object] }), nil
}

// Describe returns what the index of a segment says about it. Errors: partitionlog.ErrChanged, and those of
// the bucket.
func Describe(ctx context.Context, b bucket.Bucket, root string, of partitionlog.Origin,
	id partitionlog.RemoteID,
) (segment partitionlog.RemoteSegment, err error) {
	name := Name(root, of, id) + SuffixIndex
	for range indexAttempts {
		var index []byte
		if index, err = b.Read(ctx, name, partitionlog.MaxRemoteIndexBytes); err != nil {
			return segment, err
		}
		if segment, err = partitionlog.DescribeRemote(index, id); err == nil {
			return segment, nil
		}
	}
	return segment, fmt.Errorf("%s of bucket %s: %w", name, b, err)
}

// CheckSegment makes sure that this node can read the index of a segment, and that its .log has all its
// bytes. It takes two small requests, where a listing would grow with the partition.
func (p *Prefix) CheckSegment(ctx context.Context, of partitionlog.Origin, s partitionlog.RemoteSegment,
) error {
	root, err := p.Root(ctx)
	if err != nil {
		return err
	}
	if _, err := Describe(ctx, p.Bucket(), root, of, s.RemoteID); err != nil {
		return err
	}
	return p.Bucket().ReadAt(ctx, Name(root, of, s.RemoteID)+SuffixLog, make([]byte, 1), s.Bytes-1)
}
