package raftactor

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// A node may get a witness where it had a replica with data, and the other way round, and lose power before
// the log has forgotten the one that went.

// leftBehind is what a log may hold of group 3 from a replica that was here before, with a vote that it gave.
func leftBehind(t *testing.T, machine string, entries ...wal.Entry) wal.Update {
	t.Helper()
	conf, err := proto.Marshal(&raftpb.ConfState{Voters: []uint64{1, 2, group.WitnessID(7)}})
	if err != nil {
		t.Fatal(err)
	}
	return wal.Update{
		Group: 3, Hard: &wal.HardState{Term: 6, Vote: 2, Commit: 11}, ConfState: conf, Entries: entries,
		Checkpoint: &wal.Checkpoint{Index: 10, Term: 5, ConfState: conf, Machine: []byte(machine)},
	}
}

func (w *world) hold(u wal.Update) {
	w.t.Helper()
	appended := ask[walactor.Appended](w, func(replyTo kit.Address) {
		w.wal.Tell(walactor.Append{Update: u, ReplyTo: replyTo})
	})
	if appended.Err != nil {
		w.t.Fatal(appended.Err)
	}
}

// join starts a replica of group 3 that others know, and this node does not.
func (w *world) join(replica uint64) {
	w.t.Helper()
	spec := w.spec(3)
	spec.Replica, spec.Voters = replica, nil
	if group.IsWitness(replica) {
		spec.Open = group.OpenWitness
	}
	started := ask[Started](w, func(replyTo kit.Address) { w.host.Tell(Start{Spec: spec, ReplyTo: replyTo}) })
	if started.Err != nil {
		w.t.Fatal(started.Err)
	}
}

// running returns the one group, which has to run.
func (w *world) running() GroupStatus {
	w.t.Helper()
	all := w.describe()
	if len(all) != 1 || all[0].State != Running || all[0].Err != nil {
		w.t.Fatalf("got %+v, want one group that runs", all)
	}
	return all[0]
}

// TestReplicaDoesNotTakeTheLogOfAWitnessForItsOwn: up to its end all records would be missing, and counted as
// copied.
func TestReplicaDoesNotTakeTheLogOfAWitnessForItsOwn(t *testing.T) {
	w := plainWorld(t)
	w.hold(leftBehind(t, "witness", wal.Entry{Term: 6, Index: 11}))
	w.join(8)
	if s := w.running(); s.Last != 0 || s.Applied != 0 {
		t.Errorf("got a replica that has %d entries and applied %d, want one that waits for a leader", s.Last, s.Applied)
	}
	if loaded := w.load(3); loaded.Err != nil || loaded.State.Checkpoint.Index != 0 {
		t.Errorf("the log still has %+v", loaded)
	}
}

// TestWitnessKeepsWhatItKnows over a restart: its vote, its term and how far the log went.
func TestWitnessKeepsWhatItKnows(t *testing.T) {
	w := plainWorld(t)
	w.hold(leftBehind(t, "witness", wal.Entry{Term: 6, Index: 11}))
	w.join(group.WitnessID(7))
	if s := w.running(); s.Last != 11 || s.Term != 6 {
		t.Errorf("got %+v, want it to know entry 11 in term 6", s)
	}
	if loaded := w.load(3); loaded.State.Hard.Vote != 2 || len(loaded.State.Entries) != 1 {
		t.Errorf("got %+v, want its vote", loaded)
	}
}

func TestWitnessForgetsTheReplicaBeforeIt(t *testing.T) {
	w := newWorld(t, newSeed(t), vfs.NewMem(), nil)
	w.hold(leftBehind(t, "", wal.Entry{Term: 6, Index: 11, Data: make([]byte, 1000)}))
	w.join(group.WitnessID(7))
	if s := w.running(); s.Last != 0 {
		t.Errorf("got a witness that has %d entries, want one that waits for a leader", s.Last)
	}
}

// TestNoReplicaAdoptsTheLogOfAWitness: an initial voter of the next group would begin with a log without records.
func TestNoReplicaAdoptsTheLogOfAWitness(t *testing.T) {
	w := plainWorld(t)
	w.hold(leftBehind(t, "witness", wal.Entry{Term: 6, Index: 11}))
	w.succeed(7)
	if got := w.must(4, "a"); got != 0 {
		t.Errorf("got number %v, want the first", got)
	}
	if s := w.running(); s.Last > 5 || w.load(3).Found {
		t.Errorf("got %+v, want a log of its own, and the former group forgotten", s)
	}
}

// TestPowerLossWhileAWitnessMakesWay cuts the power at every step in which a replica with data finds the log of
// a witness: it begins with nothing, whatever is on the disk.
func TestPowerLossWhileAWitnessMakesWay(t *testing.T) {
	seed := newSeed(t)
	for steps := range 30 {
		disk := vfs.NewMem()
		w := newWorld(t, seed, disk, nil)
		w.hold(leftBehind(t, "witness", wal.Entry{Term: 6, Index: 11}))
		spec := w.spec(3)
		spec.Replica, spec.Voters = 8, nil
		w.host.Tell(Start{Spec: spec, ReplyTo: kit.AddressFor("nobody", func(any) {})})
		for range steps {
			w.Step()
		}
		w = newWorld(t, seed+1, disk.CrashClone(w.Random()), nil)
		w.join(8)
		if s := w.running(); s.Last != 0 {
			t.Fatalf("power lost after %d steps: got %+v, want a replica that waits for a leader", steps, s)
		}
	}
}
