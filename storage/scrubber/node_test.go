package scrubber

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const (
	group  = 7
	logDir = "/data/topics/a-0"
)

// node is a scrubber with a real data directory, WAL and log. The test plays the other actors.
type node struct {
	*Scrubber
	t        *testing.T
	settings Settings
	disk     *vfs.Mem
	fault    func(vfs.Op) error
	fs       vfs.FS
	clock    *kittest.Clock
	probe    *kittest.Probe
	wal      *wal.WAL
	shared   *partitionlog.Shared
	log      *partitionlog.Log
	stop     func()
	stalled  bool // No checkpoints are written.
}

// newNode has sorted segments, a kept WAL file with its index, and a current one without batches.
func newNode(t *testing.T, settings Settings) *node {
	n := &node{t: t, settings: settings, disk: vfs.NewMem()}
	n.start()
	n.openLog()
	n.must(n.config.Dir.SetAddresses(datadir.Addresses{Nodes: map[int32]string{2: "b:1"}}))
	n.config.Dir.Note(2, "b", datadir.Mark{Starts: 1, ID: 1, Frame: 1})
	n.write(300)
	n.must(n.log.ChangeRemote(&partitionlog.RemoteChange{Kind: partitionlog.RemoteForget, Number: 1}))
	n.seal()
	n.sort(150)
	return n
}

func (n *node) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// start begins a process on what is durable.
func (n *node) start() {
	n.t.Helper()
	system, clock := kittest.NewInline(n.t)
	if n.clock != nil {
		clock.Advance(n.clock.Now().Sub(clock.Now()))
	}
	n.clock, n.probe, n.disk, n.log = clock, kittest.NewProbe(system, "storage"), n.disk.DurableClone(), nil
	n.fs = vfs.NewFaulty(n.disk, func(op vfs.Op) error {
		if n.fault == nil {
			return nil
		}
		return n.fault(op)
	})
	dir, err := datadir.Open(n.fs, "/data", 1)
	n.must(err)
	n.must(vfs.MkdirAllSync(n.fs, path.Dir(logDir)))
	store := sharedlog.New(n.fs, "/data/wal", func(state []byte) []sharedlog.Claim { return partitionlog.Claims(state) })
	n.shared = partitionlog.NewShared(store)
	n.wal, err = wal.Open(n.fs, "/data/wal", wal.Options{
		FileBytes: 1 << 20, Keeper: store, MinPosition: wal.DurablePosition(dir.WALPosition()),
		RecordPosition: func(p wal.DurablePosition) error { return dir.RecordWALPosition(datadir.WALPosition(p)) },
	})
	n.must(err)
	n.Scrubber = New(Config{
		Settings: n.settings, Log: zerolog.Nop(), FS: n.fs, Dir: dir, Shared: n.shared, Replay: n.wal.ReplayFiles(),
		WAL: n.probe.Address, Janitor: n.probe.Address,
	}, clock.Now())
	n.config.Self = n.probe.Spawn(n.t, "scrubber", n.Spec())
	n.stop = system.Shutdown
}

func (n *node) openLog() {
	n.t.Helper()
	config := n.shared.Attach(partitionlog.DefaultConfig(), group)
	config.TopicID, config.SegmentBytes = [16]byte{1}, 64<<10
	var err error
	n.log, err = partitionlog.Open(n.fs, logDir, config, n.shared.Store().Checkpoint(group), partitionlog.Boot)
	n.must(err)
}

func (n *node) restart() {
	n.t.Helper()
	n.start()
	n.openLog()
}

func valueOf(offset protocol.Offset) []byte { return fmt.Appendf(nil, "<%d>%1000s", offset, "") }

func (n *node) write(count int) {
	for range count {
		offset := n.log.View().End()
		options := batch.Options{BaseOffset: offset, LeaderEpoch: 1, Producer: &batch.Producer{ID: int64(offset)}}
		built := batch.Build(options, batch.Record{Value: valueOf(offset)})
		entry := wal.Entry{Term: 1, Index: uint64(offset) + 1, Data: built}
		n.must(n.wal.Append([]wal.Update{{Group: group, Entries: []wal.Entry{entry}}}))
		n.must(n.log.Append([]batch.Batch{built}))
	}
	n.must(n.wal.Sync())
}

func (n *node) checkpoint() {
	if n.stalled {
		return
	}
	flush, err := n.log.Capture()
	n.must(err)
	state, err := flush()
	n.must(err)
	checkpoint := &wal.Checkpoint{Index: uint64(n.log.View().End()), Term: 1, Machine: state}
	n.must(n.wal.Append([]wal.Update{{Group: group, Checkpoint: checkpoint}}))
	n.must(n.wal.Sync())
	n.must(n.log.Checkpointed(state))
}

func (n *node) seal() {
	n.checkpoint()
	n.must(n.wal.Release(true))
	n.must(n.shared.Store().WriteIndexes())
}

// sort also reuses the files that become free.
func (n *node) sort(below protocol.Offset) {
	sort := n.shared.BeginSort(group, []sharedlog.Claim{{Next: below}})
	for buffer := make([]byte, 64<<10); !sort.Done(); {
		_, err := sort.Copy(buffer)
		n.must(err)
	}
	_, err := sort.Commit()
	n.must(err)
	n.checkpoint()
	usages, err := n.shared.Store().Collect()
	n.must(err)
	for _, usage := range usages {
		if usage.Live > 0 {
			continue
		}
		reusable, err := n.shared.Store().Drop(usage.File)
		if n.must(err); reusable {
			n.must(n.wal.Reuse([]uint32{usage.File}))
		}
	}
}

func (n *node) wait(seconds int) {
	n.t.Helper()
	for range 2 * seconds {
		n.clock.Advance(time.Second / 2)
		for _, message := range n.probe.All() {
			switch m := message.(type) {
			case janitor.Wanted:
				n.checkpoint()
			case janitor.CheckpointNow:
				n.checkpoint()
				m.ReplyTo.Tell(janitor.CheckpointsMade{})
			case walactor.Abandon:
				n.must(n.wal.Abandon(m.File))
				n.must(n.shared.Store().WriteIndexes())
			case kit.ChildFailed:
				n.t.Fatal(m.Reason)
			}
		}
	}
}

func (n *node) scrub() Status {
	n.t.Helper()
	n.Request()
	n.wait(30)
	return n.Status()
}

func (n *node) wantFull(s Status) {
	n.t.Helper()
	if s.Ended != s.Pass || s.LastFull.IsZero() || s.Checking || len(s.Damaged)+len(s.Unread) > 0 {
		n.t.Fatalf("got %+v, want a full pass without problems", s)
	}
}

func (n *node) wantDamage(want ...protocol.Offset) {
	n.t.Helper()
	var got []protocol.Offset
	for _, d := range n.shared.Damage() {
		for offset := d.Base; offset < d.Next; offset++ {
			got = append(got, offset)
		}
	}
	if !slices.Equal(got, want) {
		n.t.Fatalf("got damage at %v, want %v", got, want)
	}
}

func (n *node) content(name string) []byte {
	n.t.Helper()
	data, err := vfs.ReadFile(n.disk, name, 1<<30)
	n.must(err)
	return data
}

func (n *node) flipValue(name string, offset protocol.Offset) {
	n.must(n.disk.FlipBit(name, int64(bytes.Index(n.content(name), valueOf(offset))), 0))
}

func (n *node) currentWAL() string { return wal.FilePath("/data/wal", uint32(n.wal.Sequence())) }

// faults damage a file at a position.
var faults = map[string]func(n *node, name string, position int64){
	"flipped": func(n *node, name string, position int64) { n.must(n.disk.FlipBit(name, position, 0)) },
	"removed": func(n *node, name string, _ int64) { n.must(n.disk.Remove(name)) },
	"cut": func(n *node, name string, position int64) {
		file, err := n.disk.OpenReadWrite(name)
		n.must(err)
		n.must(errors.Join(file.Truncate(position), file.Sync(), file.Close()))
	},
	"unreadable": func(n *node, name string, position int64) {
		n.fault = func(op vfs.Op) error {
			if op.Kind == vfs.OpRename && op.Name == name+".tmp" {
				n.fault = nil
			}
			if op.Kind == vfs.OpRead && op.Name == name && op.Offset <= position && position < op.Offset+int64(op.Length) {
				return syscall.EIO
			}
			return nil
		}
	},
}
