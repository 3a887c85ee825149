package jobs

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/protocol/batch"
)

// chooseUntil returns the version that shows best what a topic was at a time, cut at that time. Of several
// topics that had the name, it takes the one of the next backup, or else the newest one that had records by
// then. A later topic may have only some of them, if it comes from a restore up to an earlier time.
func (r *restore) chooseUntil(ctx context.Context, all []*version) (*version, error) {
	name, first := all[0].topic.Name, all[0]
	for _, v := range all {
		if v.summary != nil && !v.summary.Time.Before(r.opts.Until) {
			first = v
		}
	}
	for {
		var same, others []*version
		for _, v := range all {
			if v.topic.source.ID == first.topic.source.ID {
				same = append(same, v)
			} else {
				others = append(others, v)
			}
		}
		if best, err := r.bestUntil(ctx, same); best != nil || err != nil {
			return best, err
		}
		if len(others) == 0 {
			return nil, fmt.Errorf("the bucket has no record of topic %s up to %s", name,
				r.opts.Until.UTC().Format(time.RFC3339))
		}
		all, first = others, others[0]
	}
}

// bestUntil compares the versions of one topic, and returns nil if none has a record up to the time. A backup
// from before the time lacks the last records, and a later one what was deleted or compacted since. So it
// takes the later backup with the fewest problems and the most offsets, unless the last earlier one has all
// of those.
func (r *restore) bestUntil(ctx context.Context, versions []*version) (best *version, err error) {
	var most int64
	var fewest int
	for _, v := range versions {
		offsets, problems, err := r.cutVersion(ctx, v)
		if err != nil {
			return nil, err
		}
		earlier := v.summary != nil && v.summary.Time.Before(r.opts.Until)
		better := best == nil || problems < fewest || problems == fewest && offsets >= most
		if earlier && best != nil && !(better && v.includes(best)) {
			if fewest > 0 || !best.includes(v) {
				r.note("Backup %s is from before that time, and has records of %s that later backups lack; "+
					"--backup chooses it.", path.Base(v.object), v.topic.Name)
			}
			break
		}
		if better && (offsets > 0 || problems > 0) {
			best, most, fewest = v, offsets, problems
		}
		if earlier && best != nil {
			break
		}
	}
	return best, nil
}

// includes reports whether v has all offsets of other. Both versions must have their inventories.
func (v *version) includes(other *version) bool {
	for index, one := range other.inventories {
		wanted, has := one.offsets(nil), Partition{}
		if index < len(v.inventories) {
			has = v.inventories[index].offsets(nil)
		}
		if wanted.Start < wanted.End && (has.Start > wanted.Start || has.End < wanted.End) {
			return false
		}
	}
	return true
}

// cutVersion takes the inventory of a version, and drops its records after RestoreOptions.Until.
func (r *restore) cutVersion(ctx context.Context, v *version) (offsets int64, problems int, err error) {
	if err := r.inspectVersion(ctx, v); err != nil {
		return 0, 0, err
	}
	err = eachOf(ctx, len(v.inventories), maxParallelReads, func(ctx context.Context, i int) error {
		return r.cut(ctx, v.inventories[i])
	})
	for _, one := range v.inventories {
		p := one.offsets(nil)
		there, _ := p.Counts()
		offsets, problems = offsets+there, problems+len(one.problems)
	}
	return offsets, problems, err
}

// cut ends a partition before its first record that is later than the time, where a consumer that seeks to a
// time would begin.
func (r *restore) cut(ctx context.Context, v *inventory) error {
	for at := 0; at < len(v.sources); at++ {
		end, err := r.firstLater(ctx, &v.sources[at], v.was.Start)
		switch {
		case errors.Is(err, chunks.ErrUnusable):
			v.markLost(&v.sources[at], err.Error())
			end = max(v.sources[at].Start, v.was.Start)
		case err != nil:
			return err
		case end < 0:
			continue
		}
		later := []Range{{Start: end, End: math.MaxInt64}}
		v.segments, v.saved, v.was.End = without(v.segments, later), without(v.saved, later), end
		v.sources = slices.DeleteFunc(v.sources, func(s chunks.Source) bool { return s.Start >= end })
		if records := v.was.Records; records != nil && v.was.Start < end && end < records.Mapped {
			v.addProblem(Range{Start: v.was.Start, End: end},
				"compaction may have removed values of that time before they were backed up")
		}
		return nil
	}
	return nil
}

// firstLater returns the offset of the first record of a source, from an offset on, that is later than the
// time; -1 if there is none.
func (r *restore) firstLater(ctx context.Context, source *chunks.Source, from int64) (int64, error) {
	until, found := r.opts.Until.UnixMilli(), int64(-1)
	if source.MaxTimestamp <= until {
		return found, nil
	}
	key := fmt.Sprint(source.Name, " ", max(from, source.Start))
	if known, is := r.cuts.Load(key); is {
		return known.(int64), nil
	}
	err := source.Read(ctx, r.Store.prefix.Bucket(), from, func(batches []batch.Batch) (err error) {
		for i := 0; i < len(batches) && found < 0 && err == nil; i++ {
			if batches[i].MaxTimestamp() > until {
				err = batches[i].Read(0, func(record *batch.Record) bool {
					if int64(record.Offset) >= from && record.Timestamp > until {
						found = int64(record.Offset)
					}
					return found < 0
				})
			}
		}
		return err
	})
	if err == nil {
		r.cuts.Store(key, found)
	}
	return found, err
}
