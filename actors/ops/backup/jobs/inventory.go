package jobs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// inventory lists the segments and chunks of one partition in the bucket.
type inventory struct {
	topic   *Topic
	index   int32
	was     manifest.Partition // as the backup has it, less what is not wanted
	expired int64              // the offset below which the cluster has deleted its segments on purpose
	gaps    []Range            // since the backup, for which the cluster has never had segments

	lastKept *Range // the keptOffsets of the last backup that covers the partition; nil if there is none

	found   archive.Inspection // in tiered storage
	newer   newerRecords
	leftOut int64 // the end of the segments that the restore leaves out beyond the cut; 0 if there are none

	adoptedEnd int64 // where the segments end that the partition takes over; the later records are copied
	next       int64 // the offset of the first new record, if that follows a gap; see offset_gap.go

	isReplaced bool // see restore.isReplaced

	segments, saved []Range         // the offsets that tiered storage and the backup have
	sources         []chunks.Source // the objects with those offsets, by their start
	problems        []string        // objects that should be there and cannot be used
	ignored         []string        // objects of uploads that were not finished
	lostChunks      []fault         // those of the problems that are about a chunk
}

func (v *inventory) String() string { return fmt.Sprintf("%s-%d", v.topic.source.Name, v.index) }

// offsets returns the restorable offsets. live is the restored partition, or nil before it is created.
func (v *inventory) offsets(live *extent) Partition {
	available := union(v.segments, v.saved)
	if live != nil && live.log != nil && live.log.Uploads != nil && v.topic.adopts() {
		// Objects that have arrived since the partition adopted its segments are not a part of it.
		tiered := Range{End: max(live.log.Untiered, v.adoptedEnd)}
		available = without(available, without([]Range{tiered}, live.log.Uploads.Ranges))
	}
	p := partitionOf(v.topic.Tiered || v.topic.Covered, v.index, v.was, available, live)
	if p.Next = max(p.End, v.next); live != nil {
		p.Next = min(p.Next, live.end)
	}
	if v.leftOut > p.End {
		p.Missing = union(p.Missing, []Range{{Start: p.End, End: v.leftOut}})
	}
	return p
}

// markLost removes the offsets of an unusable source from the inventory, and records the reason.
func (v *inventory) markLost(source *chunks.Source, reason string) {
	if source.Chunk != nil {
		v.saved = without(v.saved, []Range{source.Range})
	} else {
		v.segments = without(v.segments, []Range{source.Range})
	}
	if v.addProblem(source.Range, reason); source.Chunk != nil {
		v.lostChunks = append(v.lostChunks, fault{source.Name, v.problems[len(v.problems)-1]})
	}
}

func (v *inventory) addProblem(offsets Range, reason string) {
	v.problems = append(v.problems,
		fmt.Sprintf("%s, offsets %d-%d: %s", v, offsets.Start, offsets.End-1, reason))
}

// inventoriesOf returns an empty inventory for each partition of some topics, in order.
func inventoriesOf(topics ...*Topic) (all []*inventory) {
	for _, topic := range topics {
		for index := range int32(len(topic.Partitions)) {
			all = append(all, &inventory{topic: topic, index: index, was: topic.was.Partition(index)})
		}
	}
	return all
}

func (v *inventory) origin() partitionlog.Origin {
	return partitionlog.Origin{Topic: v.topic.source.Name, TopicID: v.topic.source.ID, Partition: v.index}
}

func (v *inventory) baseline() archive.Baseline {
	return baselineOf(v.topic.source.owner, v.topic.was, v.index)
}

// takeInventory lists the objects of all partitions of some topics and checks their sizes. It reads only the
// records that tiered storage has beyond the cut.
func (r *restore) takeInventory(ctx context.Context, all []*inventory) error {
	listing, err := r.Store.listChunks(ctx, r.ownership.Root)
	if err != nil {
		return err
	}
	done := r.progress.counter("listing partitions", len(all))
	if err := each(ctx, len(all), func(ctx context.Context, i int) error {
		defer done()
		return r.inspect(ctx, all[i])
	}); err != nil {
		return err
	}
	replaced := r.leaveOutReplacements(all)
	if err := r.decideNewer(ctx, all); err != nil {
		return err
	}
	limitAdoption(replaced)
	if err := r.noteLastKept(ctx, all); err != nil {
		return err
	}
	for _, v := range all {
		if v.topic.Tiered {
			r.addSegments(v)
		}
		v.addChunks(r.ownership.Root, listing)
		if v.was.Unsaved != "" {
			v.problems = append(v.problems, fmt.Sprintf("the newest records of %s were not saved (%s), so groups may "+
				"be ahead of them; backup list shows the complete backups", v, v.was.Unsaved))
		}
		slices.SortStableFunc(v.sources, func(a, b chunks.Source) int { return cmp.Compare(a.Start, b.Start) })
	}
	return nil
}

// inspect finds the segments of a partition that may be restored.
func (r *restore) inspect(ctx context.Context, v *inventory) (err error) {
	if !v.topic.Tiered {
		return nil
	}
	backup := v.baseline()
	if r.copiesNewer() && v.topic.cuts != nil && backup.Owner == 0 { // Later clusters have other records.
		backup.Owner, backup.Group, backup.Saved = v.topic.source.owner, math.MaxUint32, math.MaxInt64
	}
	v.found, err = archive.Inspect(ctx, r.Store.prefix.Bucket(), r.ownership, v.origin(), backup)
	// Segments that this cluster has uploaded since it took over the bucket are not part of the restore.
	resumed := r.whole && r.ownership.Cluster == r.Env.Image().ClusterID()
	unwanted := func(id partitionlog.RemoteID) bool {
		return int64(id.End) <= v.was.Start || resumed && id.Owner == r.ownership.Owner
	}
	v.found.Segments = slices.DeleteFunc(v.found.Segments, func(s partitionlog.RemoteSegment) bool {
		return unwanted(s.RemoteID)
	})
	v.found.Unusable = slices.DeleteFunc(v.found.Unusable, func(u archive.Unusable) bool {
		return unwanted(u.RemoteID)
	})
	v.found.Later = slices.DeleteFunc(v.found.Later, func(id partitionlog.RemoteID) bool {
		return resumed && id.Owner == r.ownership.Owner
	})
	if err == nil {
		v.isReplaced, err = r.isReplaced(ctx, v)
	}
	return err
}

func (r *restore) addSegments(v *inventory) {
	end, cut, backup := int64(math.MaxInt64), v.limit(), v.baseline()
	if cut != nil {
		end, backup.Limited, backup.Limit = cut.End, true, protocol.Offset(cut.Stable())
	}
	if adopted := backup.Adopted(v.found.Segments); len(adopted) > 0 && !r.copies && v.topic.adopts() {
		v.adoptedEnd = int64(adopted[len(adopted)-1].End)
	}
	for _, segment := range v.found.Segments {
		source := chunks.SegmentSource(r.ownership.Root, v.origin(), segment)
		if isNewerThan(segment, v.was.Uploads) {
			v.addProblem(source.Range, source.Name+" has newer records than the backup had at these offsets, "+
				"because the cluster has gone back to an older state since")
			continue
		}
		if cut != nil && source.End > cut.Stable() {
			v.leftOut, source.End, source.Open = source.End, min(source.End, end), cut.Open
		}
		if source.Start < source.End {
			v.sources, v.segments = append(v.sources, source), append(v.segments, source.Range)
		}
	}
	v.segments = union(v.segments)
	explained := []Range{{End: v.was.Start}, {End: v.expired}, {Start: end, End: math.MaxInt64}}
	// A trim ends the problem of a lost segment in the newest backup, which the next one replaces.
	if r.opts.Backup != "" && v.topic.was != nil && v.topic.was.SegmentsKept {
		explained[1].Start = v.was.End
	}
	for _, one := range v.found.Unusable {
		switch offsets := (Range{Start: int64(one.Base), End: int64(one.End)}); {
		case offsets.Start >= end && (r.opts.Consistent || v.topic.NewerRecords > 0): // It is left out anyway.
		case one.Damaged:
			v.addProblem(offsets, one.Object+": "+one.Reason)
			explained = append(explained, offsets)
		default:
			v.ignored = append(v.ignored, one.Object)
		}
	}
	for _, gone := range without(v.expectedSegments(), union(v.segments, explained, v.gaps)) {
		promised := !r.whole || v.topic.Covered && !v.mayHaveExpired(gone, r.Env.Now()) || v.isHoleInCut(gone)
		if promised && !v.followsKeptSegments(gone) {
			v.addProblem(gone, "their segments are no longer in the bucket")
		}
	}
}

// followsKeptSegments reports whether some offsets from after the backup may be a gap that retention leaves
// behind the segments which it keeps for backups. Such a gap is below the start of the last backup, or comes
// right after its segments.
func (v *inventory) followsKeptSegments(gone Range) bool {
	last := v.lastKept
	if last == nil || gone.Start < keptOffsets(v.was).End {
		return false
	}
	if gone.End <= last.Start {
		return true
	}
	isKept := max(gone.Start, last.Start) < min(gone.End, last.End)
	hasRemains := slices.ContainsFunc(v.found.Unusable, func(u archive.Unusable) bool {
		return int64(u.Base) < gone.End && int64(u.End) > gone.Start
	})
	followsNewer := slices.ContainsFunc(v.found.Segments, func(s partitionlog.RemoteSegment) bool {
		return int64(s.Base) >= last.End && int64(s.End) <= gone.Start
	})
	return !isKept && !hasRemains && !followsNewer
}

// isHoleInCut reports whether some offsets of the cut are gone although earlier ones are not, which no
// deletion explains. Apart from that, a new cluster takes what there is of a topic that is not covered.
func (v *inventory) isHoleInCut(gone Range) bool {
	cut := v.cutInBackup()
	return cut != nil && gone.Start < cut.End && len(v.segments) > 0 && gone.Start > v.segments[0].Start
}

// adopts reports whether the partition takes over a source where it is. The records of others are copied.
func (v *inventory) adopts(source *chunks.Source) bool {
	return source.Chunk == nil && int64(source.Segment.End) <= v.adoptedEnd
}

// expectedSegments returns the offsets that only segments can bring back: those that were uploaded at the
// time of the backup, and those between them and the last segment.
func (v *inventory) expectedSegments() (expected []Range) {
	if v.was.Uploads != nil {
		expected = v.was.Uploads.Ranges
	}
	if len(v.segments) == 0 {
		return expected
	}
	since := Range{Start: v.segments[0].Start, End: v.segments[len(v.segments)-1].End}
	switch records := v.was.Records; {
	case records != nil:
		since.Start = records.End
	case len(expected) > 0:
		since.Start = expected[len(expected)-1].End
	}
	return union(expected, []Range{since})
}

// mayHaveExpired reports whether retention can have removed the segments with some offsets since the backup.
func (v *inventory) mayHaveExpired(gone Range, now time.Time) bool {
	configs := manifest.Configs{}
	maps.Copy(configs, v.topic.was.Inherited)
	maps.Copy(configs, v.topic.configs)
	retention := retentionOf(kafkaconfig.Layers{Topic: configs})
	tooOld := func(timestamp int64) bool {
		return retention.RetentionMs >= 0 && now.UnixMilli()-timestamp > retention.RetentionMs
	}
	switch uploads := v.was.Uploads; {
	case v.topic.was.CoveredAsTail:
		return !v.topic.was.SegmentsKept || gone.Start >= min(v.was.End, uploadedEnd(v.was))
	case uploads == nil || v.topic.was.SegmentsKept && gone.Start < keptOffsets(v.was).End:
		return false
	case len(v.segments) == 0:
		return tooOld(uploads.MaxTimestamp)
	default:
		return gone.End <= v.segments[0].Start && (retention.RetentionBytes >= 0 || tooOld(uploads.FirstTimestamp))
	}
}

// retentionOf returns the configs of the log of a topic once its restore is complete.
func retentionOf(layers kafkaconfig.Layers) partitionlog.Config {
	layers.Topic = maps.Clone(layers.Topic)
	delete(layers.Topic, kafkaconfig.RestorePending)
	return kafkaconfig.EffectiveTopic(layers).Log
}

// addChunks adds the records of the backup that follow the adopted segments.
func (v *inventory) addChunks(root string, listing chunkListing) {
	records, from := v.was.Records, v.adoptedEnd
	if records == nil {
		return
	}
	v.saved = union([]Range{{Start: max(records.Start, from), End: records.End}})
	for _, chunk := range records.Chunks {
		source := chunks.ChunkSource(root, v.origin(), chunk)
		switch bytes, has := listing[source.Name]; {
		case chunk.End <= max(v.was.Start, from) || len(without([]Range{source.Range}, v.segments)) == 0:
		case !has:
			v.markLost(&source, source.Name+" is missing")
		case bytes != chunk.Bytes:
			v.markLost(&source, fmt.Sprintf("%s has %d bytes instead of %d", source.Name, bytes, chunk.Bytes))
		default:
			v.sources = append(v.sources, source)
		}
	}
}

// summarize puts the offsets and problems of all partitions into the report. live has the restored partitions
// in the order of the inventories, or is nil.
func (r *restore) summarize(live []*extent) {
	r.report.Problems, r.report.Ignored = nil, nil
	for _, topic := range r.report.Topics {
		problem := "transactions may be in the backup only in part (" + topic.inconsistent + "); backup list " +
			"shows the complete backups"
		if topic.inconsistent != "" && !slices.Contains(r.report.Problems, problem) {
			r.report.Problems = append(r.report.Problems, problem)
		}
	}
	for i, v := range r.inventories {
		var now *extent
		if live != nil {
			now = live[i]
		}
		v.topic.Partitions[v.index] = v.offsets(now)
		r.report.Problems = append(r.report.Problems, v.problems...)
		r.report.Ignored = append(r.report.Ignored, v.ignored...)
	}
}
