package tier

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// adopt makes the segments that an earlier owner has left the beginning of a restored partition.
//
// The list of adopted segments is stored in the bucket first, and the first leader's list binds all later
// leaders. Otherwise a segment that arrives between two attempts could be listed as adopted but be unknown to
// the partition, and so be deleted.
func (e *partitionTask) adopt(ctx context.Context) (err error) {
	r, b := e.replica, e.options.Prefix.Bucket()
	var backup archive.Baseline
	if e.options.Baseline != nil {
		// The backup may be removed once the restore is complete, and the topic may get partitions after that.
		backup, err = e.options.Baseline(ctx, r.Config().Restored, r.Origin())
		if err != nil && (r.Config().RestorePending || !errors.Is(err, bucket.ErrMissing)) {
			return err
		}
	}
	found, err := archive.Inspect(ctx, b, e.ownership, r.Origin(), backup)
	if err != nil {
		return err
	}
	start := backup.Start
	// A partition whose records have all expired must not give their offsets out again.
	list := archive.SegmentList{
		Kind: archive.Adopted, Owner: e.ownership.Owner, Group: uint32(r.Group), End: start,
	}
	for _, s := range backup.Adopted(found.Segments) {
		list.Segments, list.End = append(list.Segments, s.RemoteID), s.End
	}
	if list, err = list.Put(ctx, b, archive.Folder(e.ownership.Root, r.Origin())); err != nil {
		return err
	}
	segments, err := e.describe(ctx, list.Segments, found.Segments)
	if err != nil {
		return err
	}
	for end := r.View().End(); end < list.End; end = r.View().End() {
		filler := batch.Filler(end, min(list.End, end+math.MaxInt32)-1, 0)
		filler.SetPlace(end)
		if err := e.propose(ctx, partition.AppendCopied{Batch: filler, During: image.Adopting}); err != nil {
			return err
		}
	}
	return e.change(ctx, partitionlog.RemoteChange{
		Kind: partitionlog.RemoteAdopt, Offset: start, Segments: segments,
	})
}

// describe returns the segments of an adoption. It asks the bucket only for those that are not among the
// inspected ones, which an earlier attempt has chosen.
func (e *partitionTask) describe(ctx context.Context, ids []partitionlog.RemoteID,
	inspected []partitionlog.RemoteSegment,
) (segments []partitionlog.RemoteSegment, err error) {
	known := make(map[partitionlog.RemoteID]partitionlog.RemoteSegment, len(inspected))
	for _, s := range inspected {
		known[s.RemoteID] = s
	}
	prefix, origin := e.options.Prefix, e.replica.Origin()
	for _, id := range ids {
		s, ok := known[id]
		if !ok {
			if s, err = archive.Describe(ctx, prefix.Bucket(), e.ownership.Root, origin, id); err == nil {
				err = prefix.CheckSegment(ctx, origin, s)
			}
			if err != nil {
				return nil, fmt.Errorf("cannot read a segment that was whole when the restore began: %w", err)
			}
		}
		segments = append(segments, s)
	}
	return segments, nil
}
