package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestARepairTakesOnlyTheSameBatches(t *testing.T) {
	build := func(base protocol.Offset, epoch protocol.LeaderEpoch, size int) batch.Batch {
		o := batch.Options{BaseOffset: base, LeaderEpoch: epoch}
		return batch.Build(o, batch.Record{Value: make([]byte, size)})
	}
	fs, first, second := newMem(t), build(0, 1, 100), build(1, 1, 100)
	l := openLog(t, fs, Config{TopicID: testTopic}, nil, Boot)
	must(t, l.Append([]batch.Batch{first, second}))
	state := checkpoint(t, l)
	must(t, fs.FlipBit(l.local.last().Name(), 90, 3))
	must(t, fs.FlipBit(l.local.last().Name(), int64(len(first))+90, 3))
	shared := NewShared(sharedlog.New(fs, "wal", nil))
	v := openLog(t, fs, shared.Attach(Config{TopicID: testTopic}, 1), state, Boot).View()
	flipped := slices.Clone(second)
	flipped[90] ^= 1
	for name, wrong := range map[string]batch.Batch{
		"checksum": flipped, "offset": build(2, 1, 100), "epoch": build(1, 2, 100), "larger": build(1, 1, 101),
		"compacted": slices.Concat(batch.Filler(1, 1, 1), build(2, 1, 100)), "cut": second[:80], "empty": nil,
	} {
		if _, err := v.Read(0, 1<<20, true); err == nil || len(shared.Damage()) != 1 {
			t.Fatalf("got %v and damage %v, want an error and one range", err, shared.Damage())
		}
		repair, err := shared.BeginRepair(shared.Damage()[0])
		must(t, err)
		must(t, repair.Take(Copy{Batches: first}))
		if err := repair.Take(Copy{Batches: wrong}); repair.Complete() || err == nil {
			t.Fatalf("%s: got %v, want an error", name, err)
		}
	}
	want := slices.Concat(first, second)
	must(t, patch(shared, func(*Repair) Copy { return Copy{Batches: want} }))
	for _, v := range []*View{v, openLog(t, fs.DurableClone(), Config{TopicID: testTopic}, state, Boot).View()} {
		if got, err := readRegion(v, 0, 1<<20, true); !bytes.Equal(got, want) {
			t.Fatalf("got %d bytes and %v, want both batches", len(got), err)
		}
	}
}

// patch repairs all known damage from the node's own bytes and from other sources.
func patch(shared *Shared, sources ...func(*Repair) Copy) error {
	for _, d := range shared.Damage() {
		r, err := shared.BeginRepair(d)
		if err != nil {
			return err
		}
		defer r.Close()
		for r.Widen(); err == nil && !r.Complete(); {
			err = r.Take(r.ReadOwn(1 << 20))
			for i := 0; i < len(sources) && err != nil; i++ {
				err = r.Take(sources[i](r))
			}
		}
		for done := false; err == nil && !done; {
			done, err = r.Write()
		}
		if err != nil {
			return err
		}
	}
	if left := shared.Damage(); len(left) > 0 {
		return fmt.Errorf("damage is left: %w", left[0].Err)
	}
	return nil
}

func replicaSource(l *Log) func(*Repair) Copy {
	return func(r *Repair) Copy {
		from, _ := r.Wanted()
		data, _ := readRegion(l.View(), from, 1<<20, true)
		return Copy{Batches: data, Compaction: new(l.CompactionState())}
	}
}

// openReporting opens a log that has all batches in its files, and reports its damage.
func openReporting(t *testing.T, fs vfs.FS, c Config, state State) *Log {
	return openLog(t, fs, NewShared(sharedlog.New(fs, "wal", nil)).Attach(c, 1), state, Boot)
}

// evenLog returns the disk and the State of a log with batches of one size.
func evenLog(t *testing.T, c Config, count, bytes int) (*Log, *vfs.Mem, State) {
	fs := newMem(t)
	l := openLog(t, fs, c, nil, Boot)
	for offset := range protocol.Offset(count) {
		must(t, l.Append([]batch.Batch{batchOf(offset, 1, bytes)}))
	}
	state := checkpoint(t, l)
	return l, fs.DurableClone(), state
}

func unservedOffsets(l *Log) (offsets []protocol.Offset) {
	for offset := l.View().Start(); offset < l.View().End(); offset++ {
		data, err := readRegion(l.View(), offset, 1, true)
		if err != nil || batch.Batch(data).BaseOffset() > offset || batch.Batch(data).LastOffset() < offset {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

func reportedOffsets(l *Log) (offsets []protocol.Offset) {
	for _, d := range l.files.shared.Damage() {
		for offset := max(d.Base, l.View().Start()); offset < d.Next; offset++ {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

func wantUnserved(t *testing.T, l *Log, want ...protocol.Offset) {
	t.Helper()
	if got := unservedOffsets(l); !slices.Equal(got, want) || !slices.Equal(reportedOffsets(l), want) {
		t.Fatalf("got %v unserved and %v reported, want %v", got, reportedOffsets(l), want)
	}
}

// TestLostSegmentFilesArePatched with and without their indexes, beside appends, and across a power failure.
func TestLostSegmentFilesArePatched(t *testing.T) {
	f := newFixture(t)
	peer := openLog(t, f.fs.DurableClone(), smallConfig(), f.state, Boot)
	for _, s := range peer.local.segments {
		for variant := range 4 {
			fs := f.fs.DurableClone()
			data, err := vfs.ReadFile(fs, s.Name(), 1<<20)
			must(t, errors.Join(err, fs.Remove(s.Name())))
			if variant&1 != 0 {
				must(t, vfs.WriteFileSync(fs, s.Name(), data[:len(data)/2]))
			}
			for _, suffix := range []string{format.SuffixIndex, format.SuffixTxn}[:variant&2] {
				_ = fs.Remove(s.name(suffix)) // Not every segment has them.
			}
			l := openReporting(t, fs, smallConfig(), f.state)
			lost := reportedOffsets(l)
			if len(lost) == 0 {
				t.Fatalf("%s: Open has reported nothing", s.Name())
			}
			appendTo(t, l, make([]int64, 3)...)
			state := checkpoint(t, l)
			wantUnserved(t, l, lost...)
			must(t, patch(l.files.shared, replicaSource(peer)))
			wantUnserved(t, l)
			wantUnserved(t, openReporting(t, fs.DurableClone(), smallConfig(), state))
			state = checkpoint(t, l)
			wantUnserved(t, openReporting(t, fs.DurableClone(), smallConfig(), state))
		}
	}
}

func TestDamageBesideALostTransactionIndexFailsOnlyCommittedReads(t *testing.T) {
	fs, c := newMem(t), Config{TopicID: testTopic}
	peer := openLog(t, fs, c, nil, Boot)
	o := batch.Options{Producer: &batch.Producer{ID: 1}, Transactional: true}
	keyed(t, peer, o, "a", "1")
	keyed(t, peer, o, "b", "1")
	o.BaseOffset, o.Control = 2, true
	must(t, peer.Append([]batch.Batch{batch.Build(o, batch.Marker(false, 0, 1))}))
	state := checkpoint(t, peer)
	fs = fs.DurableClone()
	must(t, errors.Join(fs.FlipBit(peer.local.last().Name(), 65, 1), fs.Remove(peer.local.last().name(format.SuffixTxn))))
	l := openReporting(t, fs, c, state)
	appendTo(t, l, 1)
	state = checkpoint(t, l)
	for _, l := range []*Log{openReporting(t, fs.DurableClone(), c, state), l} {
		wantUnserved(t, l, 0)
		if got, err := readCommitted(l.View(), 1, 1<<20); err == nil {
			t.Fatalf("got %v, want an error", got)
		}
		must(t, patch(l.files.shared, replicaSource(peer)))
		if x, err := new(l.View().span(0)).indexes(); err != nil || x.Aborted.Entries() != 1 {
			t.Fatalf("got %+v and %v, want one aborted transaction", x, err)
		}
	}
}

func TestALargeLostFileIsPatchedAndIndexed(t *testing.T) {
	for _, start := range []protocol.Offset{0, 30} {
		c := Config{TopicID: testTopic}
		peer, fs, state := evenLog(t, c, 90, 100<<10)
		must(t, errors.Join(fs.Remove(peer.local.last().Name()), fs.Remove(peer.local.last().name(format.SuffixIndex))))
		l := openReporting(t, fs, c, state)
		must(t, errors.Join(l.AdvanceStart(start), peer.AdvanceStart(start), patch(l.files.shared, replicaSource(peer))))
		state = checkpoint(t, l)
		l = openReporting(t, fs.DurableClone(), c, state)
		wantUnserved(t, l)
		sp := l.View().span(0)
		x, read := sp.readIndexes(sp.info.Load().Mark)
		if b, skipped, _ := sp.scanIndexes(l.config.IndexIntervalBytes); skipped || !read || b.Mark() != x.Mark() {
			t.Errorf("got the indexes %+v, want %+v; skipped: %t", x.Mark(), b.Mark(), skipped)
		}
	}
}

func TestARemovedFileThatIsStillOpenIsCreatedAgain(t *testing.T) {
	peer, fs, state := evenLog(t, smallConfig(), 4, 40)
	l := openReporting(t, fs, smallConfig(), state)
	appendTo(t, l, 1)
	must(t, errors.Join(fs.FlipBit(l.local.last().Name(), 70, 1), fs.Remove(l.local.last().Name())))
	wantUnserved(t, l, 0)
	must(t, patch(l.files.shared, replicaSource(peer)))
	appendTo(t, l, 1)
	state = checkpoint(t, l)
	wantUnserved(t, openReporting(t, fs.DurableClone(), smallConfig(), state))
}

func TestThreeDamagedReplicasRepairEachOther(t *testing.T) {
	for _, c := range []Config{smallConfig(), compactConfig()} {
		intact, disk, state := evenLog(t, c, 8, 40)
		var logs []*Log
		for _, offsets := range [][]int64{{0, 1, 2, 3, 4}, {2, 3, 4, 5, 7}, {0, 1, 5, 6, 7}} {
			fs := disk.DurableClone()
			for _, offset := range offsets {
				at, name := offset*intact.View().Size()/8, intact.local.last().Name()
				must(t, errors.Join(fs.FlipBit(name, at+18, 1), fs.FlipBit(name, at+70, 1)))
			}
			logs = append(logs, openReporting(t, fs, c, state))
		}
		for i, l := range logs {
			unservedOffsets(l)
			must(t, patch(l.files.shared, replicaSource(logs[(i+1)%3]), replicaSource(logs[(i+2)%3])))
			wantUnserved(t, l)
		}
	}
}

func TestACompactedLogTakesOnlyCopiesThatKeepItsKeys(t *testing.T) {
	for _, test := range []struct {
		compacted protocol.Offset
		source    *CompactionState
		flips     []int64 // 18 is in the checksum, and 70 in the records.
		want      error
	}{
		{3, nil, []int64{18}, nil}, {3, nil, []int64{70}, nil}, {0, nil, []int64{18, 70}, ErrUnpatchable},
		{3, &CompactionState{Compacted: 2}, []int64{18, 70}, ErrUnpatchable},
		{3, &CompactionState{Compacted: 3, Purged: 2}, []int64{18, 70}, nil},
		{0, &CompactionState{Compacted: 3, Purged: 2}, []int64{18, 70}, ErrUnpatchable},
	} {
		_, fs, state := evenLog(t, compactConfig(), 4, 40)
		l := openReporting(t, fs, compactConfig(), state)
		l.files.noteReached(format.CompactionProgress{Compacted: test.compacted})
		for _, at := range test.flips {
			must(t, fs.FlipBit(l.local.last().Name(), at, 1))
		}
		wantUnserved(t, l, 0)
		source := func(*Repair) Copy { return Copy{Batches: batchOf(0, 1, 40), Compaction: test.source} }
		if err := patch(l.files.shared, source); !errors.Is(err, test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestAReadErrorIsUnpatchableUntilItPasses(t *testing.T) {
	peer, fs, state := evenLog(t, smallConfig(), 2, 40)
	var failure error = syscall.EIO
	l := openReporting(t, vfs.NewFaulty(fs, func(op vfs.Op) error {
		if op.Kind == vfs.OpRead && (path.Ext(op.Name) == format.SuffixLog || path.Base(op.Name) == format.NameMetadata) {
			return failure
		}
		return nil
	}), smallConfig(), state)
	wantUnserved(t, l, 0, 1)
	if err := patch(l.files.shared, replicaSource(peer)); !errors.Is(err, ErrUnpatchable) {
		t.Fatalf("got %v, want %v", err, ErrUnpatchable)
	}
	failure = nil
	must(t, patch(l.files.shared))
}

func TestUploadedBatchesArePatchedFromTheBucket(t *testing.T) {
	bucket := newStore(t, 64<<20)
	_, fs, state := evenLog(t, smallConfig(), 12, 40)
	l := openReporting(t, fs, bucket.config(smallConfig()), state)
	must(t, errors.Join(l.ChangeRemote(bucket.upload(l.View(), false)), fs.FlipBit(l.local.segments[0].Name(), 180, 1)))
	wantUnserved(t, l, 1)
	must(t, patch(l.files.shared, func(r *Repair) (c Copy) {
		must(t, bucket.patiently(func() (err error) {
			if r.InBucket() {
				c, err = r.ReadBucket(1 << 20)
			}
			return err
		}))
		return c
	}))
	wantUnserved(t, l)
}

func TestDamageBeyondTheBoundAsksForANewCopy(t *testing.T) {
	intact, fs, state := evenLog(t, smallConfig(), 8, 40)
	must(t, fs.FlipBit(intact.local.last().Name(), 70, 1))
	l := openReporting(t, fs, smallConfig(), state)
	shared := l.files.shared
	for i := range int64(maxDamage) {
		shared.damage[damageKey{from: i}] = new(Damage)
	}
	if got := unservedOffsets(l); len(got) != 1 || len(shared.damage) != maxDamage || l.Condition() != Unpatchable {
		t.Fatalf("got %v unserved in condition %d, want one offset in an unpatchable log", got, l.Condition())
	}
	if must(t, l.Close()); len(shared.DamagedGroups()) > 0 {
		t.Error("a closed log is damaged")
	}
}

func TestTransferAndUploadContinueAfterAPatch(t *testing.T) {
	s := newStore(t, 1<<30)
	c := s.config(smallConfig())
	intact, fs, state := evenLog(t, c, 8, 40)
	must(t, fs.FlipBit(intact.local.last().Name(), intact.View().Size()/2+70, 1))
	l, receiver := openReporting(t, fs, c, state), openLog(t, newMem(t), c, nil, Boot)
	source, err := l.OpenSnapshot(receiver.Have())
	must(t, err)
	for first := true; err == nil; first = false {
		var chunk []byte
		if chunk, err = source.Next(); err == nil {
			must(t, receiver.Restore(chunk, first))
		}
	}
	source.Close()
	upload, err := l.View().Pack(8, new(bytes.Buffer))
	must(t, err)
	if upload.Region.Release(); upload.Segment.End != 4 || receiver.View().End() != 4 {
		t.Fatalf("got %d uploaded and %d sent, want 4", upload.Segment.End, receiver.View().End())
	}
	must(t, patch(l.files.shared, replicaSource(intact)))
	restoreAll(t, receiver, copyOf(t, l, receiver.Have(), maxChunkBytes))
	if same(t, receiver, intact); s.upload(l.View(), true).Segments[0].End != 8 {
		t.Error("the upload still ends at the damage")
	}
}
