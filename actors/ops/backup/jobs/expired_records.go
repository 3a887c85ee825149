package jobs

import (
	"context"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/protocol/batch"
)

// noteExpired names in the plan the topics whose oldest object has only expired records.
func (r *restore) noteExpired(layers kafkaconfig.Layers) {
	var names []string
	r.keptSince = map[*inventory]int64{}
	for _, v := range r.inventories {
		layers.Topic = v.topic.configs
		retention, oldest := retentionOf(layers).RetentionMs, v.oldestSource()
		if retention < 0 || oldest == nil {
			continue
		}
		if r.keptSince[v] = r.Env.Now().UnixMilli() - retention; oldest.MaxTimestamp < r.keptSince[v] {
			names = append(names, v.topic.Name)
		}
	}
	r.noteNames(slices.Compact(names), "These topics have records older than their retention.ms, so their "+
		"retention is suspended until chronik-server cluster acknowledge: %s.")
}

// oldestSource returns the first object that has a timestamp, or nil. A segment of skipped offsets has none.
func (v *inventory) oldestSource() *chunks.Source {
	at := slices.IndexFunc(v.sources, func(s chunks.Source) bool { return s.MaxTimestamp >= 0 })
	if at < 0 {
		return nil
	}
	return &v.sources[at]
}

// suspendRetention keeps the restored records that are beyond retention.ms. It precedes the creation of the
// topics, so every node that has one also has its report.
func (r *restore) suspendRetention(ctx context.Context) error {
	names := make([]string, len(r.inventories))
	if err := each(ctx, len(names), func(ctx context.Context, i int) error {
		if r.hasExpired(ctx, r.inventories[i]) {
			names[i] = r.inventories[i].topic.Name
		}
		return ctx.Err()
	}); err != nil {
		return err
	}
	names = slices.Compact(slices.DeleteFunc(names, func(name string) bool { return name == "" }))
	var changes []change
	for _, text := range image.RetentionReports(names, "restored records are older than retention.ms") {
		changes = append(changes, change{what: "expired records", request: controller.ReportLoss(text)})
	}
	return r.apply(ctx, "suspending retention", changes)
}

// hasExpired looks into the oldest chunk, whose records may be loaded into several segments that expire one
// by one. If the bucket does not answer, they count as expired.
func (r *restore) hasExpired(ctx context.Context, v *inventory) (expired bool) {
	since, isLimited := r.keptSince[v]
	if !isLimited {
		return false
	}
	oldest := v.oldestSource()
	if oldest.MaxTimestamp < since || oldest.Chunk == nil {
		return oldest.MaxTimestamp < since
	}
	err := oldest.Read(ctx, r.Store.prefix.Bucket(), oldest.Start, func(batches []batch.Batch) error {
		expired = expired || slices.ContainsFunc(batches, func(b batch.Batch) bool {
			return b.MaxTimestamp() >= 0 && b.MaxTimestamp() < since
		})
		return nil
	})
	return expired || err != nil && !errors.Is(err, chunks.ErrUnusable)
}
