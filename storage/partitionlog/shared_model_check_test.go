package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// heldRegion is a region that a slow consumer holds, with the bytes that it had at first.
type heldRegion struct {
	Region
	data []byte
}

// hold keeps the current view and a region of it, and gives up the oldest ones.
func (r *modelReplica) hold() error {
	v := r.log.View()
	r.views = append(r.views[max(0, len(r.views)-1):], v)
	region, err := v.Read(r.offsetIn(v), 1+r.rng.IntN(3000), true)
	if err != nil || region.Length == 0 {
		return err
	}
	held := heldRegion{region, make([]byte, region.Length)}
	if r.regions = append(r.regions, held); len(r.regions) > 4 {
		r.regions[0].Release()
		r.regions = r.regions[1:]
	}
	_, err = region.ReadAt(held.data, 0)
	return err
}

func (r *modelReplica) compare() error {
	v, want := r.log.View(), r.entries[r.applied]
	if v.Start() < want.view.Start() || v.End() < want.view.End() {
		return fmt.Errorf("got %d to %d, want %d to %d", v.Start(), v.End(), want.view.Start(), want.view.End())
	}
	if err := errors.Join(r.compareBatches(v, v.Start()), r.compareHeld()); err != nil {
		return err
	}
	if r.config.Compact || v.Start() > want.view.Start() || v.End() > want.view.End() {
		return nil // compaction, or a transfer that is ahead of the entries, changes the other answers
	}
	if !bytes.Equal(producers.EncodeSnapshot(r.log.producers.table), producers.EncodeSnapshot(want.producers)) {
		return errors.New("the producer tables differ")
	}
	offset, ms := r.offsetIn(v), r.now-r.rng.Int64N(1000)
	if got, want := answersOf(v, offset, ms), answersOf(want.view, offset, ms); got != want {
		return fmt.Errorf("for offset %d and time %d got\n%swant\n%s", offset, ms, got, want)
	}
	return transactionsOf(r.between(0, v.End())).check(v, offset, 1+r.rng.IntN(2000))
}

func answersOf(v *View, offset protocol.Offset, ms int64) string {
	data, err := readRegion(v, offset, 1, true)
	data = slices.Concat(fromOffset(wholeBatches(data), v.Start())...)
	return fmt.Sprintln(v.ByTimestamp(ms)) + fmt.Sprintf("%d %d %x %v\n", v.LastStable(), v.EpochAt(offset), data, err)
}

func (r *modelReplica) between(start, end protocol.Offset) []batch.Batch {
	return (&cluster{batches: r.batches}).between(start, end)
}

func (r *modelReplica) compareBatches(v *View, from protocol.Offset) error {
	got, err := readAll(v, from, 1+r.rng.IntN(4000))
	if err != nil {
		return err
	}
	if !r.config.Compact {
		return sameBatches(fromOffset(got, from), fromOffset(r.between(from, v.End()), from))
	}
	return r.compareCompacted(got, from, v.End())
}

// compareCompacted accepts the absence of a record only if a later one has its key, or if its deletion is
// committed: compaction may have seen a log start that the replay after a crash has not reached again.
func (r *modelReplica) compareCompacted(got []batch.Batch, from, end protocol.Offset) (err error) {
	values, missing := map[protocol.Offset]string{}, map[string]protocol.Offset{}
	each := func(batches []batch.Batch, fn func(batch.Record)) {
		for _, b := range batches {
			failed := b.Records(func(record batch.Record) bool { fn(record); return true })
			err = errors.Join(err, failed)
		}
	}
	each(got, func(record batch.Record) { values[record.Offset] = string(record.Value) })
	each(r.between(from, max(end, r.log.View().End())), func(record batch.Record) {
		delete(missing, string(record.Key))
		if value, ok := values[record.Offset]; ok && value != string(record.Value) {
			err = fmt.Errorf("got %s at offset %d, want %s", value, record.Offset, record.Value)
		} else if !ok && record.Offset >= max(from, r.plain.View().Start()) && record.Offset < end {
			missing[string(record.Key)] = record.Offset
		}
	})
	if len(missing) > 0 {
		return fmt.Errorf("the last records of keys are missing: %v", missing)
	}
	return err
}

// compareHeld checks that regions never change, and that old views show nothing wrong. Only the views of an
// earlier Log may fail above the log start.
func (r *modelReplica) compareHeld() error {
	for _, held := range r.regions {
		data := make([]byte, held.Length)
		if _, err := held.ReadAt(data, 0); err != nil || !bytes.Equal(data, held.data) {
			return fmt.Errorf("the region at %d of %s has changed: %v", held.Position, held.Segment.Name(), err)
		}
		r.count("region of a deleted file", held.Gone())
	}
	for _, v := range r.views {
		err := r.compareBatches(v, min(max(r.offsetIn(v), r.log.View().Start()), v.End()))
		r.count("old view", err == nil)
		gone := errors.Is(err, ErrOffsetOutOfRange) || errors.Is(err, errReplaced) || vfs.IsNotExist(err)
		if err != nil && (!gone || v.current == &r.log.view) {
			return fmt.Errorf("old view of %d to %d: %w", v.Start(), v.End(), err)
		}
	}
	return nil
}

// checkPowerLoss starts another node on what a power failure would leave now.
func (n *modelNode) checkPowerLoss() error {
	other := &modelNode{t: n.t, rng: n.rng, seen: n.seen, disk: n.disk.CrashClone(n.rng)}
	for _, r := range n.replicas {
		copied := *r
		copied.modelNode = other
		other.replicas = append(other.replicas, &copied)
	}
	if err := other.boot(); err != nil {
		return err
	}
	err := other.collect()
	for _, r := range other.replicas {
		err = errors.Join(err, r.apply(r.written), r.compare())
	}
	return err
}

// checkpointNow completes the checkpoint that is under way, and makes another one.
func (r *modelReplica) checkpointNow() {
	for range 2 {
		must(r.t, r.advanceCheckpoint())
		for r.flush != nil || r.flushed != nil || r.notice != nil {
			must(r.t, r.advanceCheckpoint())
		}
	}
}

func (r *modelReplica) sortAll() {
	if r.sort != nil {
		r.sort.Close()
	}
	s := r.shared.BeginSort(r.group, []sharedlog.Claim{{Next: r.log.View().End()}})
	for !s.Done() {
		_, err := s.Copy(make([]byte, 4000))
		must(r.t, err)
	}
	_, err := s.Commit()
	must(r.t, err)
}

// finish sorts everything. Then no WAL file is kept, and the segment files alone have all batches.
func (n *modelNode) finish() error {
	for _, r := range n.replicas {
		must(n.t, errors.Join(r.replicate(), r.apply(r.last())))
		r.checkpointNow()
		r.sortAll()
		r.checkpointNow()
		if r.compaction != nil {
			r.compaction.Close()
		}
		must(n.t, r.shared.RemoveHole(r.group, func() error { r.checkpointNow(); return nil }))
	}
	must(n.t, errors.Join(n.wal.Release(true), n.collect(), n.collect()))
	names, err := n.disk.List(modelWAL)
	must(n.t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return path.Ext(name) == ".spare" })
	if len(names) != 1 {
		return fmt.Errorf("the WAL has %v after everything is sorted, want one file", names)
	}
	disk := n.disk.DurableClone()
	for _, r := range n.replicas {
		s, _, err := n.wal.Load(r.group)
		must(n.t, errors.Join(err, r.compare()))
		r.config.Handles, r.views = nil, nil
		r.log, err = Open(disk, r.dir(), r.config, s.Checkpoint.Machine, Boot)
		must(n.t, err)
		must(n.t, errors.Join(r.compare(), r.compareFiles(disk)))
	}
	return nil
}

// compareFiles checks that the segment files hold the batches and nothing else, as Kafka's tools expect.
func (r *modelReplica) compareFiles(disk vfs.FS) error {
	v := r.log.View()
	for i := range v.segments {
		sp := v.span(i)
		if r.config.Compact || sp.size == 0 {
			continue
		}
		got, err := vfs.ReadFile(disk, sp.Name(), 1<<20)
		if sp.base < v.Start() && len(got) == int(sp.size) {
			got = slices.Concat(fromOffset(wholeBatches(got), v.Start())...)
		}
		want := slices.Concat(fromOffset(r.between(sp.base, sp.end), v.Start())...)
		if err != nil || !bytes.Equal(got, want) {
			return fmt.Errorf("%s differs: got %d bytes, want %d: %v", sp.Name(), len(got), len(want), err)
		}
	}
	return nil
}
