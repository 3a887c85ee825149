package salvage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// testNode does to a data directory what a node does, without actors. Each topic has one partition.
type testNode struct {
	Options
	disk     *vfs.Mem
	stopped  *storage.Stopped
	voters   []uint64
	current  *metadata.Current
	machines map[wal.GroupID]applier.Machine
	replicas map[string]*partition.Replica
	inFiles  bool // batches go to segment files at once
}

func on(disk *vfs.Mem, walDir string) *testNode {
	return &testNode{
		disk: disk, voters: []uint64{uint64(image.NewReplicaID(1, 1))},
		Options: Options{FS: disk, Dir: "/data", WALDir: walDir, NodeID: 1, WALFileBytes: 32 << 10},
	}
}

func newNode(inFiles bool, names ...string) *testNode {
	n := on(vfs.NewMem(), "")
	n.inFiles = inFiles
	return n.form(names...)
}

func (n *testNode) form(names ...string) *testNode {
	n.start()
	check(n.stopped.Dir.JoinCluster("cluster"))
	n.command(&metadatapb.Command{Kind: &metadatapb.Command_RegisterBroker{
		RegisterBroker: &metadatapb.RegisterBroker{Id: 1, Directory: make([]byte, 16)},
	}})
	for _, name := range names {
		n.command(&metadatapb.Command{Kind: &metadatapb.Command_CreateTopic{CreateTopic: &metadatapb.CreateTopic{
			Name: name, Id: fmt.Appendf(nil, "id of %10.10s", name),
			Partitions: []*metadatapb.Assignment{{Brokers: []int32{1}}},
		}}})
		n.host(n.current.Image().Topic(name))
	}
	return n
}

func (n *testNode) command(c *metadatapb.Command) {
	n.propose(image.MetadataGroup, metadatapb.EncodeCommand(c))
}

func (n *testNode) write(u wal.Update) {
	check(n.stopped.WAL.Append([]wal.Update{u}))
	check(n.stopped.WAL.Sync())
}

func (n *testNode) load(id wal.GroupID) wal.State {
	state, found, err := n.stopped.WAL.Load(id)
	if check(err); found {
		return state
	}
	var conf []byte // The voters are field 1 of a raftpb.ConfState.
	for _, voter := range n.voters {
		conf = binary.AppendUvarint(append(conf, 1<<3), voter)
	}
	n.write(wal.Update{
		Group: id, Hard: &wal.HardState{Term: 2, Commit: 1}, ConfState: conf,
		Checkpoint: &wal.Checkpoint{Index: 1, Term: 1, ConfState: conf},
	})
	return n.load(id)
}

func (n *testNode) replay(state wal.State, machine applier.Machine) {
	must(group.Committed(state, n.voters[0], math.MaxUint64))
	entries, _ := group.Proposals(state, math.MaxUint64)
	must(machine.Apply(entries))
	n.machines[state.Group] = machine
}

func (n *testNode) start() {
	n.stopped, n.current = must(storage.OpenStopped(n.storage(n.FS))), metadata.NewCurrent()
	n.machines, n.replicas = map[wal.GroupID]applier.Machine{}, map[string]*partition.Replica{}
	n.stopped.Shared.SetBacklogged(n.inFiles)
	state := n.load(image.MetadataGroup)
	n.replay(state, must(metadata.OpenMachine(
		metadata.MachineConfig{FS: n.FS, Dir: "/data/metadata", Current: n.current}, state.Checkpoint.Machine)))
	for topic := range n.current.Image().Topics() {
		n.host(topic)
	}
}

func (n *testNode) host(topic *image.Topic) {
	state := n.load(topic.Partitions[0].Group)
	r := partition.NewReplica(topic.Name, topic.ID, 0, state.Group,
		&partition.Config{Log: partitionlog.Config{SegmentBytes: 4 << 10, IndexIntervalBytes: 256}})
	r.Dir, r.Voters, n.replicas[topic.Name] = "/data/topics/"+r.Name(), n.voters, r
	check(vfs.MkdirAllSync(n.FS, "/data/topics"))
	options := &partition.Options{FS: n.FS, Shared: n.stopped.Shared}
	n.replay(state, must(partition.OpenMachine(r, options, state.Checkpoint.Machine, false)))
}

func (n *testNode) stop() {
	for _, machine := range n.machines {
		machine.Close()
	}
	check(n.stopped.Close())
}

func (n *testNode) propose(id wal.GroupID, data []byte) {
	state := n.load(id)
	e := wal.Entry{Term: state.Hard.Term, Index: state.Checkpoint.Index + uint64(len(state.Entries)) + 1, Data: data}
	n.write(wal.Update{Group: id, Entries: []wal.Entry{e}})
	must(n.machines[id].Apply([]applier.Entry{{Term: e.Term, Index: e.Index, Data: data}}))
}

func (n *testNode) append(topic string, o batch.Options, records ...batch.Record) {
	r := n.replicas[topic]
	o.BaseOffset, o.LeaderEpoch = r.View().End(), protocol.LeaderEpoch(n.load(r.Group).Hard.Term)
	n.propose(r.Group, batch.Build(o, records...))
}

func record(label string) batch.Record {
	return batch.Record{Timestamp: 1, Value: fmt.Appendf(nil, "<%s>%600s", label, "")}
}

// produce appends batches of two records, whose values name their topic and offset.
func (n *testNode) produce(topic string, batches int) {
	for range batches {
		end := n.replicas[topic].View().End()
		n.append(topic, batch.Options{Producer: &batch.Producer{ID: 7, Sequence: int32(end)}},
			record(fmt.Sprint(topic, end)), record(fmt.Sprint(topic, end+1)))
	}
}

func (n *testNode) checkpoint() {
	for _, id := range slices.Sorted(maps.Keys(n.machines)) {
		state := n.load(id)
		state.Hard.Commit = state.Checkpoint.Index + uint64(len(state.Entries))
		reached := must(group.Committed(state, n.voters[0], math.MaxUint64))
		reached.Machine = must(must(n.machines[id].Capture())())
		n.write(wal.Update{Group: id, Checkpoint: &reached})
		n.machines[id].Checkpointed(reached.Machine)
	}
}

// read returns the labels that a consumer of committed records gets, by offset.
func (n *testNode) read(topic string) map[protocol.Offset]string {
	view, labels := n.replicas[topic].View(), map[protocol.Offset]string{}
	for at := view.LocalStart(); at < view.LastStable(); {
		region := must(view.Read(at, 1, true))
		b := make(batch.Batch, region.Length)
		must(region.ReadAt(b, 0))
		aborted := slices.ContainsFunc(must(view.Aborted(at, region)), func(a partitionlog.AbortedTransaction) bool {
			return a.ProducerID == b.ProducerID() && a.FirstOffset <= at
		})
		region.Release()
		check(b.Records(func(r batch.Record) bool {
			if !aborted && !b.IsControl() {
				labels[r.Offset] = strings.Trim(string(r.Value), "<> ")
			}
			return true
		}))
		at = b.NextOffset()
	}
	return labels
}

func (n *testNode) files() map[string]string {
	contents := map[string]string{}
	check(walkTree(n.disk, "/", func(name string, isDir bool) error {
		if !isDir {
			contents[name] = string(must(vfs.ReadFile(n.disk, name, 1<<30)))
		}
		return nil
	}))
	return contents
}

// spoil flips a bit in each copy of mark. With before, it zeroes the mark and so many bytes before it.
func (n *testNode) spoil(mark string, before int) {
	for name, content := range n.files() {
		if at := strings.Index(content, mark); at >= 0 && before == 0 {
			check(n.disk.FlipBit(name, int64(at+1), 3))
		} else if at >= 0 {
			n.zero(name, max(0, at-before), at+len(mark))
		}
	}
}

func (n *testNode) zero(name string, from, to int) {
	file := must(n.disk.OpenReadWrite(name))
	must(file.WriteAt(make([]byte, to-from), int64(from)))
	check(errors.Join(file.Sync(), file.Close()))
}

// salvage checks what holds for every salvage, and starts the node.
func (n *testNode) salvage(t *testing.T) Report {
	t.Helper()
	before := n.files()
	found := must(Verify(t.Context(), n.Options))
	if !maps.Equal(before, n.files()) {
		t.Fatal("verify has changed the directory")
	}
	done := must(Salvage(t.Context(), n.Options))
	if !slices.Equal(found.Findings, done.Findings) {
		t.Fatalf("verify finds %v, and salvage %v", found.Findings, done.Findings)
	}
	if left := must(Salvage(t.Context(), n.Options)); left.NeedsSalvage {
		t.Fatalf("after a salvage of %v, a second one finds %v", done.Findings, left.Findings)
	}
	n.start()
	return done
}

// lost returns the offsets below end that are gone. It checks that exactly these are named, and that the
// partition takes records at new offsets.
func (n *testNode) lost(t *testing.T, report Report, topic string, end protocol.Offset) (lost []protocol.Offset) {
	t.Helper()
	if got := n.replicas[topic].View().End(); got < end {
		t.Fatalf("%s continues at offset %d, want at least %d; findings: %v", topic, got, end, report.Findings)
	}
	n.produce(topic, 1)
	labels := n.read(topic)
	for offset := n.replicas[topic].View().LocalStart(); offset < end; offset++ {
		want := fmt.Sprint(topic, offset)
		if slices.ContainsFunc(report.Findings, func(f Finding) bool {
			return f.Effect == Lost && f.Topic == topic && f.FirstOffset <= offset && offset <= f.LastOffset
		}) {
			want, lost = "", append(lost, offset)
		}
		if labels[offset] != want {
			t.Fatalf("got %q at offset %d, want %q; findings: %v", labels[offset], offset, want, report.Findings)
		}
	}
	return lost
}

func expect(t *testing.T, what string, got any, want string) {
	t.Helper()
	if fmt.Sprint(got) != want {
		t.Errorf("%s: got %v, want %s", what, got, want)
	}
}
