package jobs

import (
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Invariant: a restore brings back the records that the cluster had at the time of the backup, also if it has
// gone back to an older copy since, and has given their offsets to other records.
//
//	the backup has   segments [0, 20) and a chunk [20, 30)
//	the copy has     [0, 10), and then uploads new segments from 10 on
//
// The cluster then lists its segments from 10 on as abandoned, and archive.Baseline chooses those. But no
// list shows a copy that had all segments, or which list belongs to a backup that names no segment. This file
// covers these two cases.

const hasReplacedRecords = " has newer records than the backup had at these offsets, " +
	"because the cluster has gone back to an older state since"

// leaveOutReplacements drops the segments from after a backup if they contradict its chunks. A partition that
// adopts its segments finds them by itself, so there it is a problem. Only an older backup needs the check,
// since a cluster writes a backup at its start.
func (r *restore) leaveOutReplacements(ctx context.Context, v *inventory) error {
	if r.opts.Backup == "" && r.opts.Until.IsZero() || r.report.State == Verified {
		return nil
	}
	isLater := func(s partitionlog.RemoteSegment) bool { return int64(s.End) > uploadedEnd(v.was) }
	for _, saved := range slices.Backward(v.was.Records.AllChunks()) {
		for _, later := range slices.Backward(v.found.Segments) {
			if !isLater(later) || int64(later.Base) >= saved.End || int64(later.End) <= saved.Base {
				continue
			}
			segment := chunks.SegmentSource(r.ownership.Root, v.origin(), later)
			chunk := chunks.ChunkSource(r.ownership.Root, v.origin(), saved)
			differs, err := segment.Contradicts(ctx, r.Store.prefix.Bucket(), &chunk)
			switch {
			case errors.Is(err, chunks.ErrNothingInCommon), errors.Is(err, chunks.ErrUnusable):
				continue // An unusable object is reported if the restore needs it.
			case differs && r.takesOver:
				v.addProblem(segment.Range, segment.Name+hasReplacedRecords)
			case differs:
				v.found.Segments = slices.DeleteFunc(v.found.Segments, isLater)
			}
			return err
		}
	}
	return nil
}

// isNewerThan reports whether a segment lies within the uploads of a backup, and cannot be a part of them.
func isNewerThan(segment partitionlog.RemoteSegment, uploads *manifest.Uploads) bool {
	return uploads != nil && segment.MaxTimestamp > uploads.MaxTimestamp &&
		len(without([]Range{{Start: int64(segment.Base), End: int64(segment.End)}}, uploads.Ranges)) == 0
}
