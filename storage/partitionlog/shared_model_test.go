package partitionlog

import (
	"errors"
	flags "flag"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

var sharedSeeds = flags.Uint64("shared-seeds", 60, "number of seeds of TestSharedLogsAgreeWithPlainLogs")

// TestSharedLogsAgreeWithPlainLogs plays the Raft groups, the janitor, the sorter and the cleaner of a node in
// random order. Each partition follows a plain log, which writes all batches to its files, and must give the
// same answers. -run selects a seed, and -v prints its steps.
func TestSharedLogsAgreeWithPlainLogs(t *testing.T) {
	seeds, seen, ran := *sharedSeeds, map[string]int{}, uint64(0)
	if testing.Short() {
		seeds /= 3
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			ran++
			n := newModelNode(t, seed)
			n.seen = seen
			must(t, n.run(500))
		})
	}
	t.Logf("seen: %v", seen)
	for _, what := range []string{
		"replaced", "sorted", "reused", "deleted", "compacted", "transfer after shared ranges", "adopted ranges",
		"written through", "region of a deleted file", "old view", "crash within a step", "erased", "cut",
	} {
		if ran == seeds && seen[what] == 0 {
			t.Errorf("the histories never came to: %s", what)
		}
	}
}

// TestSharedLogsSurvivePowerLossAtEveryOperation starts a copy of the node before each change of the disk.
func TestSharedLogsSurvivePowerLossAtEveryOperation(t *testing.T) {
	for seed := range *sharedSeeds / 30 {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			n := newModelNode(t, seed)
			n.beforeChange = func(op vfs.Op) {
				if err := n.checkPowerLoss(); err != nil {
					t.Fatalf("power loss before %+v: %v", op, err)
				}
			}
			must(t, n.run(250))
		})
	}
}

const (
	modelWAL = "/wal"
	// Partition i has the Raft groups i+1, i+1+groupStride and so on, one for each adoption.
	groupStride = 10
	// Committed leader epochs are multiples of epochStride. Those between belong to deposed leaders.
	epochStride = 1000
)

// modelNode is a WAL with its shared log and the replicas of several partitions.
type modelNode struct {
	t    *testing.T
	rng  *rand.Rand
	seen map[string]int

	disk         *vfs.Mem
	fs           vfs.FS
	dieIn        int // the process dies at this change of the disk; 0 means never
	dead         bool
	beforeChange func(vfs.Op)

	wal      *wal.WAL
	shared   *Shared
	reusable []uint32
	replicas []*modelReplica
}

// committedEntry is a Raft entry, with the state of the plain log after it.
type committedEntry struct {
	wal.Entry
	view      *View
	producers *producers.Table
}

// modelReplica is a partition and its replica on the node.
type modelReplica struct {
	*modelNode
	number  int
	config  Config
	plain   *Log
	entries []committedEntry // by Raft index
	batches []batch.Batch
	epoch   protocol.LeaderEpoch
	deposed protocol.LeaderEpoch // counts the deposed leaders
	now     int64
	since   uint64 // the Raft index of the last truncation

	group wal.GroupID
	// These Raft indexes say how far the WAL matches, how far it is synced, and where its checkpoint is.
	written, durable, checkpointAt uint64
	replicaProcess
}

// replicaProcess is what a replica loses with its process.
type replicaProcess struct {
	log        *Log
	applied    uint64
	flush      func() (State, error)
	flushed    State // not yet in the WAL
	flushAt    uint64
	notice     State // in the WAL, but the log does not know yet
	sort       *Sort
	compaction *Compaction
	source     *SnapshotSource
	sourceAt   uint64
	first      bool
	views      []*View
	regions    []heldRegion
}

func newModelNode(t *testing.T, seed uint64) *modelNode {
	n := &modelNode{t: t, rng: rand.New(rand.NewPCG(seed, 3)), disk: newMem(t), seen: map[string]int{}}
	for i := range 1 + n.rng.IntN(3) {
		r := &modelReplica{modelNode: n, number: i, now: 1000, config: (&world{rng: n.rng}).randomConfig()}
		r.config.Compact = n.rng.IntN(4) == 0
		if n.rng.IntN(3) == 0 {
			r.config.SegmentBytes, r.config.SegmentMs, r.config.MaxIndexBytes = 10_000, 0, 0
		}
		r.plain = openLog(t, newMem(t), r.config, nil, Boot)
		r.entries = []committedEntry{{view: r.plain.View(), producers: new(r.plain.producers.table.Clone())}}
		n.replicas = append(n.replicas, r)
	}
	must(t, n.boot())
	return n
}

func (n *modelNode) inject(op vfs.Op) error {
	switch op.Kind {
	case vfs.OpOpen, vfs.OpRead, vfs.OpStat, vfs.OpList, vfs.OpFree, vfs.OpWriteBack:
		return nil
	}
	if n.dieIn--; n.dieIn == 0 || n.dead {
		n.dead = true
		return vfs.ErrInjected
	}
	if n.beforeChange != nil {
		n.beforeChange(op)
	}
	return nil
}

func (n *modelNode) count(what string, happened bool) {
	if happened {
		n.seen[what]++
	}
}

func (n *modelNode) boot() (err error) {
	n.fs = vfs.NewFaulty(n.disk, n.inject)
	store := sharedlog.New(n.fs, modelWAL, func(machine []byte) []sharedlog.Claim { return Claims(machine) })
	n.shared, n.reusable = NewShared(store), nil
	n.wal, err = wal.Open(n.fs, modelWAL, wal.Options{FileBytes: 16 << 10, Keeper: store, Incarnation: n.rng.Uint64})
	if err != nil {
		return err
	}
	handles := NewHandleCache(1+n.rng.IntN(6), 1+n.rng.Int64N(2000))
	for _, r := range n.replicas {
		r.replicaProcess, r.config.Handles, r.group = replicaProcess{}, handles, wal.GroupID(r.number+1)
		for _, id := range n.wal.Groups() {
			if id%groupStride == r.group%groupStride {
				r.group = id
			}
		}
		if err := r.open(Boot); err != nil {
			return err
		}
	}
	return nil
}

func (r *modelReplica) dir() string { return fmt.Sprint("/data/topic-", r.number) }

func (r *modelReplica) open(how Mode) error {
	s, _, err := r.wal.Load(r.group)
	if err != nil {
		return err
	}
	r.written, r.checkpointAt = s.Checkpoint.Index, s.Checkpoint.Index
	for _, e := range s.Entries {
		if e.Index > r.last() || r.entries[e.Index].Term != e.Term {
			break
		}
		r.written++
	}
	if r.written < r.durable {
		return fmt.Errorf("the WAL ends at entry %d, want %d", r.written, r.durable)
	}
	r.replicaProcess = replicaProcess{applied: r.checkpointAt, views: r.views, regions: r.regions, sort: r.sort}
	r.log, err = Open(r.fs, r.dir(), r.shared.Attach(r.config, r.group), s.Checkpoint.Machine, how)
	return err
}

func (n *modelNode) run(steps int) error {
	if err := n.play(steps); err != nil {
		return err
	}
	n.dieIn = 0
	return n.finish()
}

func (n *modelNode) play(steps int) error {
	for step := range steps {
		r := n.replicas[n.rng.IntN(len(n.replicas))]
		name, err := r.step()
		if err == nil && !n.dead && n.rng.IntN(6) == 0 {
			err = r.compare()
		}
		if n.dead {
			n.seen["crash within a step"]++
			name, err = name+" and crash", n.crash()
		}
		if err != nil {
			return fmt.Errorf("step %d, %s of partition %d: %w", step, name, r.number, err)
		}
		if v := r.log.View(); testing.Verbose() {
			n.t.Logf("%d partition %d %s: offsets %d to %d, active %d, checkpoint %d, ranges %v",
				step, r.number, name, v.Start(), v.End(), r.log.local.active.Base, r.log.local.sortable, r.log.local.captureShared().Ranges)
		}
	}
	return nil
}

func (r *modelReplica) step() (string, error) {
	steps := []struct {
		weight int
		name   string
		do     func() error
	}{
		{34, "replicate", r.replicate}, {6, "commit", r.commit}, {6, "uncommitted", r.writeUncommitted},
		{26, "apply", func() error { return r.apply(min(r.written, r.applied+1+r.rng.Uint64N(12))) }},
		{44, "checkpoint", r.advanceCheckpoint}, {24, "sort", r.advanceSort}, {10, "transfer", r.transfer},
		{8, "compact", r.compact}, {12, "collect", r.collect}, {6, "hold", r.hold}, {4, "sync", r.sync},
		{6, "release", func() error { return r.wal.Release(r.rng.IntN(2) == 0) }},
		{4, "backlog", func() error { r.shared.SetBacklogged(r.rng.IntN(4) == 0); return nil }},
		{3, "rebuild", r.rebuild}, {1, "adopt", r.adopt}, {2, "crash", r.crash}, {3, "reconfigure", r.reconfigure},
		{24, "erase", r.erase}, {2, "close", r.closeIdle},
		{2, "plan a crash", func() error { r.dieIn = 1 + r.rng.IntN(30); return nil }},
	}
	for {
		if s := steps[r.rng.IntN(len(steps))]; r.rng.IntN(50) < s.weight {
			return s.name, s.do()
		}
	}
}

// crash restarts the node. Some of the starts crash as well.
func (n *modelNode) crash() error {
	for {
		n.disk, n.dead, n.dieIn = died(n.disk, n.rng), false, n.rng.IntN(60)-40
		if err := n.boot(); !n.dead {
			n.dieIn = 0
			return err
		}
	}
}

func (n *modelNode) sync() error {
	if err := n.wal.Sync(); err != nil {
		return err
	}
	for _, r := range n.replicas {
		r.durable = r.written
	}
	return nil
}

// collect does what the sorter does with the kept files. The WAL gets the reusable ones with a delay.
func (n *modelNode) collect() error {
	store := n.shared.Store()
	usages, err := store.Collect()
	if err = errors.Join(err, n.wal.Reuse(n.reusable)); err != nil {
		return err
	}
	n.reusable = nil
	for _, u := range usages {
		if u.Live > 0 {
			continue
		}
		reusable, err := store.Drop(u.File)
		if err != nil {
			return err
		}
		n.count("reused", reusable)
		n.count("deleted", !reusable)
		if reusable {
			n.reusable = append(n.reusable, u.File)
		}
	}
	return store.WriteIndexes()
}

func (r *modelReplica) last() uint64 { return uint64(len(r.entries) - 1) }

func (r *modelReplica) newBatch(base protocol.Offset, epoch protocol.LeaderEpoch) batch.Batch {
	r.now += r.rng.Int64N(30)
	if !r.config.Compact {
		return randomBatch(r.rng, base, epoch, r.now)
	}
	records := make([]batch.Record, 1+r.rng.IntN(3))
	for i := range records {
		records[i] = batch.Record{
			Timestamp: r.now, Key: fmt.Append(nil, r.rng.IntN(20)), Value: fmt.Append(nil, r.rng.Uint64()),
		}
	}
	return batch.Build(batch.Options{BaseOffset: base, LeaderEpoch: epoch}, records...)
}

// commit adds entries that the node does not have yet. An entry without data moves the log start.
func (r *modelReplica) commit() (err error) {
	for n := 1 + r.rng.IntN(3); n > 0 && err == nil; n-- {
		v, e := r.plain.View(), wal.Entry{Term: uint64(r.epoch), Index: r.last() + 1}
		if r.rng.IntN(30) == 0 {
			err = r.plain.AdvanceStart(min(v.End(), r.offsetIn(v)+5))
		} else {
			e.Data = r.newBatch(v.End(), r.epoch)
			r.batches, err = append(r.batches, e.Data), r.plain.Append([]batch.Batch{e.Data})
		}
		r.entries = append(r.entries, committedEntry{e, r.plain.View(), new(r.plain.producers.table.Clone())})
	}
	return err
}

func (n *modelNode) offsetIn(v *View) protocol.Offset {
	return v.Start() + protocol.Offset(n.rng.Int64N(int64(v.End()-v.Start())+1))
}

// replicate commits entries and writes all missing ones to the WAL.
func (r *modelReplica) replicate() error {
	if err := r.commit(); err != nil {
		return err
	}
	_, err := r.shared.Store().Find(r.group, r.entries[r.written].view.End())
	r.count("replaced", err == nil)
	u := wal.Update{Group: r.group}
	for _, e := range r.entries[r.written+1:] {
		u.Entries = append(u.Entries, e.Entry)
	}
	r.written = r.last()
	return r.wal.Append([]wal.Update{u})
}

// writeUncommitted writes batches of a leader that is deposed before it commits them.
func (r *modelReplica) writeUncommitted() error {
	r.deposed++
	epoch := protocol.LeaderEpoch(r.entries[r.written].Term) + r.deposed
	if r.written == r.last() {
		epoch = r.epoch
	}
	r.epoch += epochStride
	u, next := wal.Update{Group: r.group}, r.entries[r.written].view.End()
	for i := range 1 + r.rng.Uint64N(5) {
		b := r.newBatch(next, epoch)
		u.Entries = append(u.Entries, wal.Entry{Term: uint64(epoch), Index: r.written + 1 + i, Data: b})
		next = b.NextOffset()
	}
	return r.wal.Append([]wal.Update{u})
}

func (r *modelReplica) apply(to uint64) (err error) {
	for r.applied < to && err == nil {
		var batches []batch.Batch
		for ; r.applied < to && r.entries[r.applied+1].Data != nil; r.applied++ {
			batches = append(batches, r.entries[r.applied+1].Data)
		}
		if batches == nil {
			r.applied++
			err = r.log.AdvanceStart(r.entries[r.applied].view.Start())
		} else if batches = r.log.Repeat(batches); len(batches) > 0 {
			r.count("written through", r.shared.backlogged.Load())
			err = r.log.Append(batches)
		}
	}
	return err
}

// advanceCheckpoint does the next of the four steps of a checkpoint.
func (r *modelReplica) advanceCheckpoint() (err error) {
	switch {
	case r.flush != nil:
		r.flushed, err = r.flush()
		r.flush = nil
	case r.flushed != nil:
		if r.flushAt >= r.checkpointAt {
			r.notice, err = r.flushed, r.writeCheckpoint(r.flushed, r.flushAt)
		}
		r.flushed = nil
	case r.notice != nil:
		if err = r.sync(); err == nil {
			r.log.SnapshotSettled()
			r.notice, err = nil, r.log.Checkpointed(r.notice)
		}
	default:
		r.flush, err = r.log.Capture()
		r.flushAt = r.applied
	}
	return err
}

func (r *modelReplica) writeCheckpoint(s State, index uint64) error {
	r.checkpointAt, r.written = index, max(r.written, index)
	c := &wal.Checkpoint{Index: index, Term: r.entries[index].Term, Machine: s}
	return r.wal.Append([]wal.Update{{Group: r.group, Checkpoint: c}})
}

// advanceSort begins to sort random offsets or a file, copies, or commits.
func (r *modelReplica) advanceSort() (err error) {
	if r.sort == nil {
		base := r.offsetIn(r.log.View()) - 5
		offsets := []sharedlog.Claim{{Base: base, Next: base + 1 + protocol.Offset(r.rng.IntN(30))}}
		extents, err := r.shared.Store().Extents(uint32(r.rng.Uint64N(r.wal.Sequence())), false)
		if err != nil {
			return err
		}
		for _, e := range extents {
			if e.Owner == r.group {
				offsets = append(offsets, e.Claim)
			}
		}
		r.sort = r.shared.BeginSort(r.group, offsets)
	}
	s, sorted := r.sort, false
	if s.Done() || r.rng.IntN(4) == 0 {
		if sorted, err = s.Commit(); s.Done() {
			r.sort = nil
		}
		r.count("sorted", sorted)
	}
	for n := r.rng.IntN(6); n > 0 && err == nil; n-- {
		_, err = s.Copy(make([]byte, 50+r.rng.IntN(1500)))
	}
	if len(s.Damaged) > 0 {
		return s.Damaged[0]
	}
	if errors.Is(err, ErrRestoring) || errors.Is(err, ErrClosed) && s.log != r.log {
		s.Close()
		r.sort, err = nil, nil
	}
	return err
}

func (r *modelReplica) compact() (err error) {
	if !r.config.Compact {
		return nil
	}
	if r.compaction == nil {
		r.compaction, err = r.log.Compact(r.now, 1<<16)
	}
	if c, done := r.compaction, false; err == nil {
		if _, done, err = c.Step(1 + r.rng.Int64N(10_000)); done {
			r.compaction = nil
			r.count("compacted", c.Removed > 0)
		}
	}
	if errors.Is(err, ErrNothingToCompact) || errors.Is(err, ErrOffsetOutOfRange) {
		return nil
	}
	return err
}

// transfer moves some chunks of a snapshot of the plain log.
func (r *modelReplica) transfer() (err error) {
	if r.source == nil || r.sourceAt <= r.applied {
		if r.source = nil; r.written == r.last() {
			return nil
		}
		if r.source, err = r.plain.OpenSnapshot(r.log.Have()); err != nil {
			return err
		}
		r.source.limit, r.sourceAt, r.first = 200+r.rng.IntN(1000), r.last(), true
	}
	for n := 1 + r.rng.IntN(12); n > 0 && err == nil; n-- {
		var chunk []byte
		if chunk, err = r.source.Next(); err == nil {
			r.first, err = false, r.log.Restore(chunk, r.first)
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	s, err := r.log.Restored()
	if err == nil {
		err = r.advanceSort() // the State is on its way to the WAL
	}
	if err != nil {
		return err
	}
	r.count("transfer after shared ranges", len(Claims(s)) > 0)
	r.source, r.applied, r.notice = nil, r.sourceAt, s
	return r.writeCheckpoint(s, r.sourceAt)
}

// reconfigure makes entries that are applied again roll the segments at other offsets.
func (r *modelReplica) reconfigure() error {
	r.config.SegmentBytes, r.config.IndexIntervalBytes = 300<<r.rng.IntN(6), 1+r.rng.IntN(400)
	return r.log.Reconfigure(r.config)
}

// rebuild stands for the crash of an actor. Readers and the sorter still use the old log.
func (r *modelReplica) rebuild() error {
	if r.compaction != nil {
		r.compaction.Close()
	}
	if err := errors.Join(r.hold(), r.sync(), r.log.Close()); err != nil {
		return err
	}
	return r.open(Rebuild)
}

// adopt hands the replica to another Raft group, as an unclean recovery does.
func (r *modelReplica) adopt() error {
	s, _, err := r.wal.Load(r.group)
	if err != nil {
		return err
	}
	r.count("adopted ranges", len(Claims(s.Checkpoint.Machine)) > 0)
	r.group += groupStride
	err = r.wal.Append([]wal.Update{
		{Group: r.group, Checkpoint: &s.Checkpoint, Entries: s.Entries},
		{Group: r.group - groupStride, Remove: true},
	})
	if err != nil {
		return err
	}
	return r.rebuild()
}
