package jobs

import (
	"context"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
)

// loadRecords has the leaders of the new partitions copy their records from the bucket. Then it gives each
// log its start and its end. No record can be added after that, so it waits until all partitions are loaded.
func (r *restore) loadRecords(ctx context.Context) error {
	defer r.summarize(nil)
	var loading []*inventory
	objects := 0
	for _, v := range r.inventories {
		if v.topic.loads() {
			loading, objects = append(loading, v), objects+len(v.sources)
		}
	}
	done := r.progress.counter("loading objects with records", objects)
	if err := each(ctx, len(loading), func(ctx context.Context, i int) error {
		for at := range loading[i].sources {
			if source := &loading[i].sources[at]; !loading[i].adopts(source) {
				if err := r.load(ctx, loading[i], source); err != nil {
					return err
				}
			}
			done()
		}
		return nil
	}); err != nil {
		return err
	}
	done = r.progress.counter("setting the offsets of partitions", len(loading))
	return each(ctx, len(loading), func(ctx context.Context, i int) error {
		defer done()
		return r.load(ctx, loading[i], nil)
	})
}

// load sends a chunks.Load to the leader of a partition.
func (r *restore) load(ctx context.Context, v *inventory, source *chunks.Source) error {
	p, offsets := chunks.Partition{Topic: v.topic.ID, Index: v.index}, v.offsets(nil)
	load := chunks.Load{
		Partition: p, Source: source, Range: Range{Start: offsets.Start, End: offsets.End}, Next: offsets.Next,
	}
	response, err := r.callLeader(ctx, p, chunks.Request{Load: &load}, stallTimeout)
	if err != nil {
		return fmt.Errorf("load the records of %s: %w", v, err)
	}
	if response.Unusable != "" {
		v.markLost(source, response.Unusable)
	}
	return r.checkProblems(v.problems)
}
