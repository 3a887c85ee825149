package chunks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
)

// load appends the records of a source. Each batch names its offset and is refused at any other, so the end
// of the log is all that a repeated or concurrent request needs to know.
func (l *Leader) load(ctx context.Context, r *Load) error {
	led, err := l.open(r.Partition)
	if err != nil {
		return err
	}
	a := &appender{replica: led.replica, next: led.view.End(), end: protocol.Offset(r.Range.End)}
	source, pending := r.Source, led.replica.Config().RestorePending
	loaded := min(a.next, a.end)
	switch {
	case source == nil && !pending:
		return nil
	case source == nil:
		return a.finish(ctx, protocol.Offset(r.Range.Start), protocol.Offset(r.Next))
	case source.Chunk != nil && source.Chunk.Last.Offset < int64(loaded):
		return led.checkLoaded(source, source.Chunk.Last)
	case !pending && a.next < a.end:
		return errSkipped(source)
	}
	if _, err := l.prefix.Root(ctx); err != nil { // a folder that is not shared must not look like lost objects
		return bucketError{err}
	}
	var refused error
	err = source.Read(ctx, l.prefix.Bucket(), r.Range.Start, func(batches []batch.Batch) error {
		batches = slices.DeleteFunc(batches, func(b batch.Batch) bool {
			return int64(b.NextOffset()) <= r.Range.Start
		})
		if len(batches) > 0 && batches[0].NextOffset() <= loaded && source.Chunk == nil {
			refused = led.checkLoaded(source, fingerprintOf(batches[0]))
		}
		if refused == nil {
			refused = a.appendAll(ctx, batches)
		}
		return refused
	})
	if err != nil && refused == nil && !errors.Is(err, ErrUnusable) {
		return bucketError{err}
	}
	return err
}

// checkLoaded verifies that an earlier attempt, whose log end is past a batch of source, did not skip that
// batch.
func (l *leaderLog) checkLoaded(source *Source, one manifest.Fingerprint) error {
	if lacks, err := l.lacks(one); !lacks || err != nil {
		return err
	}
	return errSkipped(source)
}

func errSkipped(source *Source) error {
	return fmt.Errorf("%s %w: an earlier attempt has gone on without it; delete the topic to begin anew",
		source.Name, ErrUnusable)
}

// appender proposes batches to a partition, many at a time.
type appender struct {
	replica   *partition.Replica
	next, end protocol.Offset // the offset after what is queued, and the one at which loading stops
	forked    bool            // the records of the original are complete
	queued    []any
}

// appendAll returns when the batches that the log lacks are committed.
func (a *appender) appendAll(ctx context.Context, batches []batch.Batch) (err error) {
	for _, one := range batches {
		if one.NextOffset() <= a.next || max(one.BaseOffset(), a.next) >= a.end {
			continue
		}
		// A restore up to a time may end inside a batch, and a tiered partition may begin inside one.
		if one.BaseOffset() < a.next || one.NextOffset() > a.end {
			if one, err = one.Slice(max(one.BaseOffset(), a.next), min(one.NextOffset(), a.end)); err != nil {
				return err
			}
		}
		if err := a.skipTo(ctx, one.BaseOffset()); err != nil {
			return err
		}
		if err := a.append(ctx, one); err != nil {
			return err
		}
	}
	return a.flush(ctx)
}

// finish moves the start of the log to start, and its end to next. The log forks from its original at a.end,
// so consumers that have read further are told of a truncation there.
func (a *appender) finish(ctx context.Context, start, next protocol.Offset) error {
	if err := a.skipTo(ctx, a.end); err != nil {
		return err
	}
	a.forked = true
	if err := a.skipTo(ctx, next); err != nil {
		return err
	}
	a.queued = append(a.queued, partition.DeleteRecords{Offset: start})
	return a.flush(ctx)
}

// skipTo fills the gap up to offset with empty batches, as compaction does.
func (a *appender) skipTo(ctx context.Context, offset protocol.Offset) error {
	for a.next < offset {
		last := a.next + min(offset-a.next, math.MaxInt32) - 1
		if err := a.append(ctx, batch.Filler(a.next, last, 0)); err != nil {
			return err
		}
	}
	return nil
}

func (a *appender) append(ctx context.Context, one batch.Batch) error {
	a.next = one.NextOffset()
	one.SetPlace(one.BaseOffset())
	a.queued = append(a.queued, partition.AppendCopied{Batch: one, During: image.Restoring, Forked: a.forked})
	if len(a.queued) < maxProposals {
		return nil
	}
	return a.flush(ctx)
}

// flush proposes what is queued, and waits for all answers.
func (a *appender) flush(ctx context.Context) (err error) {
	answers := make(chan error, len(a.queued))
	replyTo := kit.AddressFor("restore", func(message any) { answers <- message.(group.Proposed).Err })
	for _, request := range a.queued {
		group.Call(a.replica.Core, 0, group.Propose{Request: request, ReplyTo: replyTo, Group: a.replica.Group})
	}
	for range a.queued {
		select {
		case refused := <-answers:
			err = cmp.Or(err, refused)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	a.queued = nil
	return err
}
