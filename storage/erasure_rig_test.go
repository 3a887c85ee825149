package storage_test

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	archive, private wal.GroupID = 1, 2

	largeValue = 40 << 10
	secret     = "value-of-2;"
)

// rig runs the storage actors with two partitions. The Raft index of a batch is its offset plus 1.
type rig struct {
	storage.Opened
	t       *testing.T
	config  storage.Config
	clock   *kittest.Clock
	caller  *kittest.Probe
	disk    *vfs.Mem
	inject  func(vfs.Op) error
	metrics *prometheus.Registry
	logs    map[wal.GroupID]*partitionlog.Log
	written map[wal.GroupID][]batch.Batch
}

func newRig(t *testing.T, eraseAfter time.Duration, changes ...func(*rig)) *rig {
	r := &rig{t: t, disk: vfs.NewMem(), logs: map[wal.GroupID]*partitionlog.Log{archive: nil, private: nil}}
	r.written, r.config = map[wal.GroupID][]batch.Batch{}, storage.Config{
		Log: zerolog.Nop(), Dir: "/data", NodeID: 1, WALFileBytes: 256 << 10, CheckpointBytes: 1 << 20,
		EraseAfter: eraseAfter, SortAfter: 1000 * time.Hour,
		Claims: func(state []byte) []sharedlog.Claim { return partitionlog.Claims(state) },
	}
	for _, change := range changes {
		change(r)
	}
	r.start(r.disk, 0)
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// start abandons the actors, and starts new ones after a pause.
func (r *rig) start(disk *vfs.Mem, pause time.Duration) {
	system, clock := kittest.NewInline(r.t)
	if r.clock != nil {
		clock.Advance(r.clock.Now().Sub(clock.Now()) + pause)
	}
	r.disk, r.clock, r.metrics = disk, clock, prometheus.NewRegistry()
	r.caller = kittest.NewProbe(system, "node")
	r.config.Metrics, r.config.FS = r.metrics, vfs.NewFaulty(disk, func(op vfs.Op) error {
		if r.inject == nil {
			return nil
		}
		return r.inject(op)
	})
	r.caller.Spawn(r.t, "storage", storage.Spec(r.config))
	r.Opened = kittest.Expect[storage.Opened](r.t, r.caller, kittest.Deadline)
	r.must(vfs.MkdirAllSync(disk, "/data/topics"))
	for _, group := range slices.Sorted(maps.Keys(r.logs)) {
		r.open(group)
	}
}

func (r *rig) open(group wal.GroupID) {
	r.WAL.Tell(walactor.Load{Group: group, ReplyTo: r.caller.Address})
	loaded := kittest.Expect[walactor.Loaded](r.t, r.caller, kittest.Deadline)
	r.must(loaded.Err)
	config, name := r.Shared.Attach(partitionlog.DefaultConfig(), group), fmt.Sprint("a-", group)
	config.TopicID = [16]byte{1}
	log, err := partitionlog.Open(r.config.FS, "/data/topics/"+name, config, loaded.State.Checkpoint.Machine,
		partitionlog.Boot)
	r.must(err)
	for _, entry := range loaded.State.Entries {
		r.must(log.Append([]batch.Batch{entry.Data}))
	}
	r.logs[group] = log
	who := r.caller.Spawn(r.t, name, kit.Spec{New: func() kit.Actor { return checkpointer{log} }})
	r.Janitor.Tell(janitor.Register{Group: group, Who: who, Generation: loaded.Generation})
}

type checkpointer struct{ log *partitionlog.Log }

func (a checkpointer) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case janitor.Capture:
		flush, err := a.log.Capture()
		m.ReplyTo.Tell(janitor.Captured{Group: m.Group, Index: uint64(a.log.View().End()), Term: 1, Err: err,
			Flush: func() ([]byte, error) { return flush() }})
	case janitor.Checkpointed:
		_ = a.log.Checkpointed(m.Machine) // The next capture has the error.
	}
}

func (r *rig) update(u wal.Update) {
	r.WAL.Tell(walactor.Append{Update: u, ReplyTo: r.caller.Address})
	r.must(kittest.Expect[walactor.Appended](r.t, r.caller, kittest.Deadline).Err)
}

func (r *rig) write(group wal.GroupID, size int) {
	offset, value := len(r.written[group]), fmt.Appendf(nil, "value-of-%d;", group)
	b := batch.Build(batch.Options{BaseOffset: protocol.Offset(offset), LeaderEpoch: 1},
		batch.Record{Value: bytes.Repeat(value, size/len(value))})
	r.update(wal.Update{Group: group, Entries: []wal.Entry{{Term: 1, Index: uint64(offset) + 1, Data: b}}})
	r.must(r.logs[group].Append([]batch.Batch{b}))
	r.written[group] = append(r.written[group], b)
}

// mix writes large batches to the archive, and batches of a size to the private partition.
func (r *rig) mix(rounds, size int) {
	for range rounds {
		r.write(archive, largeValue)
		r.write(private, size)
	}
}

func (r *rig) removePrivate() {
	r.Janitor.Tell(janitor.Unregister{Group: private})
	r.must(r.logs[private].Close())
	delete(r.logs, private)
	r.update(wal.Update{Group: private, Remove: true})
}

// holders returns the files below dir that contain a text.
func (r *rig) holders(disk *vfs.Mem, dir, text string) (found []string) {
	names, err := disk.List(dir)
	r.must(err)
	for _, name := range names {
		name = path.Join(dir, name)
		if data, err := vfs.ReadFile(disk, name, 1<<30); err != nil {
			found = append(found, r.holders(disk, name, text)...)
		} else if bytes.Contains(data, []byte(text)) {
			found = append(found, name)
		}
	}
	return found
}

// wantErased also checks what a power failure would leave.
func (r *rig) wantErased() {
	r.t.Helper()
	found := append(r.holders(r.disk, "/data", secret), r.holders(r.disk.DurableClone(), "/data", secret)...)
	if problem := r.Shared.ErasureProblem(); len(found) > 0 || problem != "" {
		r.t.Fatalf("%v have deleted values; the problem is %q", found, problem)
	}
}

func (r *rig) wantArchive(from int) {
	r.t.Helper()
	for _, b := range r.written[archive][from:] {
		region, err := r.logs[archive].View().Read(b.BaseOffset(), 1, true)
		r.must(err)
		got := make([]byte, region.Length)
		_, err = region.ReadAt(got, 0)
		if region.Release(); err != nil || !bytes.Equal(got, b) {
			r.t.Fatalf("offset %d has changed: %v", b.BaseOffset(), err)
		}
	}
}

func (r *rig) metric(name string) (value int) {
	families, err := r.metrics.Gather()
	r.must(err)
	for _, family := range families {
		if m := family.GetMetric()[0]; family.GetName() == name {
			value = int(m.GetGauge().GetValue() + m.GetCounter().GetValue())
		}
	}
	return value
}

func (r *rig) sorted() int { return r.metric("chronik_sorted_bytes_total") }

func (r *rig) free() int64 {
	space, _ := r.disk.Free("/") // A disk in memory has no error.
	return space.Free
}
