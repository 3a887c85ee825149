package partitionlog

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/wal"
)

// TestTruncatedLogsAgreeWithPlainLogs adds truncations to the histories of TestSharedLogsAgreeWithPlainLogs.
func TestTruncatedLogsAgreeWithPlainLogs(t *testing.T) {
	seeds, seen, ran := *sharedSeeds, map[string]int{}, uint64(0)
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			ran++
			n := newModelNode(t, seed)
			n.seen = seen
			for range 5 {
				must(t, n.play(10+n.rng.IntN(150)))
				must(t, n.replicas[n.rng.IntN(len(n.replicas))].truncate())
			}
			must(t, n.run(100))
		})
	}
	t.Logf("seen: %v", seen)
	for _, what := range []string{
		"truncated in a closed segment", "truncated in a shared range", "truncated with an open transaction",
		"truncated below the start", "compacted beyond the end", "crash within a truncation",
	} {
		if ran == seeds && seen[what] == 0 {
			t.Errorf("the histories never came to: %s", what)
		}
	}
}

// truncate freezes the replica, and gives it a new group with a random end.
func (r *modelReplica) truncate() error {
	r.dieIn = 0
	if err := errors.Join(r.replicate(), r.sync(), r.apply(r.last())); err != nil {
		return err
	}
	if r.config.Compact && r.rng.IntN(2) == 0 {
		r.checkpointNow()
		r.sortAll()
		r.checkpointNow()
		if err := errors.Join(r.compact(), r.compact()); err != nil {
			return err
		}
	}
	target := r.entries[r.last()-r.rng.Uint64N(1+(r.last()-r.since)>>r.rng.IntN(3))].view
	t := Truncation{End: target.End()}
	target.EachOpen(func(id int64, first protocol.Offset) { t.Open = append(t.Open, AbortedTransaction{id, first}) })
	if end := r.log.TruncationPoint(t); end < t.End {
		t = Truncation{End: end}
		r.seen["compacted beyond the end"]++
	}
	if r.rng.IntN(2) == 0 {
		if err := errors.Join(r.rebuild(), r.apply(r.last())); err != nil {
			return err
		}
	}
	before := r.log.View()
	r.dieIn = r.rng.IntN(60) - 45
	state, err := r.log.Truncated(t)
	if r.dieIn = 0; r.dead {
		r.seen["crash within a truncation"]++
		return r.crash()
	} else if err != nil {
		return err
	}
	r.count("truncated in a closed segment", t.End > before.start && t.End < before.segments[len(before.segments)-1].base)
	r.count("truncated in a shared range", before.segments[max(0, before.find(t.End))].sharedRanges().Holding(t.End) != nil)
	r.count("truncated with an open transaction", len(t.Open) > 0)
	r.count("truncated below the start", t.End < before.start)
	return r.adoptTruncated(state, t.End)
}

func (r *modelReplica) adoptTruncated(state State, end protocol.Offset) error {
	start := min(r.plain.View().Start(), end)
	r.batches = slices.DeleteFunc(r.batches, func(b batch.Batch) bool { return b.BaseOffset() >= end })
	r.plain = openLog(r.t, newMem(r.t), r.plain.config, nil, Boot)
	if err := errors.Join(r.plain.Append(r.batches), r.plain.AdvanceStart(start)); err != nil {
		return err
	}
	r.epoch, r.group, r.since = r.epoch+epochStride, r.group+groupStride, r.last()+1
	r.entries = append(r.entries, committedEntry{Entry: wal.Entry{Term: uint64(r.epoch), Index: r.since}})
	err := r.wal.Append([]wal.Update{
		{Group: r.group, Checkpoint: &wal.Checkpoint{Index: r.since, Term: uint64(r.epoch), Machine: state}},
		{Group: r.group - groupStride, Remove: true},
	})
	if r.written = r.since; err == nil {
		err = r.rebuild()
	}
	if err != nil {
		return err
	}
	// Only the readers of records that are gone may fail.
	r.views, r.regions = nil, slices.DeleteFunc(r.regions, func(held heldRegion) bool {
		whole := wholeBatches(held.data)
		isKept := len(slices.Concat(whole...)) == len(held.data) && whole[len(whole)-1].NextOffset() <= end
		if !isKept {
			held.Release()
		}
		return !isKept
	})
	if got, want := r.log.View().LastStable(), r.plain.View().LastStable(); got != want {
		return fmt.Errorf("got the last stable offset %d after a truncation at %d, want %d", got, end, want)
	}
	r.plain.producers.table, r.plain.producers.open = new(r.log.producers.table.Clone()), r.log.producers.open
	if start == end { // The epochs of deleted records are forgotten.
		r.plain.epochs = r.log.epochs
	}
	r.plain.publish()
	r.entries[r.since].view, r.entries[r.since].producers = r.plain.View(), new(r.plain.producers.table.Clone())
	if r.rng.IntN(3) == 0 {
		if err := r.crash(); err != nil {
			return err
		}
	}
	return r.compare()
}

// The checkpoint of a log that has only segment files names no topic. It has to once it has inline producers.
func TestASortedLogOpensAfterATruncationInsideATransaction(t *testing.T) {
	fs, config := newMem(t), smallConfig()
	config.TopicID = [16]byte{7}
	l := openLog(t, fs, config, nil, Boot)
	must(t, l.Append([]batch.Batch{inTransaction(0, 5, 2), endOf(2, 5, true)}))
	state, err := l.Truncated(Truncation{End: 2, Open: []AbortedTransaction{{5, 0}}})
	must(t, err)
	l.Close()
	if v := openLog(t, fs, config, state, Boot).View(); v.End() != 2 || v.LastStable() != 0 {
		t.Errorf("got the end %d and the last stable offset %d, want 2 and 0", v.End(), v.LastStable())
	}
}
