package jobs

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
)

// loadRecords has the leaders of the new partitions copy their records from the bucket.
func (r *restore) loadRecords(ctx context.Context) error {
	var loading []*inventory
	objects := 0
	for _, v := range r.inventories {
		if v.topic.loads() {
			loading, objects = append(loading, v), objects+len(v.sources)
		}
	}
	done := r.progress.counter("loading objects with records", objects)
	err := each(ctx, len(loading), func(ctx context.Context, i int) error {
		return r.load(ctx, loading[i], done)
	})
	r.summarize(nil)
	return err
}

// load copies the records of one partition, and then gives its log the start and the end of the original.
func (r *restore) load(ctx context.Context, v *inventory, done func()) error {
	p := chunks.Partition{Topic: v.topic.ID, Index: v.index}
	send := func(source *chunks.Source) error {
		offsets := v.offsets(nil)
		load := chunks.Load{Partition: p, Source: source, Range: Range{Start: offsets.Start, End: offsets.End}}
		response, err := r.callLeader(ctx, p, chunks.Request{Load: &load}, stallTimeout)
		if err != nil {
			return fmt.Errorf("load the records of %s: %w", v, err)
		}
		if response.Unusable != "" {
			v.markLost(source, response.Unusable)
		}
		return r.checkProblems(v.problems)
	}
	for i := range v.sources {
		if source := &v.sources[i]; !v.adopts(source) {
			if err := send(source); err != nil {
				return err
			}
		}
		done()
	}
	return send(nil)
}
