package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// store is a bucket in memory with the cache of a node. Fetches wait until serve is called.
type store struct {
	t       testing.TB
	fs      *vfs.Mem
	cache   *PartCache
	logs    map[RemoteID][]byte
	indexes map[RemoteID][]byte
	waiting []*RemoteFetch
	served  int // parts
}

func newStore(t testing.TB, space int64) *store {
	s := &store{t: t, fs: vfs.NewMem(), logs: map[RemoteID][]byte{}, indexes: map[RemoteID][]byte{}}
	var err error
	s.cache, err = OpenPartCache(s.fs, "/cache", space, 1, NewHandleCache(0, 0),
		func(r *RemoteFetch) { s.waiting = append(s.waiting, r) })
	must(t, err)
	return s
}

func (s *store) config(c Config) Config {
	c.Cache, c.Uploads = s.cache, true
	return c
}

// upload stores the next remote segment and returns the change that adds it; nil if nothing is due.
func (s *store) upload(v *View, all bool) *RemoteChange {
	to, due := v.Uploadable(all)
	if !due {
		return nil
	}
	var seen bytes.Buffer
	u, err := v.Pack(to, &seen)
	must(s.t, err)
	defer u.Region.Release()
	data, err := io.ReadAll(io.NewSectionReader(u.Region, 0, u.Region.Length))
	must(s.t, err)
	if !bytes.Equal(data, seen.Bytes()) || u.Segment.End != to {
		s.t.Fatalf("got %d bytes up to %d, %d of them seen, want all up to %d", len(data), u.Segment.End, seen.Len(), to)
	}
	u.Segment.Owner, u.Segment.Group, u.Segment.Unique = 1, 7, uint32(len(s.logs))
	s.logs[u.Segment.RemoteID], s.indexes[u.Segment.RemoteID] = data, u.Index()
	return &RemoteChange{Kind: RemoteAdd, Number: v.Remote().Number + 1, Segments: []RemoteSegment{u.Segment}}
}

// tier uploads all that is closed, and evicts it.
func (s *store) tier(l *Log) {
	for c := s.upload(l.View(), false); c != nil; c = s.upload(l.View(), false) {
		must(s.t, l.ChangeRemote(c))
	}
	must(s.t, l.ConfirmRemote(l.View().Remote().Segments))
	must(s.t, l.ChangeRemote(&RemoteChange{Kind: RemoteEvict, Offset: l.View().Remote().End}))
}

func (s *store) serve() {
	waiting := s.waiting
	s.waiting = nil
	for _, r := range waiting {
		_, id := r.Segment()
		data := s.indexes[id]
		if !r.Index() {
			data = s.logs[id][r.Position : r.Position+r.Bytes]
			s.served++
		}
		if err := r.Store(slices.Clone(data)); err != nil {
			r.Refuse(err)
		}
	}
}

// patiently repeats something until the bucket has sent what it needs.
func (s *store) patiently(try func() error) error {
	for range 1000 {
		err := try()
		if _, coming := errors.AsType[*NotCachedError](err); !coming {
			return err
		}
		if len(s.waiting) == 0 {
			s.cache.Tick()
		}
		s.serve()
	}
	return errors.New("the records never came")
}

// readAll returns the batches from an offset on, and those that a reader of committed records is told to skip.
func (s *store) readAll(v *View, from protocol.Offset, maxBytes int) (all []batch.Batch, skipped []protocol.Offset) {
	s.t.Helper()
	for from < v.End() {
		var r Region
		must(s.t, s.patiently(func() (err error) {
			r, err = v.Read(from, maxBytes, true)
			return err
		}))
		data := make([]byte, r.Length)
		_, err := r.ReadAt(data, 0)
		must(s.t, err)
		aborted, err := v.Aborted(from, r)
		must(s.t, err)
		next, err := v.Next(r)
		must(s.t, err)
		r.Release()
		batches := wholeBatches(data)
		if from = batches[len(batches)-1].NextOffset(); next != from {
			s.t.Fatalf("Next says %d, want %d", next, from)
		}
		all, skipped = append(all, batches...), append(skipped, skippedOf(batches, aborted)...)
	}
	return all, skipped
}

// skippedOf does what a consumer does with the aborted transactions of an answer.
func skippedOf(batches []batch.Batch, aborted []AbortedTransaction) (skipped []protocol.Offset) {
	open := map[int64]bool{}
	for _, b := range batches {
		aborted = slices.DeleteFunc(aborted, func(a AbortedTransaction) bool {
			open[a.ProducerID] = open[a.ProducerID] || a.FirstOffset <= b.LastOffset()
			return a.FirstOffset <= b.LastOffset()
		})
		switch {
		case b.IsControl():
			delete(open, b.ProducerID())
		case b.IsTransactional() && open[b.ProducerID()]:
			skipped = append(skipped, b.BaseOffset())
		}
	}
	return skipped
}

// compare holds a tiered log against one that has all its records on the disk.
func (s *store) compare(got, want *View, rng *rand.Rand) {
	t := s.t
	t.Helper()
	if got.Start() != want.Start() || got.End() != want.End() || got.LastStable() != want.LastStable() {
		t.Fatalf("got %d to %d, stable %d, want %d to %d, %d", got.Start(), got.End(), got.LastStable(),
			want.Start(), want.End(), want.LastStable())
	}
	a, skipped := s.readAll(got, got.Start(), 1+rng.IntN(1500))
	b, wantSkipped := s.readAll(want, want.Start(), 1000)
	must(t, sameBatches(fromOffset(a, got.Start()), fromOffset(b, got.Start())))
	if !slices.Equal(skipped, wantSkipped) {
		t.Fatalf("a consumer skips %v, want %v", skipped, wantSkipped)
	}
	for epoch := range want.LatestEpoch() + 2 {
		if g, w := fmt.Sprint(got.EpochEnd(epoch)), fmt.Sprint(want.EpochEnd(epoch)); g != w {
			t.Fatalf("epoch %d ends at %s, want %s", epoch, g, w)
		}
	}
	for offset := want.Start(); offset < want.End(); offset++ {
		if got.EpochAt(offset) != want.EpochAt(offset) || got.Available(offset) == 0 {
			t.Fatalf("at %d: epoch %d and %d bytes, want epoch %d", offset, got.EpochAt(offset),
				got.Available(offset), want.EpochAt(offset))
		}
	}
	ms := rng.Int64N(600)
	for name, search := range map[string]func(*View) (protocol.Offset, int64, protocol.LeaderEpoch, bool, error){
		"by time": func(v *View) (protocol.Offset, int64, protocol.LeaderEpoch, bool, error) { return v.ByTimestamp(ms) },
		"latest":  (*View).MaxTimestamp,
	} {
		var answer string
		must(t, s.patiently(func() error {
			offset, timestamp, epoch, found, err := search(got)
			answer = fmt.Sprint(offset, timestamp, epoch, found, err)
			return err
		}))
		if w := fmt.Sprint(search(want)); answer != w {
			t.Fatalf("search %s (%d): got %s, want %s", name, ms, answer, w)
		}
	}
}

// tieredReplica is a tiered log with the commands since its last checkpoint.
type tieredReplica struct {
	fs    *vfs.Mem
	log   *Log
	state State
	since []func(*Log)
}

func (r *tieredReplica) apply(command func(*Log)) {
	r.since = append(r.since, command)
	command(r.log)
}

// reopen goes back to the checkpoint, after a power failure or that of an actor, and applies the rest again.
func (r *tieredReplica) reopen(t testing.TB, c Config, rng *rand.Rand) {
	must(t, r.log.Close())
	how := Rebuild
	if rng.IntN(2) == 0 {
		r.fs, how = died(r.fs, rng), Boot
	}
	r.log = openLog(t, r.fs, c, r.state, how)
	for _, command := range r.since {
		command(r.log)
	}
}

// Whatever is uploaded, evicted, deleted, copied and lost in a crash, readers see the log that they would see
// without a bucket.
func TestATieredLogReadsLikeALocalOne(t *testing.T) {
	seeds := uint64(200)
	if testing.Short() {
		seeds = 30
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { playTiered(t, rand.New(rand.NewPCG(seed, 32))) })
	}
}

func playTiered(t *testing.T, rng *rand.Rand) {
	s := newStore(t, int64(1+rng.IntN(8))*minPartCost)
	config := s.config(smallConfig())
	plain := openLog(t, newMem(t), smallConfig(), nil, Boot)
	r := &tieredReplica{fs: newMem(t)}
	r.log = openLog(t, r.fs, config, nil, Boot)
	r.state = checkpoint(t, r.log)
	change := func(c *RemoteChange) {
		decoded, err := DecodeRemoteChange(c.Encode(nil))
		must(t, err)
		r.apply(func(l *Log) { must(t, l.ChangeRemote(decoded)) })
	}
	epoch := protocol.LeaderEpoch(1)
	for step := range 400 {
		switch v, n := r.log.View(), rng.IntN(100); {
		case n < 8: // A confirmation is no entry, so a replay does not repeat it.
			must(t, r.log.ConfirmRemote(v.Unconfirmed(v.End(), 1+rng.IntN(5))))
		case n < 66:
			epoch += protocol.LeaderEpoch(rng.IntN(30) / 29)
			b := randomBatch(rng, v.End(), epoch, 20+rng.Int64N(int64(step)+100))
			must(t, plain.Append([]batch.Batch{b}))
			r.apply(func(l *Log) { must(t, l.Append(l.Repeat([]batch.Batch{b}))) })
		case n < 80:
			if c := s.upload(v, rng.IntN(4) == 0); c != nil {
				change(c)
			}
		case n < 87:
			config.LocalRetentionBytes, config.LocalRetentionMs = rng.Int64N(3000), -1
			if to, due, _ := v.Evictable(0, config); due {
				change(&RemoteChange{Kind: RemoteEvict, Offset: to})
			}
		case n < 89:
			start := v.Start() + protocol.Offset(rng.Int64N(int64(v.End()-v.Start())/3+1))
			must(t, plain.AdvanceStart(start))
			r.apply(func(l *Log) { must(t, l.AdvanceStart(start)) })
		case n < 93:
			r.state, r.since = checkpoint(t, r.log), nil
		case n < 96:
			r.reopen(t, config, rng)
		case n < 97: // a new replica, which cuts its segments elsewhere, takes over
			config.SegmentBytes = 500 + rng.Int64N(1000)
			fresh := &tieredReplica{fs: newMem(t)}
			fresh.log = openLog(t, fresh.fs, config, nil, Boot)
			fresh.state = restoreAll(t, fresh.log, copyOf(t, r.log, fresh.log.Have(), 700))
			if got := fresh.log.View(); got.LocalStart() != v.LocalStart() || got.EvictionOffset() != v.EvictionOffset() || got.Size() > v.Size() {
				t.Fatalf("the copy has %d bytes from %d, want only what is local", got.Size(), got.LocalStart())
			}
			r = fresh
		default:
			s.compare(v, plain.View(), rng)
		}
	}
	s.compare(r.log.View(), plain.View(), rng)
	checkpoint(t, r.log)
	names, err := r.fs.List(testDir)
	must(t, err)
	if tables := slices.DeleteFunc(names, func(n string) bool { return !strings.HasSuffix(n, format.SuffixRemote) }); len(tables) > 1 {
		t.Errorf("got %v, want the newest table alone", tables)
	}
}

// tieredLog returns a log of 100 records, one in each millisecond, whose closed segments are in the bucket alone.
func tieredLog(t testing.TB, s *store) *Log {
	l := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	for i := range int64(100) {
		appendTo(t, l, i)
	}
	s.tier(l)
	return l
}

func TestCachedPartsThatNobodyReadsHoldNoFiles(t *testing.T) {
	s := newStore(t, 1<<30)
	v := tieredLog(t, s).View()
	downloads := 0
	for range 2 {
		if all, _ := s.readAll(v, 0, 1000); len(all) != 100 || downloads > 0 && s.served != downloads {
			t.Fatalf("got %d batches after %d downloads, of which %d are from the first read", len(all), s.served, downloads)
		}
		downloads = s.served
		for range keepTicks + 1 {
			s.cache.Tick()
		}
		for _, e := range s.cache.entries {
			if e.part != nil && e.part.view.segments[0].handle.Load() != nil {
				t.Fatalf("%s is open", e.part.view.segments[0].Name())
			}
		}
	}
}

func TestChangedBytesFromTheBucketAreNeverServed(t *testing.T) {
	for _, index := range []bool{false, true} {
		s := newStore(t, 1<<20)
		v := tieredLog(t, s).View()
		object := s.logs[v.Remote().Segments[0].RemoteID]
		if index {
			object = s.indexes[v.Remote().Segments[0].RemoteID]
		}
		for at := range object {
			object[at] ^= 1
			if err := s.patiently(func() error { _, err := v.Read(0, 0, true); return err }); !errors.Is(err, ErrChanged) {
				t.Fatalf("index %t, byte %d: got %v, want ErrChanged", index, at, err)
			}
			object[at] ^= 1
			s.cache.Tick()
			s.cache.Tick()
		}
		if all, _ := s.readAll(v, 0, 1000); len(all) != 100 {
			t.Errorf("got %d batches from the mended bucket, want 100", len(all))
		}
	}
}

func TestAnUploadEndsBeforeADamagedBatch(t *testing.T) {
	fs := newMem(t)
	l := openLog(t, fs, smallConfig(), nil, Boot)
	appendTo(t, l, make([]int64, 30)...)
	file, err := fs.OpenReadWrite(l.local.segments[0].Name())
	must(t, err)
	_, err = file.WriteAt([]byte{0xff}, 300)
	must(t, err)
	to, _ := l.View().Uploadable(false)
	upload, err := l.View().Pack(to, io.Discard)
	must(t, err)
	defer upload.Region.Release()
	if _, err := l.View().Read(upload.Segment.End, 1, true); !errors.As(err, new(*CorruptError)) {
		t.Errorf("got %v after an upload of %d bytes, want the damaged batch", err, upload.Segment.Bytes)
	}
}

func TestRetentionCountsTheBucketAndKeepsWhatIsNotUploaded(t *testing.T) {
	s := newStore(t, 1<<20)
	l := tieredLog(t, s)
	for i := range int64(50) {
		appendTo(t, l, 100+i)
	}
	v := l.View()
	segments, whole := v.Remote().Segments, v.Size()+v.Remote().Bytes
	for name, one := range map[string]struct {
		config Config
		want   protocol.Offset
	}{
		"nothing is due":      {Config{Uploads: true, RetentionMs: -1, RetentionBytes: whole}, 0},
		"by size":             {Config{Uploads: true, RetentionMs: -1, RetentionBytes: whole - segments[0].Bytes}, segments[0].End},
		"by age":              {Config{Uploads: true, RetentionMs: 1000 - int64(segments[2].End), RetentionBytes: -1}, segments[2].End},
		"all, by age":         {Config{Uploads: true, RetentionMs: 1, RetentionBytes: -1}, v.Remote().End},
		"all, by size":        {Config{Uploads: true, RetentionMs: -1, RetentionBytes: 0}, v.Remote().End},
		"uploads are stopped": {Config{RetentionMs: 1, RetentionBytes: -1}, v.End()},
	} {
		if got, due := v.Expired(1000, one.config); got != one.want || due != (one.want > 0) {
			t.Errorf("%s: got %d, %t, want %d", name, got, due, one.want)
		}
	}
	must(t, l.ChangeRemote(&RemoteChange{Kind: RemoteEvict, Offset: v.End()}))
	if got := l.View().LocalStart(); got != v.Remote().End {
		t.Errorf("an eviction went up to %d, want no further than the uploads, %d", got, v.Remote().End)
	}
}

// The copy ends after its header, all other replicas are lost, and the offsets are given to other records.
func TestAnInterruptedCopyKnowsNoSegmentBeyondItsEnd(t *testing.T) {
	s := newStore(t, 1<<20)
	leader := tieredLog(t, s)
	local := leader.View().LocalStart()
	appendTo(t, leader, make([]int64, 50)...)
	for c := s.upload(leader.View(), true); c != nil; c = s.upload(leader.View(), true) {
		must(t, leader.ChangeRemote(c))
	}
	l := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	must(t, l.Restore(copyOf(t, leader, l.Have(), 500)[0], true))
	if v := l.View(); v.Start() != 0 || v.End() != local || v.Remote().End != local {
		t.Fatalf("got %d to %d with uploads up to %d, want 0 to %d", v.Start(), v.End(), v.Remote().End, local)
	}
	restoreAll(t, l, copyOf(t, leader, l.Have(), 500))
	if got, want := l.View().Remote(), leader.View().Remote(); got.Number != want.Number || got.End != 150 {
		t.Errorf("got change %d up to %d, want %d up to 150", got.Number, got.End, want.Number)
	}
}

func TestARestoredLogServesTheSegmentsOfAnotherCluster(t *testing.T) {
	s := newStore(t, 1<<20)
	old := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	must(t, old.Append([]batch.Batch{batch.Build(batch.Options{LeaderEpoch: 57}, batch.Record{})}))
	appendTo(t, old, make([]int64, 99)...)
	s.tier(old)
	segments := old.View().Remote().Segments
	end, lost := segments[len(segments)-1].End, segments[3]

	l := openLog(t, newMem(t), s.config(smallConfig()), nil, Boot)
	must(t, l.Append([]batch.Batch{batch.Filler(0, end-1, 2)}))
	must(t, l.ChangeRemote(&RemoteChange{
		Kind: RemoteAdopt, Number: 1, Offset: 2, Segments: slices.Delete(slices.Clone(segments), 3, 4),
	}))
	appendTo(t, l, 1)
	v := l.View()
	all, _ := s.readAll(v, v.Start(), 300)
	var want []protocol.Offset
	for offset := protocol.Offset(2); offset <= end; offset++ {
		if offset < lost.Base || offset >= lost.End {
			want = append(want, offset)
		}
	}
	if len(all) != len(want) {
		t.Fatalf("got %d batches, want %d", len(all), len(want))
	}
	for i, b := range all {
		if b.BaseOffset() != want[i] || b.LeaderEpoch() != v.EpochAt(want[i]) || !b.VerifyCRC() {
			t.Fatalf("got offset %d of epoch %d, want %d of %d", b.BaseOffset(), b.LeaderEpoch(), want[i], v.EpochAt(want[i]))
		}
	}
	if epoch, at := v.EpochEnd(0); epoch != 0 || at != end {
		t.Errorf("epoch %d ends at %d, want 0 at %d: its own epochs begin low again", epoch, at, end)
	}
}

func TestForgettingLeavesTheLocalRecords(t *testing.T) {
	s := newStore(t, 1<<20)
	l := tieredLog(t, s)
	v := l.View()
	must(t, l.ChangeRemote(&RemoteChange{Kind: RemoteForget, Number: v.Remote().Number + 1}))
	must(t, l.ChangeRemote(&RemoteChange{Kind: RemoteAdd, Number: 1, Segments: v.Remote().Segments[:1]})) // again
	now := l.View()
	if _, err := now.Read(0, 1, true); now.Start() != v.LocalStart() || len(now.Remote().Segments) > 0 || err != ErrOffsetOutOfRange {
		t.Errorf("got start %d, %d segments, %v, want %d and none", now.Start(), len(now.Remote().Segments), err, v.LocalStart())
	}
}

// largeLog returns a log with one remote segment of so many parts, in batches of a quarter of a part.
func largeLog(t testing.TB, s *store, partition int32, parts int) *Log {
	config := s.config(DefaultConfig())
	config.Partition = partition
	l := openLog(t, newMem(t), config, nil, Boot)
	for i := range 4 * parts {
		o := batch.Options{BaseOffset: protocol.Offset(i)}
		must(t, l.Append([]batch.Batch{batch.Build(o, batch.Record{Value: make([]byte, partBytes/4-100)})}))
	}
	must(t, l.ChangeRemote(s.upload(l.View(), true)))
	s.tier(l)
	return l
}

func TestMoreReadersThanSpacePayForEachPartOnce(t *testing.T) {
	const readers, parts, space = 4, 2, 2 * partBytes
	s := newStore(t, space)
	views, at := make([]*View, readers), make([]protocol.Offset, readers)
	for i := range views {
		views[i] = largeLog(t, s, int32(i), parts).View()
	}
	for round := 0; slices.Min(at) < 4*parts; round++ {
		for i, v := range views {
			r, err := v.Read(at[i], 1, true)
			if _, coming := errors.AsType[*NotCachedError](err); !coming && r.Length > 0 {
				at[i]++
			}
			r.Release()
		}
		s.serve()
		if names, _ := s.fs.List("/cache"); len(names) > 2 || s.cache.Bytes() > space || round > 100 {
			t.Fatalf("round %d: %v take %d bytes, readers are at %v", round, names, s.cache.Bytes(), at)
		}
	}
	if s.served != readers*parts {
		t.Errorf("got %d downloads, want %d", s.served, readers*parts)
	}
}

func TestAReaderIsWokenAndTheNextPartsComeAhead(t *testing.T) {
	s := newStore(t, 16*partBytes)
	v := largeLog(t, s, 0, 5).View()
	waits := 0
	for at := protocol.Offset(0); at < v.End(); {
		r, err := v.Read(at, 1, true)
		if coming, is := errors.AsType[*NotCachedError](err); is {
			woken := false
			coming.Await("reader", func() { woken = true })
			if s.serve(); !woken {
				t.Fatalf("the reader at %d was not woken", at)
			}
			waits++
			continue
		}
		must(t, err)
		r.Release()
		s.serve()
		at++
	}
	if waits != 2 || s.served != 5 {
		t.Errorf("waited %d times for %d parts, want for the index and the first of 5", waits, s.served)
	}
}

// The bucket answers only when the reader waits, so each wait is a round trip.
func TestAReaderOfSmallSegmentsDoesNotWaitForEach(t *testing.T) {
	const segments = 60
	s := newStore(t, 16*partBytes)
	l := openLog(t, newMem(t), s.config(DefaultConfig()), nil, Boot)
	for range segments {
		appendTo(t, l, 1)
		must(t, l.ChangeRemote(s.upload(l.View(), true)))
	}
	s.tier(l)
	v, waits := l.View(), 0
	for at := protocol.Offset(0); at < v.End(); {
		r, err := v.Read(at, 1, true)
		if _, coming := errors.AsType[*NotCachedError](err); coming {
			s.serve()
			waits++
			continue
		}
		must(t, err)
		r.Release()
		at++
	}
	if s.served != segments || waits > segments/3 {
		t.Errorf("waited %d times for %d of %d segments", waits, s.served, segments)
	}
}

func FuzzRemoteFormats(f *testing.F) {
	s := newStore(f, 1<<20)
	v := tieredLog(f, s).View()
	id := v.Remote().Segments[0].RemoteID
	f.Add(v.remote.encode(nil))
	f.Add(s.indexes[id][1 : len(s.indexes[id])-4])
	f.Add((&RemoteChange{Kind: RemoteAdopt, Number: 1, Segments: v.Remote().Segments}).Encode(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		d := format.NewDecoder(data)
		if table := decodeTable(&d); !d.Failed() {
			again := format.NewDecoder(table.encode(nil))
			if !bytes.Equal(decodeTable(&again).encode(nil), table.encode(nil)) || again.Failed() {
				t.Error("a table reads differently the second time")
			}
		}
		if c, err := DecodeRemoteChange(data); err == nil {
			if _, err := DecodeRemoteChange(c.Encode(nil)); err != nil {
				t.Error(err)
			}
		}
		if x, err := decodeRemoteIndex(format.WithChecksum(append([]byte{remoteIndexVersion}, data...)), id); err == nil {
			if x.reaching(id.End-1) != len(x.parts)-1 {
				t.Error("the parts do not reach to the end")
			}
		}
	})
}
