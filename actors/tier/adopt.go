package tier

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// mostIndexes bounds how many indexes one errand asks the bucket for at once.
const mostIndexes = 8

// adopt makes the segments that an earlier owner has left the beginning of a restored partition.
func (e *errand) adopt(ctx context.Context) error {
	r := e.replica
	found, err := archive.Chain(ctx, e.options.Place.Bucket(), e.claim, r.Topic, r.TopicID, r.Partition)
	if err != nil {
		return err
	}
	start := protocol.Offset(0)
	if backup := r.Config().Restored; e.options.StartOf != nil {
		if start, err = e.options.StartOf(ctx, backup, r.TopicID, r.Partition); err != nil {
			return err
		}
	}
	segments, err := e.describe(ctx, found)
	if err != nil {
		return err
	}
	end := start // a partition whose records have all expired must not give their offsets out again
	if len(found) > 0 {
		end = max(end, found[len(found)-1].End)
	}
	for r.View().End() < end {
		if err := e.propose(ctx, partition.SkipTo{Offset: end}); err != nil {
			return err
		}
	}
	return e.change(ctx, partitionlog.RemoteChange{
		Kind: partitionlog.RemoteAdopt, Offset: start, Segments: segments,
	})
}

// describe reads the indexes of segments. One that is damaged stops the restore of its partition, and does
// not become a gap: the next sweep would remove records that a person may still be able to save.
func (e *errand) describe(ctx context.Context, found []archive.Found) ([]partitionlog.RemoteSegment, error) {
	segments, from := make([]partitionlog.RemoteSegment, len(found)), e.options.Place.Bucket()
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(mostIndexes)
	for i, one := range found {
		all.Go(func() error {
			name := archive.Name(e.claim.Root, e.replica.Origin(), one.RemoteID) + archive.SuffixIndex
			index, err := from.Read(ctx, name, partitionlog.MaxRemoteIndexBytes)
			if err != nil {
				return err
			}
			if segments[i], err = partitionlog.DescribeRemote(index, one.RemoteID); err != nil {
				return fmt.Errorf("%s of bucket %s: %w; move it and its .log away to go on without their records",
					name, from, err)
			}
			return nil
		})
	}
	return segments, all.Wait()
}
