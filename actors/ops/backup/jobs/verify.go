package jobs

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Verify rehearses the restore of a backup, "" for the newest. It reads every object that the restore would
// use and compares all checksums. It writes nothing, and works whoever owns the bucket.
func (n *Node) Verify(ctx context.Context, backup string, progress Progress) (*Report, error) {
	r, err := n.newRestore(ctx, RestoreOptions{Backup: backup}, progress)
	if err != nil {
		return nil, err
	}
	r.report.State = Verified
	p := r.newPlanner(n.Env.Image())
	p.image = image.New() // the topics of this cluster do not decide which ones a new cluster would get
	skipped, err := r.choose(ctx, r.opts.Backup, p)
	if err == nil && r.report.Backup == nil && r.opts.Backup != None {
		err = fmt.Errorf("%s has no backup", r.Store)
	}
	if err == nil {
		err = r.planTopics(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	if err := r.skipExpired(ctx); err != nil {
		return nil, err
	}
	if err := r.takeInventory(ctx, r.inventories); err != nil {
		return nil, err
	}
	if err := r.readSources(ctx); err != nil {
		return nil, err
	}
	r.summarize(nil)
	for _, problem := range skipped {
		r.report.Problems = append(r.report.Problems, problem.Error())
	}
	if r.report.Backup != nil && len(r.report.Problems) > 0 {
		if _, err := r.Store.read(ctx, p.object); err != nil {
			return nil, fmt.Errorf("newer backups may have replaced this one while it was verified: %w", err)
		}
	}
	return r.report, nil
}

// skipExpired stops expecting the segments that this cluster has deleted on purpose since the backup.
func (r *restore) skipExpired(ctx context.Context) error {
	i, live := r.Env.Image(), map[*inventory]*extent{}
	var extents []*extent
	for _, v := range r.inventories {
		topic := i.TopicByID(image.TopicID(v.topic.ID))
		if v.topic.Tiered && topic != nil && int(v.index) < len(topic.Partitions) {
			live[v] = &extent{topic: topic, index: v.index}
			extents = append(extents, live[v])
		}
	}
	_, err := r.askLeaders(ctx, extents, queryTimeout, r.measureAt, func(int) {})
	for v, e := range live {
		v.expired = e.start
	}
	return err
}

// readSources reads all objects of the inventories, and notes those that cannot be used.
func (r *restore) readSources(ctx context.Context) error {
	type check struct {
		of     *inventory
		source *chunks.Source
		err    error
	}
	var checks []check
	for _, v := range r.inventories {
		for i := range v.sources {
			checks = append(checks, check{of: v, source: &v.sources[i]})
		}
	}
	done := r.progress.counter("reading objects with records", len(checks))
	err := eachOf(ctx, len(checks), maxParallelReads, func(ctx context.Context, i int) error {
		defer done()
		c := &checks[i]
		c.err = c.source.Read(ctx, r.Store.prefix.Bucket(), 0, func([]batch.Batch) error { return nil })
		if errors.Is(c.err, chunks.ErrUnusable) {
			return nil
		}
		return c.err
	})
	for _, c := range checks {
		if c.err == nil {
			r.report.ReadBytes += c.source.Bytes
			continue
		}
		if c.of.markLost(c.source, c.err.Error()); c.source.Chunk != nil {
			r.report.DamagedChunks = append(r.report.DamagedChunks, c.source.Name)
		}
	}
	return err
}
