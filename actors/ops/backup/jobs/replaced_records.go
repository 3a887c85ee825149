package jobs

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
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

// replacedSuffix follows the backup in the value of kafkaconfig.RemoteRestored for a topic that must adopt no
// segment from after that backup. It comes before atCutSuffix.
const replacedSuffix = " replaced"

// splitRestored returns the parts of a value of kafkaconfig.RemoteRestored.
func splitRestored(value string) (object string, isReplaced, atCut bool) {
	object, atCut = strings.CutSuffix(value, atCutSuffix)
	object, isReplaced = strings.CutSuffix(object, replacedSuffix)
	return object, isReplaced, atCut
}

func (v *inventory) isAfterBackup(s partitionlog.RemoteSegment) bool {
	return int64(s.End) > uploadedEnd(v.was)
}

// isReplaced reports whether the segments from after a backup contradict its chunks. Only an older backup
// needs the check, since a cluster writes a backup at its start.
func (r *restore) isReplaced(ctx context.Context, v *inventory) (bool, error) {
	if created := r.Env.Image().TopicByID(image.TopicID(v.topic.ID)); r.adoptsSegments() && created != nil {
		_, isReplaced, _ := splitRestored(created.Configs[kafkaconfig.RemoteRestored])
		return isReplaced, nil // An interrupted restore has decided it.
	}
	if r.opts.Backup == "" && r.opts.Until.IsZero() {
		return false, nil
	}
	for chunk, segment := range v.replacedChunks(r.ownership.Root) {
		if differs, err := segment.Contradicts(ctx, r.Store.prefix.Bucket(), chunk); !isIncomparable(err) {
			return differs, err
		}
	}
	return false, nil
}

// leaveOutReplacements drops the segments from after the backup in all partitions of the topics of which one
// isReplaced, and returns those topics.
func (r *restore) leaveOutReplacements(all []*inventory) (topics []*Topic) {
	for _, v := range all {
		if v.isReplaced && !slices.Contains(topics, v.topic) {
			topics = append(topics, v.topic)
			r.note("The cluster has gone back to an older copy since this backup, so the later tiered records of %s "+
				"do not continue it. They are left out, and stay in the bucket.", v.topic.Name)
		}
	}
	for _, v := range all {
		if slices.Contains(topics, v.topic) {
			v.found.Segments = slices.DeleteFunc(v.found.Segments, v.isAfterBackup)
		}
	}
	return topics
}

// limitAdoption keeps the partitions of some topics from adopting what leaveOutReplacements has dropped.
func limitAdoption(topics []*Topic) {
	for _, topic := range topics {
		if !topic.adopts() {
			continue
		}
		object, _, atCut := splitRestored(topic.configs[kafkaconfig.RemoteRestored])
		if topic.configs[kafkaconfig.RemoteRestored] = object + replacedSuffix; atCut {
			topic.configs[kafkaconfig.RemoteRestored] += atCutSuffix
		}
	}
}

// isNewerThan reports whether a segment lies within the uploads of a backup, and cannot be a part of them.
func isNewerThan(segment partitionlog.RemoteSegment, uploads *manifest.Uploads) bool {
	return uploads != nil && segment.MaxTimestamp > uploads.MaxTimestamp &&
		len(without([]Range{{Start: int64(segment.Base), End: int64(segment.End)}}, uploads.Ranges)) == 0
}

// compareChunks finds the chunks of a backup that are damaged or differ from a later segment, which a restore
// takes in their place.
func (v *verifier) compareChunks(ctx context.Context) error {
	if !v.compares {
		return nil
	}
	return eachOf(ctx, len(v.inventories), maxParallelReads, func(ctx context.Context, i int) error {
		partition := v.inventories[i]
		for chunk, segment := range partition.replacedChunks(v.ownership.Root) {
			switch differs, err := segment.Contradicts(ctx, v.Store.prefix.Bucket(), chunk); {
			case differs:
				partition.addProblem(chunk.Range, fmt.Sprintf("%s has other records than the chunk %s, which it "+
					"replaces; a restore with --backup %s takes the chunk", segment.Name, chunk.Name, v.report.Backup.Name))
				return nil
			case errors.Is(err, chunks.ErrUnusable) && strings.HasPrefix(err.Error(), chunk.Name):
				if !partition.accountsFor(chunk.Name) {
					partition.markLost(chunk, err.Error())
				}
			case !isIncomparable(err) && err != nil:
				return err
			}
		}
		return nil
	})
}

// accountsFor reports whether a chunk is read with the other sources, or is known to be lost.
func (v *inventory) accountsFor(chunk string) bool {
	return slices.ContainsFunc(v.sources, func(s chunks.Source) bool { return s.Name == chunk }) ||
		slices.ContainsFunc(v.lostChunks, func(f fault) bool { return f.Object == chunk })
}

// replacedChunks yields each chunk with each segment from after the backup that has some of its offsets, from
// new to old.
func (v *inventory) replacedChunks(root string) iter.Seq2[*chunks.Source, *chunks.Source] {
	return func(yield func(chunk, segment *chunks.Source) bool) {
		for _, saved := range slices.Backward(v.was.Records.AllChunks()) {
			for _, later := range slices.Backward(v.found.Segments) {
				if !v.isAfterBackup(later) || int64(later.Base) >= saved.End || int64(later.End) <= saved.Base {
					continue
				}
				chunk := chunks.ChunkSource(root, v.origin(), saved)
				if !yield(&chunk, new(chunks.SegmentSource(root, v.origin(), later))) {
					return
				}
			}
		}
	}
}

// isIncomparable reports whether an error of Contradicts leaves the question open. An unusable object is
// reported if the restore needs it.
func isIncomparable(err error) bool {
	return errors.Is(err, chunks.ErrNothingInCommon) || errors.Is(err, chunks.ErrUnusable)
}
