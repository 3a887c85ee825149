package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// Tiered storage goes on uploading after a backup. Records that are in no transaction can be added to the cut
// without harm: to a group they are input that it has not read yet, or output that it may write again. A
// transaction among them would come back without its records in other partitions, and without its offsets.
// So unless the operator decides otherwise, a topic gets its newer records only if none is in a transaction.

// newerRecords describes the committed records of tiered storage that a cut lacks.
type newerRecords struct {
	count         int64
	transactional bool
}

func (n newerRecords) plus(other newerRecords) newerRecords {
	return newerRecords{n.count + other.count, n.transactional || other.transactional}
}

// cutInBackup returns the cut of the partition, or nil.
func (v *inventory) cutInBackup() *manifest.Cut {
	if v.topic.cuts == nil {
		return nil
	}
	return v.topic.cuts[v.index]
}

// limit returns the cut at which the restored partition ends, and nil if it takes all that the bucket has.
func (v *inventory) limit() *manifest.Cut {
	if !v.topic.atCut {
		return nil
	}
	return v.cutInBackup()
}

// copiesNewer reports whether single topics are to get all that the cluster of a named backup has uploaded.
func (r *restore) copiesNewer() bool {
	return len(r.opts.Topics) > 0 && r.opts.Newest && r.opts.Backup != "" && r.opts.Backup != None
}

// decideNewer decides which topics end at their cuts. all has every partition of its topics.
func (r *restore) decideNewer(ctx context.Context, all []*inventory) error {
	takesAll := r.opts.Newest || !r.opts.Until.IsZero() || r.report.State == Verified
	if !takesAll {
		done := r.progress.counter("counting records from after the backup", len(all))
		if err := eachOf(ctx, len(all), maxParallelReads, func(ctx context.Context, i int) error {
			defer done()
			return r.countNewer(ctx, all[i])
		}); err != nil {
			return err
		}
	}
	newer := map[*Topic]newerRecords{}
	for _, v := range all {
		newer[v.topic] = newer[v.topic].plus(v.newer)
	}
	for _, v := range all {
		if v.index == 0 {
			if err := r.decideTopic(v.topic, newer[v.topic], takesAll); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *restore) decideTopic(topic *Topic, newer newerRecords, takesAll bool) error {
	if r.opts.Consistent && topic.cuts == nil && (topic.Tiered || topic.Covered) {
		return fmt.Errorf("--consistent needs a backup that is one cut, and topic %s would not come from one; "+
			"backup list shows which are", topic.Name)
	}
	if topic.cuts == nil || !topic.Tiered {
		topic.NewerRestored = topic.Tiered
		return nil
	}
	// Without newer records the cut holds too, against those that the old cluster is still uploading.
	harmless := newer.count > 0 && (!newer.transactional || planted.AdoptNewerSegments)
	topic.atCut = r.opts.Consistent || !takesAll && !harmless
	if atCut, begun := r.begunAtCut(topic); begun {
		if atCut && r.opts.Newest || !atCut && r.opts.Consistent {
			return fmt.Errorf("the restore of topic %s was begun with another choice of --consistent or --newest; "+
				"go on with it without either, or delete the restored topics first", topic.Name)
		}
		topic.atCut = atCut
	}
	topic.NewerRecords, topic.NewerRestored = newer.count, !topic.atCut
	if !topic.atCut || r.whole && !topic.adopts() { // The segments of the audit log are copied.
		return nil
	}
	topic.configs[kafkaconfig.RemoteRestored] += atCutSuffix
	return nil
}

// begunAtCut returns what an interrupted restore has decided for a topic, if it has created the topic.
func (r *restore) begunAtCut(topic *Topic) (atCut, begun bool) {
	created := r.Env.Image().TopicByID(image.TopicID(topic.ID))
	switch {
	case created == nil:
		return false, false
	case r.adoptsSegments():
		return strings.HasSuffix(created.Configs[kafkaconfig.RemoteRestored], atCutSuffix), true
	}
	pending, is := pendingOf(created) // Otherwise this is the original, next to which a copy is restored.
	return pending.atCut, is
}

// countNewer reads the segments of a partition that reach beyond its cut.
func (r *restore) countNewer(ctx context.Context, v *inventory) error {
	cut := v.cutInBackup()
	if cut == nil {
		return nil
	}
	from := max(v.was.Start, cut.Stable())
	for _, segment := range v.found.Segments {
		source := chunks.SegmentSource(r.ownership.Root, v.origin(), segment)
		if source.End <= from {
			continue
		}
		key := fmt.Sprint(source.Name, " ", from, " ", *cut)
		counted, known := r.counted.Load(key)
		if !known {
			count, transactional, err := source.Newer(ctx, r.Store.prefix.Bucket(), from, cut)
			switch counted = (newerRecords{count, transactional}); {
			case err == nil:
				r.counted.Store(key, counted)
			case !errors.Is(err, chunks.ErrUnusable):
				return err
			default: // It may have transactions, and has at most a record for each offset.
				if counted = (newerRecords{source.End - max(from, source.Start), true}); !r.opts.Consistent {
					v.addProblem(source.Range, err.Error())
				}
			}
		}
		v.newer, from = v.newer.plus(counted.(newerRecords)), source.End
	}
	return nil
}

// noteCut says in which respects the restored topics are not the cut of a backup, and what is left out.
func (r *restore) noteCut() {
	var restored, leftOut, uncut []string
	for _, topic := range r.report.Topics {
		counted := fmt.Sprintf("%d of %s", topic.NewerRecords, topic.Name)
		switch {
		case topic.cuts == nil && topic.inconsistent == "" && (topic.Tiered || topic.Covered):
			uncut = append(uncut, topic.Name)
		case topic.NewerRecords > 0 && topic.NewerRestored:
			restored = append(restored, counted)
		case topic.NewerRecords > 0:
			leftOut = append(leftOut, counted)
		}
	}
	r.noteNames(restored, "Tiered storage has records from after the backup, and they are restored: %s. "+
		"--consistent leaves them out.")
	r.noteNames(leftOut, "Tiered storage has records from after the backup, and they are left out for a "+
		"consistent state: %s. They stay in the bucket. --newest restores them, also later with --topic NAME "+
		"--as COPY and the same --backup.")
	r.noteOutsideCut()
	tiered := slices.ContainsFunc(r.report.Topics, func(t *Topic) bool { return t.NewerRestored })
	torn := slices.ContainsFunc(r.inventories, func(v *inventory) bool { // An interrupted restore had --newest.
		return v.newer.transactional && v.topic.NewerRestored
	})
	switch {
	case !r.opts.Until.IsZero():
		r.note("--until goes by the timestamps in each partition, so a transaction may come back in part.")
		if backup := r.report.Backup; backup != nil && backup.Time.Before(r.opts.Until) {
			r.note("Backup %s is older than that time, and lacks what was written in between. If the topics still "+
				"exist, run chronik-server backup and restore again.", backup.Name)
		}
	case len(uncut) > 0:
		r.note("These topics come from no backup, or from one of an earlier version, so transactions may come "+
			"back in part: %s.", named(uncut))
	case r.opts.Newest && tiered || torn:
		r.note("With --newest, transactions from after the backup may come back in part, and their input is " +
			"processed again.")
	}
}

// noteOutsideCut names the records that one cut does not account for.
func (r *restore) noteOutsideCut() {
	var leaderless, later []string
	backups := map[string]bool{}
	for _, v := range r.inventories {
		backups[v.topic.Backup] = true
		if v.topic.Tiered && v.topic.cuts != nil && v.cutInBackup() == nil {
			leaderless = append(leaderless, v.String())
		}
		var ranges []Range
		for _, id := range v.found.Later {
			ranges = append(ranges, Range{Start: int64(id.Base), End: int64(id.End)})
		}
		offsets := int64(0)
		for _, uploaded := range union(ranges) {
			offsets += uploaded.End - uploaded.Start
		}
		if offsets > 0 {
			later = append(later, fmt.Sprintf("%d of %s", offsets, v))
		}
	}
	if len(later) > 0 && !r.copiesNewer() { // The operator has asked for the records of that backup's cluster.
		r.note("Tiered storage has offsets that were uploaded after a restore or an unclean recovery which came "+
			"after the backup: %s. They do not continue the backup, so they are left out and stay in the bucket. "+
			"A newer backup or --backup none restores them.", named(later))
	}
	r.noteNames(leaderless, "These partitions had no leader at the cut and get all their tiered records, "+
		"so transactions may come back in part: %s.")
	if len(backups) > 1 {
		r.note("The topics come from different backups, so transactions may come back in part; " +
			"--backup chooses one.")
	}
}
