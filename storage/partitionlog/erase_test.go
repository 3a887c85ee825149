package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// fromOffset returns batches without their records below an offset, which erasure may have removed.
func fromOffset(batches []batch.Batch, offset protocol.Offset) (rest []batch.Batch) {
	for _, b := range batches {
		if b, _ = b.From(offset); b.LastOffset() >= offset {
			rest = append(rest, b)
		}
	}
	return rest
}

func (r *modelReplica) erase() error {
	_, _, err := r.shared.Erase(r.group, 1+r.rng.Int64N(60))
	if hole := r.log.local.segments[0].erased.Load(); hole != nil && !hole.Pending {
		r.count("erased", true)
		r.count("cut", hole.RestBytes > 0)
	}
	if damage := r.shared.Damage(); len(damage) > 0 {
		return damage[0].Err
	}
	if errors.Is(err, ErrErasureWaits) || errors.Is(err, ErrRestoring) {
		return nil
	}
	return err
}

func (r *modelReplica) closeIdle() error { return r.log.AgeDirty(r.now, 20) }

// eraseAll plays the sorter until the log has no dead bytes.
func (r *modelReplica) eraseAll() error {
	for range 100 {
		if len(r.shared.DeadBytes()) == 0 {
			return nil
		}
		_, checkpoint, err := r.shared.Erase(r.group, 1000)
		if err != nil {
			return err
		}
		if checkpoint {
			r.checkpointNow()
		}
	}
	return errors.New("the erasure does not end")
}

// markedLog returns a log with 40 batches of 5 records, whose values name their offsets.
func markedLog(t *testing.T, codec batch.Codec, segmentBytes int64, sorted bool) *modelReplica {
	r := attachedLogs(t, 1, Config{TopicID: testTopic, SegmentBytes: segmentBytes, IndexIntervalBytes: 300})[0]
	for base := int64(0); base < 200; base += 5 {
		var records []batch.Record
		for offset := base; offset < base+5; offset++ {
			records = append(records, batch.Record{Timestamp: offset, Value: fmt.Appendf(nil, "<value %d>", offset)})
		}
		r.produce(batch.Build(batch.Options{BaseOffset: protocol.Offset(base), Codec: codec}, records...))
	}
	if r.checkpointNow(); sorted {
		r.sortAll()
	}
	return r
}

// storedIn returns the content of all files of a directory.
func storedIn(t *testing.T, fs vfs.FS, dir string) (all []byte) {
	names, _ := fs.List(dir)
	for _, name := range names {
		data, err := vfs.ReadFile(fs, dir+"/"+name, 1<<20)
		must(t, err)
		all = append(all, data...)
	}
	return all
}

// wantErasedBelow checks the reads, the files and the claims of a markedLog.
func (r *modelReplica) wantErasedBelow(start protocol.Offset) {
	r.t.Helper()
	v, stored := r.log.View(), storedIn(r.t, r.disk, r.dir())
	got, err := readAll(v, start, 700)
	must(r.t, errors.Join(err, sameBatches(got, fromOffset(r.batches, start))))
	for offset := range start {
		if bytes.Contains(stored, fmt.Appendf(nil, "<value %d>", offset)) || bytes.Contains(stored, r.batches[offset/5]) {
			r.t.Fatalf("offset %d is still stored, below %d", offset, start)
		}
	}
	state, _, err := r.wal.Load(r.group)
	if claims := Claims(state.Checkpoint.Machine); err != nil || len(claims) > 0 && claims[0].Base < start {
		r.t.Fatalf("got the claims %v below %d, %v", claims, start, err)
	}
	if found, _, _, _, err := v.ByTimestamp(0); found != start || len(r.shared.Damage()) > 0 {
		r.t.Fatalf("got the oldest record at %d, want %d: %v, %v", found, start, err, r.shared.Damage())
	}
}

func TestTrimmedRecordsLeaveTheFilesAndTheClaims(t *testing.T) {
	for variant := range 12 {
		codec := []batch.Codec{batch.NoCompression, batch.Snappy, batch.Gzip}[variant%3]
		r := markedLog(t, codec, int64(variant/6*2000), variant%2 == 0)
		for _, start := range []protocol.Offset{2, 3, 5, 20, 57, 58, 131, 199} {
			must(t, errors.Join(r.log.AdvanceStart(start), r.eraseAll()))
			r.wantErasedBelow(start)
			_ = r.disk.Remove(r.log.local.segments[0].name(format.SuffixIndex))
			if must(t, r.crash()); len(r.shared.DeadBytes()) > 0 {
				t.Fatalf("a restart repeats the erasure below %d", start)
			}
			r.wantErasedBelow(start)
		}
		r.sortAll()
		must(t, r.shared.RemoveHole(r.group, func() error { r.checkpointNow(); return nil }))
		if r.wantErasedBelow(199); checkpoint(t, r.log)[0] > format.StateVersionShared {
			t.Error("earlier versions cannot open the rewritten log")
		}
	}
}

func TestErasureFreesSpaceAndCopiesNoLiveBatch(t *testing.T) {
	r, written := markedLog(t, batch.NoCompression, 0, true), 0
	r.beforeChange = func(op vfs.Op) {
		if op.Kind == vfs.OpWrite && strings.Contains(op.Name, format.SuffixLog) {
			written += op.Length
		}
	}
	for start := protocol.Offset(5); start < 200; start += 5 {
		must(t, errors.Join(r.log.AdvanceStart(start), r.eraseAll()))
	}
	info, err := r.disk.Stat(r.log.local.last().Name())
	if used := int(info.Size - info.Holes); err != nil || written > 0 || used != len(r.batches[39]) {
		t.Errorf("got %d bytes written and %d in use, want none and one batch: %v", written, used, err)
	}
}

func TestErasureSurvivesPowerLossAtEveryOperation(t *testing.T) {
	for _, sorted := range []bool{false, true} {
		r := markedLog(t, batch.Snappy, 0, sorted)
		r.beforeChange = func(vfs.Op) {
			for range 4 {
				copied := *r
				copied.modelNode = &modelNode{t: t, rng: r.rng, seen: r.seen, disk: r.disk.CrashClone(r.rng)}
				copied.replicas = []*modelReplica{&copied}
				must(t, copied.boot())
				must(t, copied.eraseAll())
				copied.wantErasedBelow(copied.log.View().Start())
			}
		}
		for _, start := range []protocol.Offset{57, 58, 150} {
			must(t, errors.Join(r.log.AdvanceStart(start), r.eraseAll()))
		}
	}
}

func TestErasureWaitsForRegionsOfAnEarlierLog(t *testing.T) {
	r := markedLog(t, batch.NoCompression, 0, true)
	old := r.log.View()
	region, err := old.Read(7, 1, true)
	must(t, errors.Join(err, r.log.AdvanceStart(7)))
	r.checkpointNow()
	must(t, errors.Join(r.log.Close(), r.open(Rebuild)))
	if err := r.eraseAll(); !errors.Is(err, ErrErasureWaits) {
		t.Fatalf("got %v while a region is held", err)
	}
	region.Release()
	must(t, r.eraseAll())
	if _, err := old.Read(7, 1, true); !errors.Is(err, errReplaced) {
		t.Errorf("got %v from the earlier log", err)
	}
	r.wantErasedBelow(7)
}

func TestReadersRaceWithErasure(t *testing.T) {
	r := markedLog(t, batch.NoCompression, 0, true)
	var running sync.WaitGroup
	running.Go(func() {
		for v := r.log.View(); v.Start() < 199; v = r.log.View() {
			got, err := readAll(v, v.Start(), 500)
			if err == nil {
				err = sameBatches(fromOffset(got, v.Start()), fromOffset(r.batches, v.Start()))
			}
			if err != nil && !errors.Is(err, ErrOffsetOutOfRange) {
				t.Error(err)
			}
		}
	})
	for start := range protocol.Offset(200) {
		must(t, r.log.AdvanceStart(start))
		for errors.Is(r.eraseAll(), ErrErasureWaits) {
			continue
		}
	}
	running.Wait()
	r.wantErasedBelow(199)
}

func TestDamagedRestOfACutBatchIsRepairedAndErasedAgain(t *testing.T) {
	r := markedLog(t, batch.NoCompression, 0, true)
	must(t, errors.Join(r.log.AdvanceStart(57), r.eraseAll()))
	must(t, r.disk.FlipBit(r.log.local.last().name(format.SuffixErased), format.ErasedHeaderBytes+70, 1))
	_, err := r.log.View().Read(57, 1, true)
	damage := r.shared.Damage()
	if err == nil || len(damage) != 1 || damage[0].Base != 55 || damage[0].Next != 60 {
		t.Fatalf("got %v and %+v, want damage of one batch", err, damage)
	}
	err = patch(r.shared, func(*Repair) Copy { return Copy{Batches: r.batches[11]} })
	must(t, errors.Join(err, r.eraseAll()))
	r.wantErasedBelow(57)
}

func TestLostFileIsPatchedWhicheverReplicaHasErased(t *testing.T) {
	for erased := range 4 {
		r, source := markedLog(t, batch.Snappy, 0, true), markedLog(t, batch.Snappy, 0, true)
		for i, replica := range []*modelReplica{r, source} {
			if must(t, replica.log.AdvanceStart(57)); erased>>i&1 == 1 {
				must(t, replica.eraseAll())
			}
		}
		r.checkpointNow()
		must(t, errors.Join(r.disk.Remove(r.log.local.last().Name()), r.disk.SyncDir(r.dir()), r.crash()))
		must(t, errors.Join(patch(r.shared, replicaSource(source.log)), r.eraseAll()))
		r.wantErasedBelow(57)
	}
}

func TestSnapshotOfAnErasedLogHasOnlyLiveRecords(t *testing.T) {
	r := markedLog(t, batch.Snappy, 0, false)
	must(t, errors.Join(r.log.AdvanceStart(57), r.eraseAll()))
	follower := openLog(t, newMem(t), smallConfig(), nil, Boot)
	for i, chunk := range copyOf(t, r.log, follower.Have(), 1000) {
		must(t, follower.Restore(chunk, i == 0))
	}
	got, err := readAll(follower.View(), 57, 1000)
	must(t, errors.Join(err, sameBatches(got, fromOffset(r.batches, 57))))
}

func TestCachedPartsExpireAndComeBackWithoutDeletedRecords(t *testing.T) {
	s := newStore(t, 1<<20)
	l := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	keyed(t, l, batch.Options{}, "a", "private")
	keyed(t, l, batch.Options{}, "b", "private", "c", "public")
	closeSegment(t, l)
	s.tier(l)
	s.readAll(l.View(), 0, 1000)
	must(t, l.AdvanceStart(2))
	for range 30 {
		s.cache.Tick()
		s.cache.Expire(30)
		s.readAll(l.View(), 2, 1000)
	}
	if got := string(storedIn(t, s.fs, "/cache")); strings.Contains(got, "private") || !strings.Contains(got, "public") {
		t.Errorf("the cache has %q", got)
	}
}
